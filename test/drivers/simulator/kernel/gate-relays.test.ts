/** Tests that the simulated gate implements the steps of a relayed move as src/core/io/relay.ts specifies them. */

import { beforeEach, describe, expect, test } from 'vitest';
import { ClientLoad } from '../../../../drivers/simulator/clients/client-load.js';
import { SimulatedGateWorker } from '../../../../drivers/simulator/daemon/gate-worker.js';
import { Host } from '../../../../drivers/simulator/host/host.js';
import { addAddress } from '../../../../drivers/simulator/kernel/addresses.js';
import { NUD } from '../../../../drivers/simulator/kernel/neighbours.js';
import { Bridge } from '../../../../drivers/simulator/network/bridge.js';
import { SimulationEnvironment } from '../../../../drivers/simulator/wire.js';
import type { Ms } from '../../../../src/base/time.js';
import type { GateOutcome } from '../../../../src/core/input.js';
import type { DrainAction, GateRelay } from '../../../../src/core/io/relay.js';

const VIP = '10.77.0.100';
const LEASE_MS: Ms = 2000;

let sim: SimulationEnvironment;
let source: Host;
let destination: Host;
let client: Host;
let load: ClientLoad;
let workers: Map<Host, SimulatedGateWorker>;
let outcomes: GateOutcome[];
/** The nodes that have accepted a packet since `run` was last called. */
let accepting: Set<string>;

const macOf = (host: Host): string => `02:00:00:00:00:0${[source, destination].indexOf(host) + 1}`;

function createHost(name: string, n: number, bridge: Bridge): Host {
  const host = new Host(sim, name);
  const nic = host.plug('eth0', `02:00:00:00:00:0${n}`, bridge.port(), false);
  addAddress(host, nic, { family: 4, local: `10.77.0.${n}`, prefixLength: 24, scope: 0, flags: 0 });
  return host;
}

function createWorker(host: Host): SimulatedGateWorker {
  addAddress(host, host.nics.get('eth0')!, { family: 4, local: VIP, prefixLength: 32, scope: 0, flags: 0 });
  return new SimulatedGateWorker({
    host,
    random: sim.random.stream(host.name),
    floating: [VIP],
    tokenMs: 100,
    now: () => host.clock.now,
    written: (_id, outcome) => outcomes.push(outcome),
    lost: () => {},
    mayPause: () => {},
  });
}

function run(ms: Ms): void {
  accepting = new Set();
  sim.clock.runUntil(sim.clock.now + ms);
}

function write(host: Host, step: GateRelay['step'] | 'held', drains = false): void {
  const peerMac = macOf(host === source ? destination : source);
  const relay = { id: 'web 1.2', drains, addresses: [VIP], nic: 'eth0', mac: macOf(host), peerMac };
  workers.get(host)!.post({
    kind: 'write-gate',
    id: outcomes.length + 1,
    held: step === 'armed' || step === 'forwarding' ? [] : [VIP],
    leaseEnd: host.clock.now + LEASE_MS,
    relays: step === 'held' ? [] : [{ ...relay, step }],
  });
  run(10);
}

function countConnections(does: DrainAction['does']): number {
  let count = -1;
  workers.get(source)!.drain({ kind: 'drain-connections', relay: 'web 1.2', addresses: [VIP], does }, (input) => {
    if (input.kind === 'connections-counted') count = input.count;
  });
  run(5);
  return count;
}

const servers = (): (string | undefined)[] => [...load.sessions.values()].map(({ server }) => server?.name).sort();

beforeEach(() => {
  sim = new SimulationEnvironment(3);
  const bridge = new Bridge(sim, 'switch');
  source = createHost('alpha', 1, bridge);
  destination = createHost('beta', 2, bridge);
  client = createHost('client', 3, bridge);
  outcomes = [];
  workers = new Map([source, destination].map((host) => [host, createWorker(host)]));
  load = new ClientLoad(client, new Map([source, destination].map((host) => [host.name, host])));
  sim.onTraffic = (event) => {
    if (event.kind === 'accepted' && event.host !== 'client') accepting.add(event.host);
  };
  run(3000);
  write(source, 'held');
});

