/**
 * In CI, test/simulation/what-if/what-if-slow.test.ts covers this feature.
 * @module-tag release
 */

import { expect, it } from 'vitest';
import { NamespacesLab, kernelLabUnavailableReason } from '../../../drivers/namespaces/lab.js';
import { computeOutcome } from '../../../src/simulation/what-if/outcome.js';
import { simulateFaults } from '../../../src/simulation/what-if/simulation-run.js';
import { sampleSituation, TWO_SWITCH_CONFIG } from './sample.js';

it.skipIf(kernelLabUnavailableReason() !== null)(
  'what-if predicts the same active node as a real failover on this kernel (needs root)',
  async () => {
    // etcd is not installed on every machine, and it is not what this test is about.
    const without = sampleSituation(TWO_SWITCH_CONFIG, [/^quorum: .*$/m, 'quorum: none']);
    const injections = [{ at: 0, fault: 'power-off alpha' }];
    const [predicted, found] = [
      computeOutcome(without, await simulateFaults(without, injections, { brief: true })),
      computeOutcome(without, await simulateFaults(without, injections, { brief: true, lab: new NamespacesLab() })),
    ];
    expect(found.packages).toMatchObject([{ package: 'web', before: 'alpha', after: 'beta', forGood: false }]);
    expect(predicted.packages).toMatchObject([{ package: 'web', before: 'alpha', after: 'beta', forGood: false }]);
  },
);
