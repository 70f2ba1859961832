/** Tests a simulated cluster whose packages are batched, and whose reports do not fit in one heartbeat. */

import { beforeAll, expect, test } from 'vitest';
import { parseFault } from '../../drivers/scenario/scenario.js';
import type { SimulatorLab } from '../../drivers/simulator/lab.js';
import { manyPackagesNetwork } from '../bench/network.js';
import { startLabAtOnce } from '../kit/simulator.js';

const COUNT = 150;
let evaluatedResults = 0;
let lab: SimulatorLab;

async function runningAfter(ms: number, node: string): Promise<string[]> {
  await lab.runUntil(lab.now() + ms);
  const { packages } = (await lab.status('gamma'))!;
  return packages.filter((pkg) => pkg.state === 'running' && pkg.node === node).map(({ name }) => name);
}

beforeAll(async () => {
  const network = manyPackagesNetwork(COUNT);
  const { packages } = network.cluster as { packages: Record<string, { resources: object[] }> };
  packages['p130']!.resources[1] = { service: { command: ['/bin/sleep', '86400'], restarts: 0 }, reportsWithin: '1h' };
  lab = await startLabAtOnce(network, {
    stepped: (_node, input) => {
      if ((input.kind === 'check-answered' || input.kind === 'program-changed') && !input.hasMore) evaluatedResults++;
    },
  });
  await lab.runUntil(lab.now() + 5000);
});

test('all packages start, and their results are evaluated in a few batches', async () => {
  expect(await runningAfter(0, 'alpha')).toHaveLength(COUNT);
  expect(evaluatedResults).toBeLessThan(20);
});

test('the other nodes know the placement of every package that alpha reports', () => {
  const { peers, record } = lab.network.daemons.get('gamma')!.node!.state.membership;
  const reported = Object.values(peers['alpha']!.header!.jobs).map(({ epoch }) => epoch);
  expect(reported).toEqual(Object.values(record.document!.placements).map(({ epoch }) => epoch));
});

test('the last package fails over alone when its health check fails', async () => {
  await lab.injectFault(parseFault(`service-off alpha p${COUNT - 1}`));
  expect(await runningAfter(8000, 'beta')).toEqual([`p${COUNT - 1}`]);
});

test(
  'a package whose epoch does not fit in the heartbeat fails over when its program keeps dying',
  { tags: 'release' },
  async () => {
    for (let i = 0; i < 4 && (await lab.programs('alpha', 'p140')) > 0; i++) {
      await lab.injectFault(parseFault('program-die alpha p140 1'));
      await lab.runUntil(lab.now() + 1000);
    }
    expect(await runningAfter(1000, 'beta')).toContain('p140');
  },
);

test('a package fails over when its program reports a failure', { tags: 'release' }, async () => {
  lab.network.daemons
    .get('alpha')!
    .ask({ ask: 'agent-report', package: 'p130', state: 'failed' }, ({ ok }) => expect(ok).toBe(true));
  expect(await runningAfter(1500, 'beta')).toContain('p130');
});

test(
  'all packages fail over after a power loss, without a lost lease or a split brain',
  { tags: 'release' },
  async () => {
    await lab.injectFault(parseFault('power-off alpha'));
    expect(await runningAfter(2500, 'beta')).toHaveLength(COUNT);
    expect(lab.journal().filter(({ to }) => to === 'suspended')).toEqual([]);
    expect(lab.overlaps()).toEqual([]);
  },
);
