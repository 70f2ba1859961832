/** Tests MAC learning, aging and flooding in the simulated bridge, and faults on its cables. */

import { beforeEach, describe, expect, test } from 'vitest';
import { Bridge, connectBridgesWithTrunk, type Port } from '../../../../drivers/simulator/network/bridge.js';
import { Cable, type CableEnd } from '../../../../drivers/simulator/network/cable.js';
import { SimulationEnvironment, type Frame } from '../../../../drivers/simulator/wire.js';
import { BROADCAST_MAC } from '../../../../src/core/wire/mac.js';

/** An endpoint on a cable that records the frames it receives. */
class Plug implements CableEnd {
  readonly mac: string;
  readonly received: string[] = [];
  readonly cable: Cable;
  readonly port: Port;
  carrier = false;

  constructor(sim: SimulationEnvironment, bridge: Bridge, mac: string) {
    this.mac = mac;
    this.port = bridge.port();
    this.cable = new Cable(sim, mac, this, this.port);
    this.port.cable = this.cable;
    this.cable.updateCarrier();
  }

  powered(): boolean {
    return true;
  }

  carrierChanged(carrier: boolean): void {
    this.carrier = carrier;
  }

  receive(frame: Frame): void {
    this.received.push(`${frame.source}>${frame.destination}`);
  }

  sendTo(destination: string, source = this.mac): void {
    this.cable.send(this, { destination, source, etherType: 0x0800, bytes: new Uint8Array(0) }, 0);
  }
}

let sim: SimulationEnvironment;
let left: Bridge;
let right: Bridge;
let cable: Cable;
let a: Plug;
let b: Plug;
let c: Plug;

/** Connects `a` and `b` to the left switch and `c` to the right one, with a trunk between the switches. */
beforeEach(() => {
  sim = new SimulationEnvironment(1);
  left = new Bridge(sim, 'left');
  right = new Bridge(sim, 'right');
  cable = connectBridgesWithTrunk(sim, left, right);
  a = new Plug(sim, left, '02:00:00:00:00:0a');
  b = new Plug(sim, left, '02:00:00:00:00:0b');
  c = new Plug(sim, right, '02:00:00:00:00:0c');
});

describe('MAC learning (IEEE 802.1Q, 8.7 and 8.8)', () => {
  test('the simulated bridge floods a frame for an unknown MAC to all ports except the one it came from', () => {
    a.sendTo(c.mac);
    expect([a.received.length, b.received.length, c.received.length]).toEqual([0, 1, 1]);
  });

  test('the simulated bridge forwards a frame for a known MAC only to that port, including across a trunk', () => {
    c.sendTo(BROADCAST_MAC);
    b.received.length = 0;
    a.sendTo(c.mac);
    expect(b.received).toEqual([]);
    expect(c.received).toEqual([`${a.mac}>${c.mac}`]);
  });

  test('the simulated bridge always floods multicast frames', () => {
    a.sendTo('33:33:00:00:00:01');
    expect([b.received.length, c.received.length]).toEqual([1, 1]);
  });

  test.each(['01:80:c2:00:00:00', '01:80:c2:00:00:0e'])(
    'the simulated bridge does not forward frames for the reserved link-local address %s',
    (group) => {
      a.sendTo(group);
      expect([b.received.length, c.received.length]).toEqual([0, 0]);
    },
  );

  test('the simulated bridge keeps a moved MAC on its old port until a frame from it arrives on the new port', () => {
    const moved = '02:00:00:00:00:77';
    a.sendTo(BROADCAST_MAC, moved);
    b.received.length = 0;
    c.sendTo(moved);
    expect(a.received).toEqual([`${c.mac}>${moved}`]);
    expect(b.received).toEqual([]);
    b.sendTo(BROADCAST_MAC, moved);
    c.sendTo(moved);
    expect(a.received.filter((frame) => frame.endsWith(moved))).toHaveLength(1);
    expect(b.received).toEqual([`${c.mac}>${moved}`]);
  });

  test('the simulated bridge floods frames again after a MAC table entry has aged out', () => {
    b.sendTo(BROADCAST_MAC);
    sim.clock.runUntil(299_000);
    a.sendTo(b.mac);
    expect(c.received.filter((frame) => frame.startsWith(a.mac))).toEqual([]);
    sim.clock.runUntil(301_000);
    a.sendTo(b.mac);
    expect(c.received.filter((frame) => frame.startsWith(a.mac))).toHaveLength(1);
  });
});

describe('switch and cable faults', () => {
  test("cutting a cable drops the carrier at both ends and removes the port's MAC table entries", () => {
    b.sendTo(BROADCAST_MAC);
    b.cable.cut = true;
    expect([b.carrier, left.lookupPort(b.mac)]).toEqual([false, undefined]);
    b.cable.cut = false;
    expect(b.carrier).toBe(true);
    expect(left.lookupPort(b.mac)).toBeUndefined();
  });

  test('powering off a switch drops the carrier on all its ports, including the trunk', () => {
    c.sendTo(BROADCAST_MAC);
    right.powered = false;
    expect([a.carrier, c.carrier, cable.carrier]).toEqual([true, false, false]);
    expect(left.lookupPort(c.mac)).toBeUndefined();
    right.powered = true;
    a.sendTo(c.mac);
    expect(c.received).toHaveLength(1);
  });

  test('a muted switch keeps its links up but forwards no frames', () => {
    right.mute = true;
    a.sendTo(BROADCAST_MAC);
    expect([c.carrier, b.received.length, c.received.length]).toEqual([true, 1, 0]);
  });

  test.each([
    ['toward an endpoint', 0, 'deaf'],
    ['toward the switch port', 1, 'mute'],
  ] as const)(
    'dropping frames in one direction (%s) keeps the carrier up but leaves the endpoint unable to receive or to send (%s)',
    (_, end, result) => {
      b.cable.drop(end, true);
      a.sendTo(BROADCAST_MAC);
      b.sendTo(BROADCAST_MAC);
      expect(b.carrier).toBe(true);
      expect([b.received.length, a.received.length]).toEqual(result === 'deaf' ? [0, 1] : [1, 0]);
    },
  );

  test('a cable with 30 % loss drops about 30 % of its frames', () => {
    b.cable.lose(30);
    for (let i = 0; i < 10_000; i++) a.sendTo(BROADCAST_MAC);
    expect(b.received.length / 10_000).toBeCloseTo(0.7, 1);
    expect(c.received).toHaveLength(10_000);
  });

  test('a switching loop does not hang the simulation', () => {
    connectBridgesWithTrunk(sim, left, right);
    a.sendTo(BROADCAST_MAC);
    expect(b.received.length).toBeGreaterThan(0);
  });

  test('a replay resends heartbeats and poll frames, but no TCP traffic (seed 3101440)', () => {
    left.record();
    const datagram = (port: number) => ({ family: 4 as const, source: '', destination: '', port, content: null });
    for (const more of [{ datagram: datagram(7789) }, { datagram: datagram(2379) }, { etherType: 0x88b5 }, {}]) {
      a.cable.send(a, { destination: b.mac, source: a.mac, etherType: 0x0800, bytes: new Uint8Array(0), ...more }, 0);
    }
    const before = b.received.length;
    left.replay();
    sim.clock.runUntil(10);
    expect([before, b.received.length - before]).toEqual([4, 2]);
  });
});
