/**
 * No input from the network may cost work for every address, because the number of such inputs grows with the addresses
 * too. Each test compares a package of few addresses with one of many.
 *
 * In CI, test/core/takeover/floating/many-addresses-slow.test.ts covers this feature.
 * @module-tag release
 */

import { beforeAll, expect, test, vi } from 'vitest';
import { parseFault } from '../../../../drivers/scenario/scenario.js';
import { ipFamily } from '../../../../src/base/ip.js';
import type * as NodeFile from '../../../../src/core/node.js';
import { gratuitousArpRequest } from '../../../../src/core/wire/arp.js';
import { unsolicitedAdvertisement } from '../../../../src/core/wire/ndp.js';
import { dualStackAddresses, takeoverNetwork } from '../../../bench/network.js';
import { startLabAtOnce } from '../../../kit/simulator.js';
import { steps, type CountedStep } from '../../counted-node.js';

vi.mock('../../../../src/core/node.js', async (original) => {
  const { countingReads } = await import('../../counted-node.js');
  return { Node: countingReads((await original<typeof NodeFile>()).Node) };
});

const PHASES = ['first start', 'conflict', 'failover'] as const;
type Run = Record<(typeof PHASES)[number] | 'claims', CountedStep[]>;

async function run(count: number): Promise<Run> {
  const timing = { name: 'default', nodeTimeoutMs: 1000, cluster: 'default', keepalivedS: 1 };
  const addresses = dualStackAddresses(count);
  const network = takeoverNetwork(timing, addresses, undefined, ['alpha', 'beta']);
  network.topology.clients['client']!.probes = [];
  const lab = await startLabAtOnce(network);
  await lab.runUntil(3000);
  expect(lab.currentOwner(addresses.at(-1)!)).toBe('alpha');
  const start = steps.splice(0);

  const [nic] = lab.network.clients.get('client')!.host.nics.values();
  for (const [i, address] of addresses.entries()) {
    const { mac } = nic!;
    nic!.transmitBytes(
      ipFamily(address) === 4 ? gratuitousArpRequest(mac, address) : unsolicitedAdvertisement(mac, address, false),
    );
    await lab.runUntil(3001 + i);
  }
  const claims = [...steps];
  await lab.runUntil(5500);
  expect(lab.journal().filter(({ event }) => event === 'address-conflict')).toHaveLength(count);
  const conflict = steps.splice(0);

  await lab.injectFault(parseFault('stop alpha'));
  await lab.runUntil(7000);
  expect(lab.currentOwner(addresses.at(-1)!)).toBe('beta');
  expect(lab.journal().filter(({ cause }) => cause === 'address-in-use')).toEqual([]);
  return { 'first start': start, claims, conflict, failover: steps.splice(0) };
}

let few: Run;
let many: Run;

beforeAll(async () => {
  few = await run(48);
  many = await run(144);
}, 600_000);

/** A few steps also perform the periodic work that has become due, so the median is compared. */
function medianReads(counted: CountedStep[], node: string, kind: string): number | undefined {
  const reads = counted.flatMap((step) => (step.node === node && step.kind === kind ? step.reads : []));
  return reads.sort((a, b) => a - b)[reads.length >> 1];
}

const evaluations = (counted: CountedStep[]): number =>
  counted.filter(({ hasEvaluated, kind }) => hasEvaluated && !kind.startsWith('host-')).length;

test.each(PHASES)('%s: the number of evaluations of all addresses does not grow with the addresses', (phase) => {
  expect(evaluations(few[phase])).toBeGreaterThan(0);
  expect(evaluations(many[phase])).toBeLessThan(evaluations(few[phase]) + 10);
});

test.each([
  ['first start', 'alpha', 'frame-received'],
  ['first start', 'beta', 'frame-received'],
  ['first start', 'alpha', 'datagram-received'],
  ['first start', 'beta', 'datagram-received'],
  ['first start', 'alpha', 'echo-answered'],
  ['first start', 'alpha', 'ping-answered'],
  ['claims', 'alpha', 'frame-received'],
  ['conflict', 'alpha', 'datagram-received'],
  ['failover', 'beta', 'frame-received'],
] as const)('%s: on %s, the input %s costs less than one read for each additional address', (phase, node, kind) => {
  expect(medianReads(many[phase], node, kind)! - medianReads(few[phase], node, kind)!).toBeLessThan(144 - 48);
});
