/** Tests when a simulation ends, and the progress that it shows until then. */

import { afterEach, expect, test, vi } from 'vitest';
import { SimulatorLab } from '../../../drivers/simulator/lab.js';
import { SimulationProgress } from '../../../src/cli/simulation-progress.js';
import { simulateConfigChange } from '../../../src/simulation/what-if/config-change.js';
import { computeOutcome } from '../../../src/simulation/what-if/outcome.js';
import { simulateFaults } from '../../../src/simulation/what-if/simulation-run.js';
import { whatIfInputFromConfig } from '../../../src/simulation/what-if/situation.js';
import { situationFromSample } from './sample.js';

const situation = situationFromSample('cured');

afterEach(() => void vi.restoreAllMocks());

test.each([
  ['power-off alpha', true],
  ['drop out alpha.eth0', true],
  ['arbiter-off, power-off alpha', false],
  ['restart alpha', false],
])(
  'the outcome of "%s" is that of a full-length run (ends early: %s)',
  { tags: 'release' },
  async (text, endsEarly) => {
    const faults = text.split(', ').map((fault) => ({ at: 0, fault }));
    const run = await simulateFaults(situation, faults);
    const full = await simulateFaults(situation, faults, { lab: new SimulatorLab() });
    expect(computeOutcome(situation, run).packages).toEqual(computeOutcome(situation, full).packages);
    expect(run.report.endedAt < full.report.endedAt).toBe(endsEarly);
  },
);

test.each([false, true])(
  'a slow simulation of a change ends at its limit, and shows progress unless the output is JSON (%s)',
  { tags: 'release' },
  async (isJson) => {
    let now = 0;
    vi.spyOn(performance, 'now').mockImplementation(() => now);
    const write = vi.spyOn(console, 'error').mockReturnValue();
    const progress = new SimulationProgress(isJson);
    const simulation = simulateConfigChange(situation, situation, [], (text) => {
      progress.show(text);
      now += 2000;
    });
    await expect(simulation).rejects.toThrow('did not finish within its limit of 20 s');
    await expect(simulateConfigChange(situation, situation, [], () => (now += 2000), 1e9)).resolves.not.toEqual([]);
    const lines = [4, 8, 12, 16, 20].map((seconds) => [`Simulating the change (${seconds} s of at most 20 s)`]);
    expect(write.mock.calls).toEqual(isJson ? [] : lines);
  },
);

test('the renaming of a standby is simulated, although both names have the same address', async () => {
  const pairWith = (standby: string) =>
    whatIfInputFromConfig(
      `cluster: shop
key: /etc/baton/cluster.key
quorum: none
nets: { public: { heartbeat: public, targets: [10.77.0.254] } }
nodes:
  alpha: { public: { primary: eth0, address: 10.77.0.1/24 } }
  ${standby}: { public: { primary: eth0, address: 10.77.0.2/24 } }
packages: { web: { nodes: [alpha, ${standby}], resources: [{ address: 10.77.0.100, net: public }] } }
`,
      'cluster.yaml',
    );
  expect(await simulateConfigChange(pairWith('beta'), pairWith('lb2'), [])).toMatchObject([
    { to: { node: 'alpha' }, outageMs: 0 },
  ]);
});
