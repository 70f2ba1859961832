/** Tests that the gate of the simulated kernel and its writer behave like the real ones (rules G1 to G4). */

import { beforeEach, describe, expect, test } from 'vitest';
import { SimulatedGateWorker } from '../../../../drivers/simulator/daemon/gate-worker.js';
import { Host } from '../../../../drivers/simulator/host/host.js';
import { addAddress, deleteAddress } from '../../../../drivers/simulator/kernel/addresses.js';
import type { Nic } from '../../../../drivers/simulator/kernel/nic.js';
import { Bridge } from '../../../../drivers/simulator/network/bridge.js';
import { AddressOwnerWatcher } from '../../../../drivers/simulator/watcher.js';
import { SimulationEnvironment } from '../../../../drivers/simulator/wire.js';
import type { Ms } from '../../../../src/base/time.js';
import type { GateOutcome } from '../../../../src/core/input.js';

const FLOATING = '10.77.0.100';
const FLOATING6 = 'fd77::100';
const TOKEN_MS = 20;
/** Allows for expiry being a few milliseconds late, and for a delayed commit. */
const SLACK_MS = 100;

let sim: SimulationEnvironment;
let host: Host;
let other: Host;
let nic: Nic;
let writer: SimulatedGateWorker;
let written: { id: number; outcome: GateOutcome; at: Ms }[];
let lost: string[];
/** The upcoming pauses, one for each point at which the process may be suspended. */
let pauses: Ms[];

function createHost(name: string, n: number, bridge: Bridge): Host {
  const raised = new Host(sim, name);
  const plugged = raised.plug('eth0', `02:00:00:00:00:0${n}`, bridge.port(), false);
  addAddress(raised, plugged, { family: 4, local: `10.77.0.${n}`, prefixLength: 24, scope: 0, flags: 0 });
  return raised;
}

function addFloatingAddresses(): void {
  addAddress(host, nic, { family: 4, local: FLOATING, prefixLength: 32, scope: 0, flags: 0 });
  addAddress(host, nic, { family: 6, local: FLOATING6, prefixLength: 128, scope: 0, flags: 0x02 });
}

/** Returns whether the host answers a client that has no neighbor entry for the virtual IP. */
function answers(): boolean {
  let answered = false;
  other.neighbours.flush('eth0', false);
  const packet = {
    family: 4 as const,
    source: '10.77.0.2',
    destination: FLOATING,
    what: 'echo' as const,
    trace: { answered: () => (answered = true), chance: null, counted: [] },
  };
  other.send(packet, other.nics.get('eth0'));
  sim.clock.runUntil(sim.clock.now + 1);
  other.send(packet, other.nics.get('eth0'));
  sim.clock.runUntil(sim.clock.now + 1);
  return answered;
}

beforeEach(() => {
  sim = new SimulationEnvironment(3);
  const bridge = new Bridge(sim, 'sw');
  host = createHost('alpha', 1, bridge);
  other = createHost('beta', 2, bridge);
  nic = host.nics.get('eth0')!;
  sim.clock.runUntil(3000);
  written = [];
  lost = [];
  pauses = [];
  writer = new SimulatedGateWorker({
    host,
    random: sim.random.stream('hand'),
    floating: [FLOATING, FLOATING6],
    tokenMs: TOKEN_MS,
    now: () => host.clock.now,
    written: (id, outcome) => written.push({ id, outcome, at: sim.clock.now }),
    lost: ({ text }) => lost.push(text),
    mayPause: () => {
      const ms = pauses.shift() ?? 0;
      if (ms === 0) return;
      writer.freeze();
      sim.clock.after(ms, () => writer.thaw());
    },
  });
});

describe('traffic through the simulated gate', () => {
  test('G1: without a lease, the simulated firewall blocks floating addresses and passes all other addresses', () => {
    addFloatingAddresses();
    expect(answers()).toBe(false);
    expect(host.gate.allowsAddress('10.77.0.1')).toBe(true);
  });

  test('G1: with a lease, the simulated firewall passes only the floating addresses that the node owns', () => {
    addFloatingAddresses();
    writer.post({ kind: 'write-gate', id: 1, held: [FLOATING6], leaseEnd: 4000 });
    sim.clock.runUntil(3100);
    expect(answers()).toBe(false);
    writer.post({ kind: 'write-gate', id: 2, held: [FLOATING, FLOATING6], leaseEnd: 4000 });
    sim.clock.runUntil(3200);
    expect(answers()).toBe(true);
    expect(host.gate.allowsAddress(FLOATING6)).toBe(true);
  });

  test("the simulated firewall blocks the virtual IPs by itself when the lease ends on the host's clock, within the allowed margin", () => {
    addFloatingAddresses();
    host.clock.drift(-100_000);
    const leaseEnd = host.clock.now + 900;
    writer.post({ kind: 'write-gate', id: 1, held: [FLOATING], leaseEnd });
    const closedBy = host.clock.toSimulationTime(leaseEnd + 15);
    sim.clock.runUntil(closedBy - 60);
    expect(host.gate.allowsAddress(FLOATING)).toBe(true);
    sim.clock.runUntil(closedBy);
    expect(host.gate.allowsAddress(FLOATING)).toBe(false);
    expect(closedBy).toBeGreaterThan(4000);
  });

  test('the simulated kernel solicits a neighbor from a virtual IP only while the gate is open for it', () => {
    addFloatingAddresses();
    const before = nic.tx;
    host.neighbours.resolve(nic, 'fd77::2');
    expect(nic.tx).toBe(before);
    writer.post({ kind: 'write-gate', id: 1, held: [FLOATING6], leaseEnd: 4000 });
    sim.clock.runUntil(3100);
    host.neighbours.resolve(nic, 'fd77::3');
    expect(nic.tx).toBe(before + 1);
  });

  test('the simulated firewall blocks outgoing ARP frames whose sender is a blocked address', () => {
    addFloatingAddresses();
    const heard: string[] = [];
    other.onFrame = (_, bytes) => heard.push(`${bytes[12]}`);
    const before = nic.tx;
    nic.transmitBytes(new Uint8Array(arpFrame([10, 77, 0, 100])));
    expect(nic.tx).toBe(before);
    nic.transmitBytes(new Uint8Array(arpFrame([10, 77, 0, 1])));
    expect(nic.tx).toBe(before + 1);
  });
});

