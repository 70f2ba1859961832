/**
 * Tests how announcements affect a neighbor cache. The same frames are sent to the simulated kernel and, as root, to
 * the running kernel.
 */

import { execFileSync } from 'node:child_process';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { Host } from '../../../drivers/simulator/host/host.js';
import { addAddress } from '../../../drivers/simulator/kernel/addresses.js';
import { NUD } from '../../../drivers/simulator/kernel/neighbours.js';
import { Bridge } from '../../../drivers/simulator/network/bridge.js';
import { SimulationEnvironment } from '../../../drivers/simulator/wire.js';
import {
  arpProbe,
  arpReply,
  arpRequest,
  encodeArp,
  gratuitousArpReply,
  gratuitousArpRequest,
} from '../../../src/core/wire/arp.js';
import { encodeEthernet, ETHERTYPE_ARP, ETHERTYPE_IPV6 } from '../../../src/core/wire/ethernet.js';
import { BROADCAST_MAC, MAC_ZERO } from '../../../src/core/wire/mac.js';
import { encodeNdp, neighborSolicitationFrame, unsolicitedAdvertisement } from '../../../src/core/wire/ndp.js';
import { addNamespace, deleteNamespace } from '../../kit/namespace.js';
import { asRoot } from '../linux/inside.js';

const SELF = { mac: '02:00:00:00:00:fe', four: '10.77.0.254', six: 'fd77::fe' };
const ONE = '02:00:00:00:00:01';
const TWO = '02:00:00:00:00:02';
const FOUR = '10.77.0.1';
const SIX = 'fd77::1';

interface Fact {
  name: string;
  /** The neighbor entry that exists before the frame arrives. */
  knows?: { address: string; mac: string; state: 'reachable' | 'stale' | 'permanent' };
  waitsMs?: number;
  hears: Uint8Array;
  /** The expected entry for each address, as `MAC STATE` or `none`. */
  then: Record<string, string>;
}

function replyTo(tha: string): Uint8Array {
  const payload = encodeArp({ op: 'reply', sha: TWO, spa: FOUR, tha, tpa: FOUR });
  return encodeEthernet({ destination: BROADCAST_MAC, source: TWO, etherType: ETHERTYPE_ARP, payload });
}

function advertisement(override: boolean): Uint8Array {
  const payload = encodeNdp({
    type: 'neighbour-advertisement',
    source: SIX,
    destination: 'ff02::1',
    target: SIX,
    router: false,
    solicited: false,
    override,
    targetLinkLayer: TWO,
  });
  return encodeEthernet({ destination: '33:33:00:00:00:01', source: TWO, etherType: ETHERTYPE_IPV6, payload });
}

const four = (state: 'reachable' | 'stale' | 'permanent') => ({ address: FOUR, mac: ONE, state });
const six = { address: SIX, mac: ONE, state: 'reachable' } as const;

