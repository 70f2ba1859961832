/**
 * Crosses the dead members of a pair without a quorum with the hashes and the settings. The heartbeats use the bonds.
 * The seed selects a sixteenth of the cases, and `BATON_REPEAT=16` plays all.
 *
 * In CI, test/core/health/bonds/lacp-slow.test.ts covers this feature.
 * @module-tag release
 */

import { expect, test } from 'vitest';
import { packageAddresses } from '../../../../drivers/scenario/floating.js';
import type { Scenario } from '../../../../drivers/scenario/scenario.js';
import { lengthOf } from '../../../../src/simulation/downtime/periods.js';
import { VM_TIMING } from '../../../matrix/sites.js';
import { repetitions } from '../../../repetitions.js';
import { inSeededOrder } from '../../../sample.js';
import { addPackageOnBeta, startBondedPair } from './bonded-pair.js';

/** docs/configuring/bonds.md states these limits. */
const SPLIT_BRAIN_MAX_MS = { default: 2000, vm: 6000 };

const FAULTS = ['both', 'in', 'out'].flatMap((way) =>
  ['alpha.eth0', 'alpha.eth1', 'beta.eth0', 'beta.eth1'].map((member) => `drop ${way} ${member}`),
);
const CASES = Array.from({ length: 16 }, (_, hash) => ({ hash }))
  .flatMap((it) => FAULTS.map((fault) => ({ ...it, fault })))
  .flatMap((it) => [1, 2].map((packages) => ({ ...it, packages })))
  .flatMap((it) => ['watch', 'steer'].map((bondPorts) => ({ ...it, bondPorts })))
  .flatMap((it) => (['default', 'vm'] as const).map((timing) => ({ ...it, timing })));

test.each(inSeededOrder(CASES, JSON.stringify).slice(0, repetitions(CASES.length / 16)))(
  'each of $packages packages has one node after $fault, with hash $hash, $bondPorts and the $timing timing',
  async ({ hash, fault, packages, bondPorts, timing }) => {
    let addresses: string[] = [];
    const edit = (scenario: Scenario) => {
      if (timing === 'vm') scenario.cluster['timing'] = VM_TIMING;
      if (packages === 2) addPackageOnBeta(scenario);
      addresses = packageAddresses(scenario).map(({ address }) => address);
    };
    const { play, lab } = await startBondedPair('lacp-standby-member-dead', {
      bond: { hash },
      net: { bondPorts },
      edit,
    });
    await play(...(timing === 'vm' ? ['wait 4', fault, 'wait 16'] : [fault, 'wait 8']));
    expect(addresses.map((address) => lab.watcher.answering(address).length)).toEqual(Array(packages).fill(1));
    expect(Math.max(0, ...lab.overlaps().map(lengthOf))).toBeLessThanOrEqual(SPLIT_BRAIN_MAX_MS[timing]);
  },
);
