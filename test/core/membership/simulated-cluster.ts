/** Starts simulated clusters with default timing, for the tests of who votes and who serves. */

import { expect } from 'vitest';
import { parseFault } from '../../../drivers/scenario/scenario.js';
import { buildClusterFromSpec, type StrategyClusterSpec } from '../../../src/simulation/explorer/aim/fixture.js';
import { startLabAtOnce } from '../../kit/simulator.js';

export const VIP = '10.77.0.100';
const CLUSTERS = {
  'quorum: none': { nodes: 2, file: { quorum: 'none' } },
  etcd: { nodes: 2, arbiter: 'etcd' },
  'onArbiterLoss: keep': { nodes: 2, arbiter: 'etcd', quorum: { onArbiterLoss: 'keep' } },
  'an arbiter disk': { nodes: 2, arbiter: 'disk' },
  'three nodes': { nodes: 3 },
  'four nodes': { nodes: 4 },
  'five nodes': { nodes: 5 },
} satisfies Record<string, StrategyClusterSpec>;
export type Kind = keyof typeof CLUSTERS;

/** Starts a cluster, in which alpha is elected, and moves the package to beta. */
export async function start(kind: Kind, keys: object = {}, more: Partial<StrategyClusterSpec> = {}) {
  const packages = { web: { addresses: [VIP], ...keys } };
  const clients = { client: { switch: 'left', addresses: ['10.77.0.50/24'], probes: [VIP] } };
  const spec = { ...CLUSTERS[kind], timing: {}, target: true, packages, clients, ...more };
  const lab = await startLabAtOnce(buildClusterFromSpec('standby-loss', spec).scenario);
  const wait = (seconds: number) => lab.runUntil(lab.now() + 1000 * seconds);
  const membership = async (node = 'beta') => (await lab.status(node))!.membership!;
  const gaps = () => lab.network.clients.get('client')!.probes[0]?.report().gaps ?? [];
  await wait(3);
  expect((await membership()).coordinator).toBe('alpha');
  const { term } = await membership();
  expect((await lab.runCommand('alpha', ['package', 'move', 'web', '--to', 'beta'])).code).toBe(0);
  const before = gaps().length;
  await wait(2);
  return {
    lab,
    wait,
    membership,
    term,
    run: (node: string, command: string) => lab.runCommand(node, command.split(' ')),
    inject: (fault: string) => lab.injectFault(parseFault(fault)),
    heal: (fault: string) => lab.clearFault(parseFault(fault)),
    outages: () => gaps().slice(before),
  };
}