const FACTS: Fact[] = [
  {
    name: 'a gratuitous ARP request updates an entry immediately',
    knows: four('reachable'),
    hears: gratuitousArpRequest(TWO, FOUR),
    then: { [FOUR]: `${TWO} STALE` },
  },
  {
    name: 'a gratuitous ARP reply whose target is the sender MAC updates an entry immediately',
    knows: four('reachable'),
    hears: gratuitousArpReply(TWO, FOUR),
    then: { [FOUR]: `${TWO} STALE` },
  },
  {
    name: 'a gratuitous reply to MAC zero is ignored within a second of the last update',
    knows: four('reachable'),
    hears: replyTo(MAC_ZERO),
    then: { [FOUR]: `${ONE} REACHABLE` },
  },
  {
    name: 'a gratuitous reply to broadcast is ignored within a second of the last update',
    knows: four('reachable'),
    hears: replyTo(BROADCAST_MAC),
    then: { [FOUR]: `${ONE} REACHABLE` },
  },
  {
    name: 'a gratuitous reply to MAC zero is accepted more than a second after the last update',
    knows: four('reachable'),
    waitsMs: 1200,
    hears: replyTo(MAC_ZERO),
    then: { [FOUR]: `${TWO} STALE` },
  },
  {
    name: 'a gratuitous ARP for an unknown address creates no entry',
    hears: gratuitousArpRequest(TWO, FOUR),
    then: { [FOUR]: 'none' },
  },
  {
    name: 'a gratuitous ARP does not change a permanent entry',
    knows: four('permanent'),
    hears: gratuitousArpRequest(TWO, FOUR),
    then: { [FOUR]: `${ONE} PERMANENT` },
  },
  {
    name: 'an ARP request for a local address creates an entry for its sender',
    hears: arpRequest(TWO, FOUR, SELF.four),
    then: { [FOUR]: `${TWO} STALE` },
  },
  {
    name: 'an ARP request for a local address updates the MAC of its sender',
    knows: four('reachable'),
    hears: arpRequest(TWO, FOUR, SELF.four),
    then: { [FOUR]: `${TWO} STALE` },
  },
  { name: 'an ARP probe from 0.0.0.0 creates no entry', hears: arpProbe(TWO, SELF.four), then: { '0.0.0.0': 'none' } },
  {
    name: 'a unicast ARP reply makes a stale entry reachable',
    knows: four('stale'),
    hears: arpReply(ONE, FOUR, SELF.mac, SELF.four),
    then: { [FOUR]: `${ONE} REACHABLE` },
  },
  {
    name: 'a neighbor advertisement with the override flag updates the MAC of an entry',
    knows: six,
    hears: unsolicitedAdvertisement(TWO, SIX, false),
    then: { [SIX]: `${TWO} STALE` },
  },
  {
    name: 'a neighbor advertisement without the override flag only marks an entry as stale',
    knows: six,
    hears: advertisement(false),
    then: { [SIX]: `${ONE} STALE` },
  },
  {
    name: 'a neighbor advertisement for an unknown address creates no entry',
    hears: advertisement(true),
    then: { [SIX]: 'none' },
  },
  {
    name: 'a neighbor solicitation creates an entry for its sender, which enters DELAY when the reply is sent',
    hears: neighborSolicitationFrame(TWO, SIX, SELF.six),
    then: { [SIX]: `${TWO} DELAY` },
  },
];

const STATES = Object.entries(NUD).map(([name, bit]) => ({ name: name.toUpperCase(), bit }));

function onSimulator(fact: Fact): Record<string, string> {
  const sim = new SimulationEnvironment(1);
  const host = new Host(sim, 'client');
  const nic = host.plug('eth0', SELF.mac, new Bridge(sim, 'sw').port(), false);
  addAddress(host, nic, { family: 4, local: SELF.four, prefixLength: 24, scope: 0, flags: 0 });
  addAddress(host, nic, { family: 6, local: SELF.six, prefixLength: 64, scope: 0, flags: 2 });
  sim.clock.runUntil(3000);
  if (fact.knows) host.neighbours.set('eth0', fact.knows.address, fact.knows.mac, NUD[fact.knows.state]);
  sim.clock.runUntil(3001 + (fact.waitsMs ?? 0));
  const etherType = (fact.hears[12]! << 8) | fact.hears[13]!;
  host.neighbours.receive(nic, { destination: destinationOf(fact.hears), source: TWO, etherType, bytes: fact.hears });
  return Object.fromEntries(
    Object.keys(fact.then).map((address) => {
      const entry = host.neighbours.of('eth0', address);
      const state = STATES.find(({ bit }) => bit === entry?.state)?.name;
      return [address, entry === undefined ? 'none' : `${entry.mac} ${state ?? entry.state}`];
    }),
  );
}

function destinationOf(bytes: Uint8Array): string {
  return Array.from(bytes.subarray(0, 6), (octet) => octet.toString(16).padStart(2, '0')).join(':');
}

const NAMESPACE = `bt-neigh-${process.pid}`;

function ip(words: string): string {
  return execFileSync('ip', ['-n', NAMESPACE, ...words.split(' ')], { encoding: 'utf8' });
}

