/** Tests that the simulator driver delivers inputs and performs actions as the Linux driver does. */

import { beforeEach, describe, expect, test } from 'vitest';
import { SimulatorDriver } from '../../../../drivers/simulator/daemon/driver.js';
import type { RunDirectory } from '../../../../drivers/simulator/daemon/netlink-worker.js';
import { SimulatedStateDisk } from '../../../../drivers/simulator/host/disk.js';
import { Host } from '../../../../drivers/simulator/host/host.js';
import { addAddress } from '../../../../drivers/simulator/kernel/addresses.js';
import { NUD } from '../../../../drivers/simulator/kernel/neighbours.js';
import type { Nic } from '../../../../drivers/simulator/kernel/nic.js';
import { Bridge } from '../../../../drivers/simulator/network/bridge.js';
import { SimulationEnvironment } from '../../../../drivers/simulator/wire.js';
import type { Ms } from '../../../../src/base/time.js';
import { TIMING_PROFILES } from '../../../../src/config/timing.js';
import type { KernelNetworkChange } from '../../../../src/core/action.js';
import type { Address, Input } from '../../../../src/core/input.js';
import { gratuitousArpRequest } from '../../../../src/core/wire/arp.js';

const ADDRESS: Address = { family: 4, local: '10.77.0.1', prefixLength: 24, scope: 0, flags: 0 };
const OFFSET_MS = 5000;

let sim: SimulationEnvironment;
let bridge: Bridge;
let host: Host;
let eth0: Nic;
let driver: SimulatorDriver;
let runDirectory: RunDirectory;
let disk: SimulatedStateDisk;
let seen: { at: Ms; input: Input }[];
let killedAt: number;

function setUpHost(physical: boolean): void {
  sim = new SimulationEnvironment(1);
  bridge = new Bridge(sim, 'sw');
  host = new Host(sim, 'alpha');
  eth0 = host.plug('eth0', '02:00:00:00:00:01', bridge.port(), physical);
  host.plug('eth1', '02:00:00:00:00:02', bridge.port(), physical);
  sim.clock.runUntil(3000);
  runDirectory = {};
  disk = new SimulatedStateDisk(sim, sim.random.stream('disk'));
  killedAt = Infinity;
  open();
}

function open(also: (input: Input) => void = () => {}): void {
  seen = [];
  driver = new SimulatorDriver({
    host,
    nics: ['eth0', 'eth1'],
    timing: TIMING_PROFILES.default,
    random: sim.random.stream('driver'),
    runDirectory,
    macvlans: [],
    disk,
    wiring: {
      listens: new Set(['10.77.0.1']),
      port: 7789,
      requests: null,
      idOn: (_, address) => address,
      floating: ['10.77.0.100'],
    },
    offsetMs: OFFSET_MS,
    settle: () => {},
    mayChange: () => {
      if (--killedAt > 0) return true;
      driver.end();
      return false;
    },
    made: () => {},
  });
  driver.start((input) => {
    seen.push({ at: sim.clock.now, input });
    also(input);
  });
}

function kinds(): string[] {
  return seen.map(({ input }) => (input.kind === 'carrier-changed' ? `${input.nic} ${input.state}` : input.kind));
}

function since(at: Ms): { at: Ms; input: Input }[] {
  return seen.filter((one) => one.at > at);
}

beforeEach(() => setUpHost(false));

test("the simulator driver first delivers `started`, then an observation of the host, then each NIC's carrier state", () => {
  expect(kinds()).toEqual(['started', 'host-observed', 'eth0 up', 'eth1 up']);
  expect(seen[0]!.input).toEqual({
    kind: 'started',
    testsReadiness: true,
    bootMark: null,
    run: null,
    durable: null,
    damaged: false,
    hostUpMs: 3000,
  });
  expect(driver.now()).toBe(3000 + OFFSET_MS);
});

test('the simulator driver reads the packet counters once per poll interval', () => {
  sim.clock.runUntil(4000);
  const counted = seen.filter(({ input }) => input.kind === 'counters-read');
  expect(counted.map(({ at }) => at)).toEqual([3200, 3400, 3600, 3800, 4000]);
});

test('the simulator driver reports a neighbor when its MAC is learned or changes, but not when its entry only changes state', () => {
  const told = (): string[] =>
    since(3100).flatMap(({ input }) =>
      input.kind === 'host-observed'
        ? input.nics.flatMap((nic) => nic.neighbours.map(({ mac, state }) => `${mac} ${state}`))
        : [],
    );
  sim.clock.runUntil(3100);
  host.neighbours.set('eth0', '10.77.0.9', '02:00:00:00:00:09', NUD.reachable);
  sim.clock.runUntil(60_000);
  expect(host.neighbours.of('eth0', '10.77.0.9')?.state).toBe(NUD.stale);
  expect(told()).toEqual([`02:00:00:00:00:09 ${NUD.stale}`]);
  host.neighbours.set('eth0', '10.77.0.9', '02:00:00:00:00:0a', NUD.stale);
  sim.clock.runUntil(61_000);
  expect(told().slice(1)).toEqual([`02:00:00:00:00:0a ${NUD.stale}`]);
});

