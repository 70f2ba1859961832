/**
 * Tests outages as simulated clients measure them. They are exact to the millisecond, whether or not each probe is
 * simulated individually.
 */

import { beforeEach, describe, expect, test } from 'vitest';
import { Client, CLIENT_NIC } from '../../../../drivers/simulator/clients/client.js';
import { Host } from '../../../../drivers/simulator/host/host.js';
import { addAddress, deleteAddress, setNicAdminDown } from '../../../../drivers/simulator/kernel/addresses.js';
import type { Nic } from '../../../../drivers/simulator/kernel/nic.js';
import { Bridge } from '../../../../drivers/simulator/network/bridge.js';
import { SimulationEnvironment } from '../../../../drivers/simulator/wire.js';
import { gratuitousArpRequest, gratuitousArpReply } from '../../../../src/core/wire/arp.js';
import { unsolicitedAdvertisement } from '../../../../src/core/wire/ndp.js';

const FOUR = { family: 4, local: '10.77.0.1', prefixLength: 24, scope: 0, flags: 0 } as const;
const SIX = { family: 6, local: 'fd77::1', prefixLength: 64, scope: 0, flags: 2 } as const;

let sim: SimulationEnvironment;
let host: Host;
let eth0: Nic;
let eth1: Nic;

function client(stuck = false): Client {
  const bridge = new Bridge(sim, 'sw');
  host = new Host(sim, 'alpha');
  eth0 = host.plug('eth0', '02:00:00:00:00:01', bridge.port(), false);
  eth1 = host.plug('eth1', '02:00:00:00:00:02', bridge.port(), false);
  for (const nic of ['eth0', 'eth1']) host.sysctls.write(`ipv4/conf/${nic}/arp_ignore`, '1');
  const made = new Client(sim, 'client', stuck);
  made.host.plug(CLIENT_NIC, '02:00:00:00:00:fe', bridge.port(), false);
  addAddress(made.host, made.nic, { ...FOUR, local: '10.77.0.254' });
  addAddress(made.host, made.nic, { ...SIX, local: 'fd77::fe' });
  addAddress(host, eth0, FOUR);
  addAddress(host, eth0, SIX);
  sim.clock.runUntil(3000);
  return made;
}

/** Moves both addresses to eth1 without announcing the move. */
function move(): void {
  for (const address of [FOUR, SIX]) {
    addAddress(host, eth1, address);
    deleteAddress(host, eth0, address);
  }
}

beforeEach(() => {
  sim = new SimulationEnvironment(1);
});

test('a link-local source address is chosen only for link-local destinations, regardless of address order (RFC 6724 section 5, rule 2)', () => {
  const { host: asking, nic } = client();
  const linkLocal = { ...SIX, local: 'fe80::fe' };
  for (const held of nic.addresses.filter(({ family }) => family === 6)) deleteAddress(asking, nic, held);
  for (const address of [linkLocal, { ...SIX, local: 'fd77::fe', prefixLength: 128 }]) addAddress(asking, nic, address);
  expect(asking.sourceOn(nic, 'fd77::1')).toBe('fd77::fe');
  expect(asking.sourceOn(nic, 'fe80::1')).toBe('fe80::fe');
});

describe('the simulated prober', () => {
  test('the prober sends one probe per millisecond and reports no outage on a healthy network', () => {
    const prober = probing(client(), '10.77.0.1');
    sim.clock.runUntil(63_000);
    const { sent, answered, gaps } = prober.report();
    expect([sent, answered, gaps]).toEqual([60_001, 60_000, []]);
  });

  test.each(['10.77.0.1', 'fd77::1'])('the prober measures an outage of %s to the millisecond', (address) => {
    const prober = probing(client(), address);
    sim.clock.runUntil(4000.5);
    eth0.cable!.drop(1, true);
    sim.clock.runUntil(4123.5);
    eth0.cable!.drop(1, false);
    sim.clock.runUntil(5000);
    expect(prober.report().gaps).toEqual([{ fromMs: 4000, toMs: 4124 }]);
  });

  test('the prober ignores outages of up to 5 ms', () => {
    const prober = probing(client(), '10.77.0.1');
    for (const at of [4000, 4100]) {
      sim.clock.runUntil(at + 0.5);
      eth0.cable!.drop(1, true);
      sim.clock.runUntil(at + (at === 4000 ? 4.5 : 5.5));
      eth0.cable!.drop(1, false);
    }
    sim.clock.runUntil(5000);
    expect(prober.report().gaps).toEqual([{ fromMs: 4100, toMs: 4106 }]);
  });

  test('an ongoing outage is reported as lasting until the time of the report', () => {
    const prober = probing(client(), '10.77.0.1');
    sim.clock.runUntil(4000.5);
    setNicAdminDown(host, eth0);
    sim.clock.runUntil(4700.5);
    expect(prober.report().gaps).toEqual([{ fromMs: 4000, toMs: 4700.5 }]);
  });

  test("the prober's results do not depend on how often a report is requested", () => {
    const outcome = (looks: number): unknown => {
      sim = new SimulationEnvironment(5);
      const prober = probing(client(), '10.77.0.1');
      eth0.cable!.lose(40);
      for (let at = 3000; at < 4000; at += looks) {
        sim.clock.runUntil(at);
        prober.report();
      }
      sim.clock.runUntil(4000);
      return prober.report();
    };
    expect(outcome(1)).toEqual(outcome(1000));
  });

  test('random packet loss affects both the probes and their replies at about the configured rate', () => {
    const prober = probing(client(), '10.77.0.1');
    sim.clock.runUntil(4000.5);
    const before = prober.report();
    eth0.cable!.lose(30);
    sim.clock.runUntil(14_000);
    const { sent, answered } = prober.report();
    expect((answered - before.answered) / (sent - before.sent)).toBeCloseTo(0.49, 1);
  });

  test('probe packets are included in the packet counters of the probed NIC', () => {
    const prober = probing(client(), '10.77.0.1');
    sim.clock.runUntil(3100);
    prober.asker.settle();
    const before = eth0.rx;
    sim.clock.runUntil(4100);
    prober.asker.settle();
    expect(eth0.rx - before).toBe(1000);
  });
});