function setUpNamespace(): void {
  deleteNamespace(NAMESPACE);
  addNamespace(NAMESPACE);
  ip('link add eth0 type veth peer name p0');
  ip(`link set eth0 address ${SELF.mac} up`);
  ip('link set p0 up');
  ip(`address add ${SELF.four}/24 dev eth0`);
  ip(`address add ${SELF.six}/64 dev eth0 nodad`);
}

/** A Python script that sends a frame through a packet socket at the other end of the link. */
const SEND =
  'import socket,sys; s=socket.socket(socket.AF_PACKET,socket.SOCK_RAW); s.bind(("p0",0)); s.send(bytes.fromhex(sys.argv[1]))';

async function onThisKernel(fact: Fact): Promise<Record<string, string>> {
  ip('neigh flush dev eth0 nud all');
  if (fact.knows) ip(`neigh replace ${fact.knows.address} lladdr ${fact.knows.mac} dev eth0 nud ${fact.knows.state}`);
  const knownAt = performance.now();
  await sleep(fact.waitsMs ?? 0);
  const hex = Array.from(fact.hears, (octet) => octet.toString(16).padStart(2, '0')).join('');
  execFileSync('ip', ['netns', 'exec', NAMESPACE, 'python3', '-c', SEND, hex]);
  // On a busy machine, the frame may arrive after the one-second window. The case is then retried.
  if (fact.waitsMs === undefined && performance.now() - knownAt > 900) return onThisKernel(fact);
  await sleep(20);
  const shown = JSON.parse(ip('-j neigh show dev eth0 nud all')) as { dst: string; lladdr?: string; state: string[] }[];
  return Object.fromEntries(
    Object.keys(fact.then).map((address) => {
      const entry = shown.find((one) => one.dst === address && one.lladdr !== undefined);
      return [address, entry === undefined ? 'none' : `${entry.lladdr!} ${entry.state.join(' ')}`];
    }),
  );
}

function sleep(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}

/** Sends a datagram every second to a neighbor that never answers ARP, and returns the state of its entry after `forMs`. */
function stateAfterSending(confirms: boolean, forMs: number, moves = false): number | undefined {
  const sim = new SimulationEnvironment(1);
  const host = new Host(sim, 'client');
  const nic = host.plug('eth0', SELF.mac, new Bridge(sim, 'sw').port(), false);
  addAddress(host, nic, { family: 4, local: SELF.four, prefixLength: 24, scope: 0, flags: 0 });
  host.neighbours.set('eth0', FOUR, ONE, NUD.stale);
  const datagram = { family: 4, source: SELF.four, destination: FOUR, port: 1, content: '' } as const;
  for (let at = 0; at < forMs; at += 1000) {
    sim.clock.runUntil(at);
    host.sendDatagram('eth0', datagram, confirms);
  }
  if (moves) host.neighbours.set('eth0', FOUR, TWO, NUD.delay);
  sim.clock.runUntil(forMs + (moves ? 5500 : 0));
  return host.neighbours.of('eth0', FOUR)?.state;
}

describe('the neighbor cache of the simulated kernel', () => {
  test.each(FACTS)('in the simulated neighbor cache, $name', (fact) => {
    expect(onSimulator(fact)).toEqual(fact.then);
  });

  test('a neighbor whose reachability the sender confirms is not probed until its MAC changes', () => {
    expect(stateAfterSending(false, 6500)).toBe(NUD.probe);
    expect(stateAfterSending(true, 6500)).toBe(NUD.reachable);
    expect(stateAfterSending(true, 120_000)).toBe(NUD.reachable);
    expect(stateAfterSending(true, 6500, true)).toBe(NUD.probe);
  });
});

describe.skipIf(!asRoot)('the neighbor cache of the running kernel (needs root)', () => {
  beforeAll(setUpNamespace);
  afterAll(() => deleteNamespace(NAMESPACE));

  test.each(FACTS)("in the kernel's neighbor cache, $name", async (fact) => {
    expect(await onThisKernel(fact)).toEqual(fact.then);
  });
});
