import { expect, test } from 'vitest';
import { rehearseFaults } from '../../../src/simulation/what-if/rehearsals.js';
import { simulateFaults } from '../../../src/simulation/what-if/simulation-run.js';
import { whatIfInputFromConfig } from '../../../src/simulation/what-if/situation.js';

const FAULTS = [{ at: 0, fault: 'power-off alpha' }];
const addresses = Array.from({ length: 100 }, (_, i) => ({ address: `10.77.1.${i + 1}`, net: 'public' }));
/** This cluster is large enough for its runs to be made by worker processes. */
const situation = whatIfInputFromConfig(
  `cluster: shop
key: /etc/baton/cluster.key
quorum: none
nets: { public: { heartbeat: public, targets: [10.77.0.254] } }
nodes:
  alpha: { public: { primary: eth0, address: 10.77.0.1/16 } }
  beta: { public: { primary: eth0, address: 10.77.0.2/16 } }
packages: { web: { nodes: [alpha, beta], resources: ${JSON.stringify(addresses)} } }
`,
  'cluster.yaml',
);

test('parallel runs show their progress, and give the results of runs in this process', async () => {
  const shown: number[] = [];
  const [, second] = await rehearseFaults(situation, FAULTS, { rehearsals: 2, onProgress: (run) => shown.push(run) });
  const expected = await simulateFaults(situation, FAULTS, { seed: 2 });
  expect(second).toEqual({ ...expected, report: { ...expected.report, tookMs: expect.any(Number) as number } });
  expect(shown).toContain(1);
  expect(shown).toEqual(shown.toSorted((a, b) => a - b));
});

test('parallel runs can be canceled', async () => {
  const controller = new AbortController();
  const options = { rehearsals: 2, onProgress: () => controller.abort(), signal: controller.signal };
  await expect(rehearseFaults(situation, FAULTS, options)).rejects.toThrow('aborted');
});
