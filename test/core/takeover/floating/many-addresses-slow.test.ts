/**
 * Hundreds of addresses must not make a node late: the cost of a failover must grow with the number of addresses, and
 * not with that number times the incoming frames. Timing is unreliable on a busy machine, so the test counts how often
 * a step reads from its state.
 */

import { expect, test, vi } from 'vitest';
import type * as NodeFile from '../../../../src/core/node.js';
import { floatingAddresses, takeoverNetwork } from '../../../bench/network.js';
import { startLabAtOnce } from '../../../kit/simulator.js';
import { steps } from '../../counted-node.js';

vi.mock('../../../../src/core/node.js', async (original) => {
  const { countingReads } = await import('../../counted-node.js');
  return { Node: countingReads((await original<typeof NodeFile>()).Node) };
});

/**
 * Counts the state reads, by kind of input, while the active node with that many addresses loses power and another node
 * takes over.
 */
async function costOf(addresses: number): Promise<Map<string, { inputs: number; looks: number }>> {
  const timing = { name: 'default', nodeTimeoutMs: 1000, cluster: 'default', keepalivedS: 1 };
  const network = takeoverNetwork(timing, addresses);
  network.topology.clients['client']!.probes = [];
  // The standby NICs of a network also receive what one NIC announces.
  for (const nics of Object.values(network.topology.nodes)) nics['eth1'] = 'left';
  const nodes = network.cluster['nodes'] as Record<string, { public: object }>;
  for (const node of Object.values(nodes)) node.public = { ...node.public, standby: ['eth1'] };
  const lab = await startLabAtOnce(network);
  await lab.runUntil(6000);
  const last = floatingAddresses(addresses).at(-1)!;
  expect(lab.currentOwner(last)).toBe('alpha');
  steps.length = 0;
  await lab.injectFault({ fault: 'power-off', node: 'alpha' });
  await lab.runUntil(12_000);
  expect(lab.currentOwner(last)).toBe('beta');
  const byKind = new Map<string, { inputs: number; looks: number }>();
  for (const { kind, reads } of steps) {
    const { inputs = 0, looks = 0 } = byKind.get(kind) ?? {};
    byKind.set(kind, { inputs: inputs + 1, looks: looks + reads });
  }
  return byKind;
}

test('the cost of a failover grows at most linearly with the number of addresses', async () => {
  const [few, many] = [await costOf(20), await costOf(200)];
  const grown: Record<string, number> = {};
  for (const [kind, { inputs, looks }] of many) {
    const before = few.get(kind)!;
    // A NIC is observed repeatedly while its addresses are added one by one, so here the cost of each observation must
    // grow at most linearly.
    const factor = kind === 'host-observed' ? looks / inputs / (before.looks / before.inputs) : looks / before.looks;
    grown[kind] = Math.round(factor * 10) / 10;
  }
  for (const [kind, factor] of Object.entries(grown)) expect(factor, kind).toBeLessThan(10);
});