describe('a cut cable in the simulator', () => {
  test('a cut cable is detected at the next `carrierPoll` tick, and appears in a host observation within milliseconds', () => {
    sim.clock.runUntil(3107);
    eth0.cable!.cut = true;
    sim.clock.runUntil(3150);
    const after = since(3107);
    const changed = after.find(({ input }) => input.kind === 'carrier-changed');
    expect(changed).toEqual({ at: 3120, input: { kind: 'carrier-changed', nic: 'eth0', state: 'down' } });
    const observed = after.find(({ input }) => input.kind === 'host-observed');
    expect(observed!.at).toBeLessThan(3110);
    expect(observed!.input).toMatchObject({ nics: [{ nic: 'eth0', carrier: false }] });
  });

  test('on a simulated physical NIC, a second link event within a second is delayed, but carrier polling detects each change promptly', () => {
    setUpHost(true);
    sim.clock.runUntil(5007);
    eth0.cable!.cut = true;
    sim.clock.runUntil(5100);
    eth0.cable!.cut = false;
    sim.clock.runUntil(5207);
    eth0.cable!.cut = true;
    sim.clock.runUntil(7000);
    const carriers = since(5000).flatMap(({ at, input }) =>
      input.kind === 'carrier-changed' ? [[at, input.state]] : [],
    );
    expect(carriers).toEqual([
      [5020, 'down'],
      [5120, 'up'],
      [5220, 'down'],
    ]);
    const observed = since(5000).flatMap(({ at, input }) =>
      input.kind === 'host-observed' ? [[Math.round(at), input.nics[0]!.carrier]] : [],
    );
    expect(observed[0]).toEqual([expect.closeTo(5008, -1), false]);
    expect(observed.filter(([, carrier]) => carrier)).toEqual([]);
  });
});

test('the simulator driver reports a deleted NIC as missing, and as up once it is recreated', () => {
  host.unplug('eth1');
  sim.clock.runUntil(3050);
  expect(since(3000).map(({ input }) => input)).toEqual(
    expect.arrayContaining([
      { kind: 'carrier-changed', nic: 'eth1', state: 'missing' },
      { kind: 'host-observed', nics: [], missing: ['eth1'] },
    ]),
  );
  host.plug('eth1', '02:00:00:00:00:02', bridge.port(), false);
  sim.clock.runUntil(3100);
  expect(kinds().at(-1)).toBe('eth1 up');
});

describe('the simulated netlink worker', () => {
  const steps: KernelNetworkChange[] = [
    { do: 'add-address', nic: 'eth1', address: ADDRESS },
    { do: 'join-group', nic: 'eth1', group: '239.1.1.1' },
    { do: 'set-sysctl', nic: 'eth1', name: 'ipv4/conf/eth1/arp_ignore', value: '1' },
  ];

  test('the simulated netlink worker performs the steps in order, reports completion, and then reports the changed NICs', () => {
    driver.perform([{ kind: 'change-host', id: 7, steps, record: { ledger: { mine: 1 } } }]);
    sim.clock.runUntil(3005);
    const after = since(3000).map(({ input }) => input);
    const at = after.findIndex((input) => input.kind === 'host-changed');
    expect(after[at]).toEqual({ kind: 'host-changed', id: 7, undone: false });
    expect(after[at + 1]).toMatchObject({
      kind: 'host-observed',
      nics: [
        {
          nic: 'eth1',
          addresses: [{ local: 'fe80::ff:fe00:2' }, { local: '10.77.0.1' }],
          groups: ['239.1.1.1'],
          settings: { 'ipv4/conf/{nic}/arp_ignore': '1' },
        },
      ],
    });
    expect(runDirectory).toEqual({ ledger: '{"mine":1}' });
  });

  test('the simulated netlink worker treats a step that is already applied as successful', () => {
    driver.perform([{ kind: 'change-host', id: 1, steps: [...steps, ...steps] }]);
    driver.perform([{ kind: 'change-host', id: 2, steps: [{ do: 'delete-address', nic: 'eth0', address: ADDRESS }] }]);
    sim.clock.runUntil(3010);
    expect(seen.filter(({ input }) => input.kind === 'host-changed' && input.failed)).toEqual([]);
  });

  test('when a step fails, the simulated netlink worker undoes the earlier steps in reverse order', () => {
    const gateway: KernelNetworkChange = {
      do: 'replace-route',
      route: {
        family: 4,
        destination: '10.9.0.0/16',
        table: 254,
        protocol: 3,
        scope: 0,
        type: 1,
        tos: 0,
        nic: 'eth1',
        gateway: '10.99.0.1',
        flags: 0,
      },
    };
    const undo: KernelNetworkChange[] = [
      { do: 'delete-address', nic: 'eth1', address: ADDRESS },
      { do: 'leave-group', nic: 'eth1', group: '239.1.1.1' },
      { do: 'delete-route', route: gateway.route },
    ];
    driver.perform([{ kind: 'change-host', id: 3, steps: [steps[0]!, steps[1]!, gateway], undo }]);
    sim.clock.runUntil(3010);
    const changed = seen.find(({ input }) => input.kind === 'host-changed')!.input;
    expect(changed).toEqual({
      kind: 'host-changed',
      id: 3,
      failed: { step: 2, code: 'ENETUNREACH', text: 'Nexthop has invalid gateway' },
      undone: true,
    });
    expect(host.owns('10.77.0.1')).toBe(false);
  });

  test('a daemon killed before its second host change leaves the first change and its record in place, and reports no completion', () => {
    killedAt = 2;
    driver.perform([{ kind: 'change-host', id: 3, steps, record: { switch: { to: 'eth1' } } }]);
    sim.clock.runUntil(3500);
    expect(host.owns('10.77.0.1')).toBe(true);
    expect(host.sysctl('ipv4/conf', 'eth1', 'arp_ignore')).toBe('0');
    expect(kinds()).not.toContain('host-changed');
    open();
    expect(seen[0]!.input).toMatchObject({ kind: 'started', run: { switch: { to: 'eth1' }, ledger: null } });
  });

  test('multicast group memberships end when the simulated daemon exits', () => {
    driver.perform([{ kind: 'change-host', id: 1, steps }]);
    sim.clock.runUntil(3010);
    expect(host.nics.get('eth1')!.joined('239.1.1.1')).toBe(true);
    driver.end();
    expect(host.nics.get('eth1')!.joined('239.1.1.1')).toBe(false);
  });
});

