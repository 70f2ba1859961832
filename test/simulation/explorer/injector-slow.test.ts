/**
 * Tests what simulated operators do at the end of a generated scenario, so that a fenced node is not a dead end.
 *
 * In CI, test/simulation/explorer/seeds-slow.test.ts covers this feature.
 * @module-tag release
 */

import { spawnSync } from 'node:child_process';
import { expect, test } from 'vitest';
import type { SimulatorLab } from '../../../drivers/simulator/lab.js';
import { ANY_RUNNING_NODE } from '../../../src/simulation/explorer/fault-kinds.js';
import { FaultInjector } from '../../../src/simulation/explorer/injector.js';
import { NodePlaceholderAssignment } from '../../../src/simulation/explorer/role-assignment.js';
import { generateCluster, type GeneratedCluster } from '../../../src/simulation/explorer/topology.js';
import { buildLab } from '../../kit/simulator.js';

const seeds: GeneratedCluster[] = [];

function generateClusterWith(wanted: (generated: GeneratedCluster) => boolean): GeneratedCluster {
  for (let seed = 0; seed < 1000; seed++) {
    const generated = (seeds[seed] ??= generateCluster(seed));
    if (wanted(generated)) return generated;
  }
  throw new Error('no seed draws that');
}

/** Builds a cluster of at least two nodes in which a fence device has powered off alpha. */
async function fencedCluster(): Promise<{ lab: SimulatorLab; striker: FaultInjector; close: () => void }> {
  const generated = generateClusterWith(
    ({ nodes, scenario: { topology, later } }) =>
      nodes.length > 1 && topology.fences['pdu']?.shuts === 'power' && Object.keys(later).length > 0,
  );
  const lab = await buildLab(generated.scenario, { seed: 1 });
  const striker = new FaultInjector(lab, generated, new NodePlaceholderAssignment(lab, generated));
  const close = (): void => void lab.network.fences.get('pdu')!.act('off', 'alpha');
  close();
  return { lab, striker, close };
}

async function switchOn({ lab, striker }: Awaited<ReturnType<typeof fencedCluster>>): Promise<void> {
  await striker.powerOnManually(['alpha']);
  await lab.runUntil(lab.now() + 1000);
  await striker.healDue();
}

test('a fenced node that no peer can unfence is powered on manually, and can be fenced again', async () => {
  const one = await fencedCluster();
  const powered = (): boolean => one.lab.network.hosts.get('alpha')!.powered;
  expect(powered()).toBe(false);
  await switchOn(one);
  expect(powered()).toBe(true);
  one.close();
  expect(powered()).toBe(false);
});

test('the fault injector runs an operator command on a node that is up', async () => {
  const { lab, striker } = await fencedCluster();
  await lab.startDaemon('beta');
  await lab.runUntil(1000);
  await striker.inject({ at: 0, do: 'command', node: ANY_RUNNING_NODE, command: 'node unfence alpha' });
  expect(striker.acts).toMatchObject([{ ask: 'beta: node unfence alpha' }]);
});

test('a powered-off node gets the new configuration file only if the fault sets evenIfOff', async () => {
  const { striker } = await fencedCluster();
  const injection = { at: 0, do: 'inflict', fault: 'new-file alpha', healAfterMs: null } as const;
  await striker.inject(injection);
  expect(striker.acts).toEqual([]);
  await striker.inject({ ...injection, evenIfOff: true });
  expect(striker.acts).toMatchObject([{ fault: 'new-file alpha' }]);
});

test('a simulated operator confirms that a powered-off node is fenced if no fence agent can fence it', async () => {
  const generated = generateClusterWith(
    ({ nodes, packages, hasArbiter, scenario: { topology, cluster } }) =>
      nodes.length === 3 && packages.length === 1 && !hasArbiter && topology.fences['pdu']?.shuts === 'power' && cluster['fence'] === 'none', // prettier-ignore
  );
  const lab = await buildLab(generated.scenario, { seed: 1 });
  const striker = new FaultInjector(lab, generated, new NodePlaceholderAssignment(lab, generated));
  lab.network.fences.get('pdu')!.fault = { how: 'hang' };
  for (const name of generated.nodes) await lab.startDaemon(name);
  await lab.runUntil(8000);
  const address = generated.addresses[0]!;
  const holder = lab.currentOwner(address)!;
  const operatorRequests = (): unknown[] => striker.acts.filter(({ ask }) => ask !== undefined);
  await striker.inject({ at: 8000, do: 'inflict', fault: `power-off ${holder}`, healAfterMs: Infinity });
  await lab.runUntil(25_000);
  await striker.confirmFencedManually(generated.nodes.filter((name) => name !== holder));
  expect(operatorRequests()).toEqual([]);
  expect(lab.currentOwner(address)).toBe(null);
  await striker.confirmFencedManually([holder]);
  expect(operatorRequests()).toMatchObject([{ ask: expect.stringMatching(`: node fenced ${holder}$`) as string }]);
  await lab.runUntil(32_000);
  expect(lab.currentOwner(address)).not.toBe(null);
  await striker.confirmFencedManually([holder]);
  expect(operatorRequests()).toHaveLength(1);
});

test('the ports of a fenced node are reopened manually when the other node has lost its state and cannot be elected', () => {
  const command = ['bin/baton.js', 'scenario', 'explore', '--seeds', '35100664', '--shrink', '0'];
  expect(spawnSync(process.execPath, command).status).toBe(0);
});

test.each([
  ['interface disappears during a write of its gate', '39003507'],
  ['interface fails over while a write of its gate is slow', '39010170'],
  ['programs stop while it cannot reach the source node', '39022005'],
])("a drain continues if the destination node's %s", (_, seed) => {
  const command = ['bin/baton.js', 'scenario', 'explore', '--aim', 'relayed-moves', '--seeds', seed, '--shrink', '0'];
  expect(spawnSync(process.execPath, command).status).toBe(0);
});