describe('a relay without a drain', () => {
  beforeEach(() => {
    load.request(VIP);
    run(100);
  });

  test('the first forwarded frame opens the armed node, and no request is lost', () => {
    write(destination, 'armed');
    run(100);
    expect([...accepting]).toEqual(['alpha']);
    expect(destination.gate.acceptsNewTraffic(VIP)).toBe(false);
    write(source, 'forwarding');
    run(200);
    expect([...accepting]).toEqual(['beta']);
    expect(load.lostAt).toEqual([]);
  });

  test('neither node answers ARP until the destination node holds the address', () => {
    write(destination, 'armed');
    write(source, 'forwarding');
    client.neighbours.flush('eth0', false);
    run(500);
    expect(client.neighbours.of('eth0', VIP)?.state).toBe(NUD.incomplete);
    write(destination, 'held');
    run(600);
    expect(client.neighbours.of('eth0', VIP)?.mac).toBe(macOf(destination));
  });

  test('the source node may send for the linger time, which a renewal does not extend', () => {
    const trace = { answered: () => {}, chance: null, counted: [] };
    const maySend = (): boolean =>
      source.gate.passesOutput('eth0', {
        family: 4,
        source: VIP,
        destination: '10.77.0.3',
        what: 'echo-answer',
        trace,
      });
    write(source, 'forwarding');
    run(25);
    write(source, 'forwarding');
    expect(maySend()).toBe(true);
    run(20);
    expect(maySend()).toBe(false);
  });

  test.each(['source', 'destination'])('the relay ends with the lease of the %s node', (which) => {
    write(destination, 'armed');
    write(source, 'forwarding');
    run(LEASE_MS / 2);
    if (which === 'source') write(destination, 'armed');
    else write(source, 'forwarding');
    run(LEASE_MS / 2);
    run(100);
    expect([...accepting]).toEqual([]);
  });

  test('a write is refused if the interface is gone or the kernel lacks the feature', () => {
    source.unplug('eth0');
    write(source, 'forwarding');
    destination.gate.canRelay = false;
    write(destination, 'armed');
    expect(outcomes.slice(-2)).toMatchObject([{ text: 'No such device' }, { text: 'Operation not supported' }]);
    expect(workers.get(destination)!.probeRelays()).toMatchObject({ error: 'Operation not supported' });
  });
});

describe('a drain', () => {
  beforeEach(() => {
    load.keepOpen({ to: VIP, count: 1, every: 10 });
    load.keepOpen({ to: VIP, count: 1 });
    run(100);
    write(source, 'tracking', true);
    expect(countConnections('keep')).toBe(2);
    write(destination, 'armed', true);
    write(source, 'forwarding', true);
    write(destination, 'returning', true);
    client.neighbours.set('eth0', VIP, macOf(destination), NUD.reachable);
  });

  test('established connections stay on the source node, and new ones go to the destination node', () => {
    load.keepOpen({ to: VIP, count: 1, every: 10 });
    run(500);
    expect(servers()).toEqual(['alpha', 'alpha', 'beta']);
    expect([...accepting].sort()).toEqual(['alpha', 'beta']);
    expect(load.resets).toEqual([]);
  });

  test('a reset reaches silent clients too, and they reconnect to the destination node', () => {
    expect(countConnections('reset')).toBe(2);
    run(100);
    expect(load.resets).toHaveLength(2);
    expect(servers()).toEqual(['beta', 'beta']);
    expect(countConnections('keep')).toBe(0);
  });

  test('a destination node that stops returning segments resets the connections that send', () => {
    write(destination, 'held');
    run(100);
    expect(servers()).toEqual(['alpha', 'beta']);
  });
});