describe('the arm, check and act steps of a gate write', () => {
  test('G2 to G4: a firewall update with a valid lease is applied and reported as successful', () => {
    writer.post({ kind: 'write-gate', id: 7, held: [FLOATING], leaseEnd: 4000 });
    sim.clock.runUntil(3000 + SLACK_MS);
    expect(written.map(({ id, outcome }) => ({ id, outcome }))).toEqual([{ id: 7, outcome: { ok: true } }]);
  });

  test('G3: a firewall update allows no virtual IP if the remaining lease is no longer than the time that the update may take', () => {
    writer.post({ kind: 'write-gate', id: 1, held: [FLOATING], leaseEnd: 3000 + TOKEN_MS });
    sim.clock.runUntil(3200);
    expect(written[0]!.outcome).toEqual({ ok: false, why: 'late' });
    expect(host.gate.held.size).toBe(0);
  });

  test.each([
    ['between arm and check', [200, 0, 0]],
    ['between check and act', [0, 200, 0]],
  ])(
    'G4: if the thread that updates the firewall is suspended %s, the kernel rejects the entire late update',
    (_, stops) => {
      pauses = stops;
      writer.post({ kind: 'write-gate', id: 1, held: [FLOATING], leaseEnd: 3150 });
      sim.clock.runUntil(3700);
      expect(written[0]!.outcome).toEqual({ ok: false, why: 'late' });
      expect(host.gate.held.size).toBe(0);
    },
  );

  test('G6: a thread that is suspended both before and after its write does not open the gate beyond the lease', () => {
    pauses = [0, 600, 600];
    writer.post({ kind: 'write-gate', id: 1, held: [FLOATING], leaseEnd: 3500 });
    sim.clock.runUntil(3600 + SLACK_MS);
    expect({ pauses, written }, 'the thread is not in its second pause').toEqual({ pauses: [], written: [] });
    expect(host.gate.isOpen()).toBe(false);
  });

  test('if the thread that updates the firewall is suspended after its final transaction, the virtual IP is allowed and only the report is delayed', () => {
    pauses = [0, 0, 500];
    writer.post({ kind: 'write-gate', id: 1, held: [FLOATING], leaseEnd: 4000 });
    sim.clock.runUntil(3000 + SLACK_MS);
    expect(host.gate.isOpen()).toBe(true);
    expect(written).toEqual([]);
    sim.clock.runUntil(3700);
    expect(written).toHaveLength(1);
  });

  test('a frozen firewall-update thread does nothing, and its update is rejected as late after it resumes', () => {
    writer.post({ kind: 'write-gate', id: 1, held: [FLOATING], leaseEnd: 3300 });
    writer.freeze();
    sim.clock.runUntil(3250);
    expect(host.gate.isOpen()).toBe(false);
    writer.thaw();
    sim.clock.runUntil(3400);
    expect(written[0]!.outcome).toEqual({ ok: false, why: 'late' });
  });

  test('G5: the virtual IPs are blocked immediately if the lease ended while the firewall update was in progress', () => {
    pauses = [0, 0, 200];
    writer.post({ kind: 'write-gate', id: 1, held: [FLOATING], leaseEnd: 3150 });
    sim.clock.runUntil(3000 + 200 + SLACK_MS);
    expect(written.map(({ outcome }) => outcome)).toEqual([{ ok: false, why: 'late' }]);
    expect(host.gate.isOpen()).toBe(false);
  });

  test('blocking the virtual IPs needs no preparatory transaction, and only the newest of several queued firewall updates is written (G3)', () => {
    writer.post({ kind: 'write-gate', id: 1, held: [FLOATING], leaseEnd: 5000 });
    writer.post({ kind: 'write-gate', id: 2, held: [FLOATING, FLOATING6], leaseEnd: 5000 });
    writer.post({ kind: 'write-gate', id: 3, held: [], leaseEnd: null });
    sim.clock.runUntil(3300);
    expect(written.map(({ id }) => id)).toEqual([3]);
    expect(host.gate.isOpen()).toBe(false);
  });
});