describe('the neighbor cache of a simulated client', () => {
  const announce = [gratuitousArpRequest, gratuitousArpReply] as const;

  test.each([0, 1])(
    'a client sees no outage when an address moves between two working NICs and is announced with gratuitous ARP form %i',
    (form) => {
      const prober = probing(client(), '10.77.0.1');
      sim.clock.runUntil(5000.5);
      move();
      sim.clock.runUntil(5050.5);
      eth1.transmitBytes(announce[form]!(eth1.mac, '10.77.0.1'));
      sim.clock.runUntil(6000);
      // Under the weak host model, the host still accepts packets for the address on the old NIC, and replies from the
      // new one.
      expect(prober.report().gaps).toEqual([]);
      expect(host.neighbours.of('eth1', '10.77.0.254')).toBeDefined();
    },
  );

  test.each([
    ['10.77.0.1', (mac: string) => gratuitousArpRequest(mac, '10.77.0.1')],
    ['fd77::1', (mac: string) => unsolicitedAdvertisement(mac, 'fd77::1', false)],
  ] as const)(
    'after a NIC failure, %s becomes reachable again as soon as its move is announced',
    (address, announcement) => {
      const prober = probing(client(), address);
      sim.clock.runUntil(5000.5);
      eth0.cable!.cut = true;
      move();
      sim.clock.runUntil(5050.5);
      eth1.transmitBytes(announcement(eth1.mac));
      sim.clock.runUntil(6000);
      const [gap, ...others] = prober.report().gaps;
      expect(others).toEqual([]);
      expect(gap).toMatchObject({ fromMs: 5000 });
      expect(gap!.toMs).toBeGreaterThanOrEqual(5051);
      expect(gap!.toMs).toBeLessThan(5054);
    },
  );

  test('a client that receives no announcement resolves the address again after its neighbor entry has aged', () => {
    const prober = probing(client(), '10.77.0.1');
    sim.clock.runUntil(5000.5);
    eth0.cable!.cut = true;
    move();
    sim.clock.runUntil(80_000);
    const [gap, ...others] = prober.report().gaps;
    expect(others).toEqual([]);
    // The entry stays REACHABLE for 15 to 45 s, then in DELAY for 5 s, and then three unicast probes take a second
    // each.
    expect(gap!.toMs - gap!.fromMs).toBeGreaterThan(8000);
    expect(gap!.toMs - gap!.fromMs).toBeLessThan(55_000);
  });

  test('a client with a stuck neighbor cache never resolves the address again, but accepts an announcement', () => {
    const prober = probing(client(true), '10.77.0.1');
    sim.clock.runUntil(5000.5);
    eth0.cable!.cut = true;
    move();
    sim.clock.runUntil(600_000);
    expect(prober.report().gaps).toEqual([{ fromMs: 5000, toMs: 600_000 }]);
    eth1.transmitBytes(gratuitousArpRequest(eth1.mac, '10.77.0.1'));
    sim.clock.runUntil(601_000);
    expect(prober.report().gaps[0]!.toMs).toBeLessThan(600_010);
  });
});

describe('a simulated TCP connection', () => {
  test('a simulated TCP connection retransmits lost data after 200 ms, and again after another 400 ms', () => {
    const made = client();
    made.connect('10.77.0.1');
    const connection = made.connections[0]!;
    sim.clock.runUntil(4005);
    eth0.cable!.drop(1, true);
    sim.clock.runUntil(4300);
    eth0.cable!.drop(1, false);
    sim.clock.runUntil(5600);
    // The data is lost at 4010 and 4210, and gets through at 4610. The previous reply arrived at 4000.
    expect(connection.report()).toMatchObject({ alive: true, pauseMaxMs: 610 });
  });

  test("the wait before a TCP connection's first echo does not count as a pause", () => {
    const made = client();
    eth0.cable!.cut = true;
    made.connect('10.77.0.1');
    const connection = made.connections[0]!;
    sim.clock.runUntil(3700);
    eth0.cable!.cut = false;
    sim.clock.runUntil(6000);
    expect(connection.report()).toMatchObject({ alive: true, pauseMaxMs: 10 });
  });

  test('a TCP connection without a reply for one second is reported as not alive', () => {
    const made = client();
    made.connect('10.77.0.1');
    sim.clock.runUntil(4000);
    eth0.cable!.cut = true;
    sim.clock.runUntil(5100);
    expect(made.connections[0]!.report().alive).toBe(false);
  });
});

test('a client records each announcement as an ARP request, an ARP reply or a neighbor advertisement', () => {
  const made = client();
  eth1.transmitBytes(gratuitousArpRequest(eth1.mac, '10.77.0.1'));
  eth1.transmitBytes(gratuitousArpReply(eth1.mac, '10.77.0.1'));
  eth1.transmitBytes(unsolicitedAdvertisement(eth1.mac, 'fd77::1', false));
  sim.clock.runUntil(3100);
  expect(made.announcements.map(({ form, address, mac }) => [form, address, mac])).toEqual([
    ['arp-request', '10.77.0.1', eth1.mac],
    ['arp-reply', '10.77.0.1', eth1.mac],
    ['neighbour-advertisement', 'fd77::1', eth1.mac],
  ]);
});

function probing(made: Client, address: string): Client['probes'][number] {
  made.probe(address);
  return made.probes.at(-1)!;
}