describe('timers and freezes in the simulator driver', () => {
  test('the simulator driver wakes the daemon once, at or shortly after the deadline and never before it', () => {
    driver.wakeAt(3050 + OFFSET_MS);
    driver.wakeAt(3050 + OFFSET_MS);
    sim.clock.runUntil(3150);
    const woke = seen.filter(({ input }) => input.kind === 'woke');
    expect(woke).toHaveLength(1);
    expect(woke[0]!.at).toBeGreaterThanOrEqual(3050);
    expect(woke[0]!.at).toBeLessThan(3051);
  });

  test('a new wake-up deadline replaces the previous one', () => {
    driver.wakeAt(3050 + OFFSET_MS);
    driver.wakeAt(3100 + OFFSET_MS);
    driver.wakeAt(Infinity);
    sim.clock.runUntil(3150);
    expect(kinds()).not.toContain('woke');
  });

  test('after a freeze, the driver delivers the stall first, then timer inputs, then queued socket data, then the wake-up', () => {
    driver.wakeAt(3050 + OFFSET_MS);
    sim.clock.runUntil(3010);
    driver.freeze();
    host.nics.get('eth1')!.transmitBytes(gratuitousArpRequest('02:00:00:00:00:02', '10.77.0.9'));
    sim.clock.runUntil(3300);
    eth0.cable!.cut = true;
    sim.clock.runUntil(4010);
    expect(since(3010)).toEqual([]);
    driver.thaw();
    expect(kinds().slice(-6)).toEqual([
      'stalled',
      'eth0 down',
      'counters-read',
      'frame-received',
      'host-observed',
      'woke',
    ]);
    expect(since(3010)[0]!.input).toEqual({ kind: 'stalled', forMs: 1000 });
  });

  test('a driver frozen during a carrier poll does not deliver stale carrier states after it resumes (seed 204434)', () => {
    eth0.cable!.cut = true;
    const cable = host.nics.get('eth1')!.cable!;
    cable.cut = true;
    driver.end();
    open((input) => {
      if (input.kind === 'carrier-changed' && seen.length < 4) driver.freeze();
    });
    sim.clock.runUntil(3010);
    cable.cut = false;
    sim.clock.runUntil(3200);
    driver.thaw();
    sim.clock.runUntil(3300);
    expect(kinds().filter((kind) => kind.startsWith('eth1'))).toEqual(['eth1 up']);
  });

  test('the simulated netlink worker makes no changes while the daemon is frozen', () => {
    driver.freeze();
    driver.perform([{ kind: 'change-host', id: 1, steps: [{ do: 'add-address', nic: 'eth1', address: ADDRESS }] }]);
    sim.clock.runUntil(3500);
    expect(host.owns('10.77.0.1')).toBe(false);
    driver.thaw();
    sim.clock.runUntil(3510);
    expect(host.owns('10.77.0.1')).toBe(true);
  });
});

test('a ping to an on-link target is answered only if the sending NIC has an address', () => {
  const target = new Host(sim, 'target');
  const nic = target.plug('eth0', '02:00:00:00:00:fe', bridge.port(), false);
  addAddress(target, nic, { ...ADDRESS, local: '10.77.0.254' });
  driver.perform([{ kind: 'send-echo', nic: 'eth0', target: '10.77.0.254' }]);
  sim.clock.runUntil(3050);
  expect(kinds()).not.toContain('echo-answered');
  addAddress(host, eth0, ADDRESS);
  driver.perform([{ kind: 'send-echo', nic: 'eth0', target: '10.77.0.254' }]);
  sim.clock.runUntil(3100);
  expect(seen.find(({ input }) => input.kind === 'echo-answered')!.input).toEqual({
    kind: 'echo-answered',
    nic: 'eth0',
    target: '10.77.0.254',
  });
});
