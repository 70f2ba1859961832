/** Tests how a simulated host forwards the packets of other hosts. */

import { expect, test } from 'vitest';
import { Host } from '../../../drivers/simulator/host/host.js';
import { addAddress } from '../../../drivers/simulator/kernel/addresses.js';
import { Bridge } from '../../../drivers/simulator/network/bridge.js';
import { SimulationEnvironment } from '../../../drivers/simulator/wire.js';

test('a packet in a routing loop is forwarded a limited number of times', () => {
  const sim = new SimulationEnvironment(3);
  const bridge = new Bridge(sim, 'sw');
  const [alpha, beta] = [1, 2].map((n) => {
    const host = new Host(sim, `host${n}`);
    const nic = host.plug('eth0', `02:00:00:00:00:0${n}`, bridge.port(), false);
    addAddress(host, nic, { family: 4, local: `10.77.0.${n}`, prefixLength: 24, scope: 0, flags: 0 });
    host.masquerades = true;
    return { host, nic, gateway: `10.77.0.${3 - n}` };
  });
  sim.clock.runUntil(3000);
  for (const { host, nic, gateway } of [alpha!, beta!]) {
    const route = { destination: '0.0.0.0/0', table: 254, protocol: 3, scope: 0, type: 1, tos: 0, flags: 0 };
    expect(host.routes.put({ ...route, family: 4, nic: 'eth0', gateway }, 'add')).toBeNull();
    host.neighbours.resolve(nic, gateway);
  }
  sim.clock.runUntil(3100);

  const before = beta!.nic.tx;
  const trace = { answered: () => expect.unreachable(), chance: null, counted: [] };
  alpha!.host.send({ family: 4, source: '10.77.0.1', destination: '192.0.2.1', what: 'echo', trace });
  sim.clock.runUntil(3200);
  expect(beta!.nic.tx - before).toBe(8);
});