describe('external changes to the simulated gate', () => {
  test('a flushed firewall passes all traffic until the daemon restores its rules with the virtual IPs blocked and reports the loss', () => {
    addFloatingAddresses();
    host.gate.flush();
    expect(host.gate.allowsAddress(FLOATING)).toBe(true);
    sim.clock.runUntil(3000 + SLACK_MS);
    expect(host.gate.allowsAddress(FLOATING)).toBe(false);
    expect(lost).toHaveLength(1);
  });

  test('flushed firewall rules are not restored after the daemon has exited', () => {
    writer.end();
    host.gate.flush();
    sim.clock.runUntil(4000);
    expect(host.gate.isInstalled).toBe(false);
  });

  test('a restarted daemon adopts firewall rules that allow a virtual IP without blocking it in between', () => {
    writer.post({ kind: 'write-gate', id: 1, held: [FLOATING], leaseEnd: 4000 });
    sim.clock.runUntil(3200);
    writer.end();
    const next = { host, random: sim.random.stream('next'), floating: [FLOATING], tokenMs: TOKEN_MS };
    new SimulatedGateWorker({ ...next, now: () => 0, written: () => {}, lost: () => {}, mayPause: () => {} });
    expect(host.gate.allowsAddress(FLOATING)).toBe(true);
  });

  test('powering off the host removes its firewall rules and abandons the pending update', () => {
    writer.post({ kind: 'write-gate', id: 1, held: [FLOATING], leaseEnd: 4000 });
    host.powerOff();
    sim.clock.runUntil(3200);
    expect(host.gate.isInstalled).toBe(false);
    expect(written).toEqual([]);
  });
});

test("the simulator's watcher reports which nodes answer for an address, and the exact times of a split brain", () => {
  const watcher = new AddressOwnerWatcher(
    sim,
    new Map([
      ['alpha', host],
      ['beta', other],
    ]),
    [FLOATING],
  );
  addFloatingAddresses();
  writer.post({ kind: 'write-gate', id: 1, held: [FLOATING], leaseEnd: 4000 });
  sim.clock.runUntil(3500);
  expect(watcher.answering(FLOATING)).toEqual(['alpha']);
  expect(watcher.holder(FLOATING)).toBe('alpha');
  addAddress(other, other.nics.get('eth0')!, { family: 4, local: FLOATING, prefixLength: 32, scope: 0, flags: 0 });
  sim.clock.runUntil(5000);
  expect(watcher.answering(FLOATING)).toEqual(['beta']);
  const [overlap] = watcher.overlaps();
  expect(overlap).toMatchObject({ address: FLOATING, nodes: ['alpha', 'beta'], fromMs: 3500 });
  expect(overlap!.toMs).toBeGreaterThan(3950);
  expect(overlap!.toMs).toBeLessThan(4010);
});

test("the simulator's watcher is up to date at the very moment an address is added or removed (seed 218256)", () => {
  const hosts = new Map([['beta', other]]);
  const watcher = new AddressOwnerWatcher(sim, hosts, [FLOATING]);
  const address = { family: 4, local: FLOATING, prefixLength: 32, scope: 0, flags: 0 } as const;
  addAddress(other, other.nics.get('eth0')!, address);
  expect(watcher.answering(FLOATING)).toEqual(['beta']);
  sim.clock.runUntil(1);
  deleteAddress(other, other.nics.get('eth0')!, address);
  expect(watcher.answering(FLOATING)).toEqual([]);
  expect(watcher.answering('10.77.0.2')).toEqual([]);
});

test("the simulator's watcher notices that a switch port was disabled even if its cable was already cut", () => {
  const nic = other.nics.get('eth0')!;
  addAddress(other, nic, { family: 4, local: FLOATING, prefixLength: 32, scope: 0, flags: 0 });
  const watcher = new AddressOwnerWatcher(sim, new Map([['beta', other]]), [FLOATING]);
  nic.cable!.cut = true;
  sim.clock.runUntil(1);
  expect(watcher.answering(FLOATING)).toEqual(['beta']);
  nic.cable!.closed = true;
  sim.clock.runUntil(2);
  expect(watcher.answering(FLOATING)).toEqual([]);
});

/** Builds an Ethernet header followed by an ARP reply with the given sender address. */
function arpFrame(sender: number[]): number[] {
  const header = [2, 0, 0, 0, 0, 2, 2, 0, 0, 0, 0, 1, 0x08, 0x06];
  return [...header, 0, 1, 8, 0, 6, 4, 0, 2, 2, 0, 0, 0, 0, 1, ...sender, 2, 0, 0, 0, 0, 2, 10, 77, 0, 2];
}
