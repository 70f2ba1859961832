/** Tests a package with a virtual IP on each of several networks, some of which are down. */

import { expect, test } from 'vitest';
import { parseFault } from '../../../drivers/scenario/scenario.js';
import { serviceStates } from '../../../src/render/alarm/service-state.js';
import { loadScenario } from '../../../src/simulation/load.js';
import { startLab } from '../../kit/simulator.js';

const STAFF_ADDRESS = '10.10.0.53';
const STUDENTS_DOWN = ['cut alpha.eth1', 'cut beta.eth1', 'cut gamma.eth1'];

interface ClusterKeys {
  timing?: object;
  nodes: { beta: { capacity?: string } };
  packages: { dns: { weight?: string; failover?: string } };
}

async function start(edit?: (cluster: ClusterKeys) => void) {
  const scenario = structuredClone(loadScenario(`${import.meta.dirname}/several-subnets.yaml`));
  edit?.(scenario.cluster as unknown as ClusterKeys);
  const lab = await startLab(scenario);
  /** Plays faults, repairs (with a leading minus) and waits in seconds. */
  const play = async (...steps: (string | number)[]): Promise<void> => {
    for (const step of steps) {
      if (typeof step === 'number') await lab.runUntil(lab.now() + 1000 * step);
      else if (step.startsWith('-')) await lab.clearFault(parseFault(step.slice(1)));
      else await lab.injectFault(parseFault(step));
    }
  };
  await play(4);
  const status = (node: string) => lab.network.daemons.get(node)!.status()!;
  const servers = (): readonly string[] => lab.watcher.answering(STAFF_ADDRESS);
  expect(servers()).toEqual(['alpha']);
  return { lab, play, status, servers };
}

test.each(['power-off alpha', 'stop alpha', 'cut alpha.eth0'])('the other subnet fails over: %s', async (fault) => {
  const { play, status, servers } = await start();
  await play(...STUDENTS_DOWN, 3);
  expect(servers()).toEqual(['alpha']);
  expect(status('beta').packages[0]!.ready).toMatchObject({ ok: true });
  expect(serviceStates(status('beta'))[0]).toMatchObject({ state: 'degraded', severity: 'critical' });
  await play(fault, 5);
  expect(servers()).toEqual(['beta']);
});

test('the package does not give up a subnet that it was serving, and the status predicts that', async () => {
  const { play, status, servers } = await start();
  await play('cut beta.eth1', 'cut gamma.eth1', 3);
  expect(status('beta').packages[0]!.ready).toMatchObject({ ok: false });
  await play('power-off alpha', 5);
  expect(servers()).toEqual([]);
});

test('the package goes to the node on which the subnet returns', { tags: 'release' }, async () => {
  const { play, status, servers } = await start();
  await play(...STUDENTS_DOWN, 3, 'power-off alpha', 4, '-cut gamma.eth1', 8);
  expect(servers()).toEqual(['gamma']);
  expect(status('gamma').packages[0]!.netsDown).toBeUndefined();
});

test('a node with all networks that cannot take the package does not keep it down', async () => {
  const { play, status, servers } = await start((cluster) => {
    cluster.nodes.beta.capacity = '1';
    cluster.packages.dns.weight = '2';
  });
  await play('cut alpha.eth1', 'cut gamma.eth1', 4);
  expect(servers()).toEqual(['alpha']);
  expect(serviceStates(status('beta'))[0]).toMatchObject({ state: 'degraded', doubt: 'other-network' });
  expect(status('beta').packages[0]!.ready).toMatchObject({ ok: true });
  await play('power-off alpha', 5);
  expect(servers()).toEqual(['gamma']);
});

test('a package without any network is down', async () => {
  const { play, status } = await start((cluster) => void (cluster.packages.dns.failover = 'manual'));
  await play('cut alpha.eth0', 'cut alpha.eth1', 4);
  expect(serviceStates(status('beta'))[0]).toMatchObject({ state: 'down', cause: 'network' });
});

test.each([
  { fault: 'drop both gamma.eth2', causes: ['no-frames'] },
  { fault: 'bad-checksums gamma.eth2', causes: ['blocked'] },
])('only poll frames that arrive after "$fault" show that the link works', async ({ fault, causes }) => {
  const { play, status } = await start((cluster) => void (cluster.timing = { nodeTimeout: '3100ms' }));
  const seen = new Set<unknown>();
  await play(fault);
  for (let i = 0; i < 40; i++) {
    await play(0.2);
    for (const { what, details } of status('alpha').alarms) if (what === 'path-down') seen.add(details?.['cause']);
  }
  expect([...seen]).toEqual(causes);
});
