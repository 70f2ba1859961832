/** Tests the evidence that the simulator derives from its clients' requests under the faults of a port. */

import { expect, test } from 'vitest';
import { parseFault } from '../../../../drivers/scenario/scenario.js';
import { SimulatedClientCounter } from '../../../../drivers/simulator/kernel/client-counter.js';
import type { PortReading } from '../../../../src/core/io/probe-io.js';
import { loadScenario } from '../../../../src/simulation/load.js';
import { startLabAtOnce } from '../../../kit/simulator.js';

const VIP = '10.77.0.100';
const PORT = { address: VIP, protocol: 'tcp', port: 8080 } as const;
const SERVED = { attempts: 2, replies: 2, answered: 2, hasProgress: true, isListening: true };
const DROPPED = { ...SERVED, replies: 0, answered: 0, hasProgress: false };

/** Returns what a counter on the node reports in the three seconds after the fault. */
async function readingsOn(node: string, addresses: string[], fault?: string): Promise<PortReading[]> {
  const lab = await startLabAtOnce(loadScenario('service-firewalled'));
  await lab.runUntil(4210);
  const readings: PortReading[] = [];
  const { packages } = lab.clusterOf(node);
  const counter = new SimulatedClientCounter(lab.network.hosts.get(node)!, { frozen: false }, () => packages);
  counter.watch({ kind: 'watch-clients', addresses, ports: [PORT], ignored: ['10.77.0.2'] }, (input) => {
    if (input.kind === 'clients-counted') readings.push(...input.ports);
  });
  await lab.runUntil(4720);
  if (fault) await lab.injectFault(parseFault(fault));
  await lab.runUntil(7720);
  return readings;
}

test.each([
  ['block-pings alpha', SERVED],
  ['deny-health-url alpha', SERVED],
  ['block-port alpha 8081', SERVED],
  ['block-port alpha 8080 10.77.0.101', SERVED],
  [`syn-flood router ${VIP}`, { ...SERVED, attempts: 22, replies: 22 }],
  ['block-port alpha 8080', DROPPED],
  ['ban-client alpha router', DROPPED],
  ['unbind-service alpha', { ...DROPPED, isListening: false }],
])('the active node counts its clients under %s', async (fault, expected) => {
  const readings = await readingsOn('alpha', [VIP], fault);
  expect(readings).toHaveLength(3);
  expect(readings.at(-1)).toEqual({ ...PORT, ...expected });
});

test('a standby reports its listener once', async () => {
  expect(await readingsOn('beta', [])).toMatchObject([{ attempts: 0, isListening: true }]);
  expect(await readingsOn('beta', [], 'unbind-service beta')).toMatchObject([{ attempts: 0, isListening: false }]);
});
