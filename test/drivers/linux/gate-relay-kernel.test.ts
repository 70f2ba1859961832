/** Tests the gate's rules for relayed moves and drains on the real kernel. The test takes the state machine's part. */

import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { RELAY_LINGER_MS } from '../../../src/core/io/relay.js';
import { asRoot } from './inside.js';
import { CLIENT_IPS, MAC, RelayNetwork, VIPS, type Host } from './relay-network.js';

interface Target {
  host: string;
  port: number;
  localPort: number;
}

let network: RelayNetwork;
let a: Host;
let b: Host;
let client: Host;

/** Returns four connections: for each address, one to a listener on that address and one to a dual-stack listener. */
const targets = (firstPort: number): Target[] =>
  VIPS.flatMap((host) => [7001, 7002].map((port) => ({ host, port }))).map((to, i) => ({
    ...to,
    localPort: firstPort + i,
  }));
const distinct = (answers: string[]): string => [...new Set(answers)].join(' ');
/** Returns who answers on these connections. */
const ask = async (on: Target[], withinMs = 5000): Promise<string> => distinct(await client.call('ask', on, withinMs));

/** Returns who answers datagrams for each address while `during` runs, as `endStreams` describes it. */
async function streams(during: () => Promise<unknown> = () => sleep(0)): Promise<string[][]> {
  await client.call('startStreams', VIPS);
  await sleep(40);
  await during();
  await sleep(40);
  return client.call('endStreams');
}
const both = (...names: string[]): string[][] => [names, names];

/** Returns the MAC address to which the client resolves each virtual IP. */
async function resolved(): Promise<(string | undefined)[]> {
  for (const address of VIPS) client.ns.ip(`neigh del ${address} dev eth0`);
  await streams();
  return VIPS.map((address) => /lladdr (\S+)/.exec(client.ns.ip(`neigh show ${address}`))?.[1]);
}

const hasRelayTable = (node: Host): boolean => node.nft('list tables').includes('netdev');
const keptPorts = (): number[] =>
  [...a.nft('list table netdev baton').matchAll(/set kept\d[^}]*/g)]
    .flatMap(([set]) => [...set.matchAll(/(\d+) \. 700\d/g)].map(([, port]) => Number(port)))
    .sort();

/** Node.js has no raw sockets. The kernel computes the checksum only for ICMPv6. */
const SEND_TOO_BIG = `
from socket import *
import sys
socket(AF_INET, SOCK_RAW, IPPROTO_ICMP).sendto(bytes.fromhex('0304f7fb00000500') + bytes(28), (sys.argv[1], 0))
socket(AF_INET6, SOCK_RAW, IPPROTO_ICMPV6).sendto(bytes.fromhex('0200000000000500') + bytes(48), (sys.argv[2], 0))`;

function tooBigReceived(node: Host): number[] {
  const counters = node.ns.run('nstat', '-asz');
  return ['IcmpMsgInType3', 'Icmp6InPktTooBigs'].map((name) =>
    Number(new RegExp(`${name} +(\\d+)`).exec(counters)?.[1]),
  );
}

async function flipWithDrain(): Promise<void> {
  await b.write([], [b.relay('armed', true)]);
  await a.write([], [a.relay('forwarding', true)]);
  await sleep(2 * RELAY_LINGER_MS);
}

describe.skipIf(!asRoot)('relayed moves on the running kernel (needs root)', { timeout: 180_000 }, () => {
  beforeEach(() => {
    ({ a, b, client } = network = new RelayNetwork());
  });
  afterEach(() => network.end());

  it('M2: a flip loses and duplicates no datagram, and only a node that holds an address answers neighbor requests', async () => {
    await network.start();
    await b.write([], [b.relay('armed', false)]);
    expect(await resolved()).toEqual([MAC.a, MAC.a]);
    client.sendTo(b);
    expect(await streams()).toEqual(both(''));
    client.sendTo(a);
    expect(await streams(() => a.write([], [a.relay('forwarding', false)]))).toEqual(both('a', 'b'));
    expect(await resolved()).toEqual([undefined, undefined]);

    // A write that changes other relays leaves the addresses open.
    await b.write([], [b.relay('armed', false), b.relay('armed', false, { id: 'db 1', addresses: ['10.77.9.201'] })]);
    client.sendTo(b);
    expect(await streams(() => b.write(VIPS))).toEqual(both('b'));
    expect(await resolved()).toEqual([MAC.b, MAC.b]);
    await a.write([]);
    expect([a, b].map(hasRelayTable)).toEqual([false, false]);

    // The elements that the first move left in `opened` do not open the addresses for a later move.
    await b.write([], [b.relay('armed', false, { id: 'web 4' })]);
    expect(await streams()).toEqual(both(''));
  });

  it('M4: the source node stops sending after the linger time, later writes do not extend that time, and all relaying ends with the lease', async () => {
    await network.start();
    const relayed = [a.relay('forwarding', false)];
    const received = (): Promise<number[]> => client.call('countReceived');
    await a.call('pour', VIPS, CLIENT_IPS);
    await expect.poll(async () => Math.min(...(await received()))).toBeGreaterThan(0);
    await a.write([], relayed);
    await sleep(2 * RELAY_LINGER_MS);
    await received();
    await a.write([], [a.relay('forwarding', false, { id: 'web 3' })]);
    await sleep(RELAY_LINGER_MS);
    expect(await received()).toEqual([0, 0]);

    await b.write([], [b.relay('armed', false)], 200);
    await sleep(200);
    expect(await streams()).toEqual(both(''));
    await b.write([], [b.relay('armed', false)]);
    expect(await streams()).toEqual(both('b'));
    await a.write([], relayed, 200);
    await sleep(200);
    expect(await streams()).toEqual(both(''));
    await a.write([], relayed);
    expect(await streams()).toEqual(both('b'));
    await a.write([], [], null);
    expect(hasRelayTable(a)).toBe(false);
  });

  it('M5: a drain keeps old connections on the source node, gives new ones to the destination node, and ends with resets', async () => {
    await network.start();
    const [idle, reused, late, relayed, direct] = [20_000, 20_010, 20_020, 20_030, 20_040].map(targets) as [
      Target[],
      Target[],
      Target[],
      Target[],
      Target[],
    ];
    expect(await ask([...idle, ...reused])).toBe('a');
    expect(await a.drain('keep')).toBe('the gate has no rules for this drain');
    await a.write(VIPS, [a.relay('tracking', true)]);
    expect(await a.drain('keep')).toBe(8);
    expect(await ask(late)).toBe('a');
    await flipWithDrain();
    expect([await ask([...idle, ...late]), await ask(relayed)]).toEqual(['a', 'b']);
    await client.call('abort', reused);
    expect(await ask(reused)).toBe('b');

    await b.write(VIPS, [b.relay('returning', true)]);
    expect(await resolved()).toEqual([MAC.b, MAC.b]);
    expect([await a.drain('keep'), await a.drain('keep')]).toEqual([8, 8]);
    expect(keptPorts()).toEqual([...idle, ...late].map(({ localPort }) => localPort));
    client.sendTo(b);
    // The source node can still find a client that it has forgotten, although the client answers the destination node.
    a.ns.ip('neigh flush dev eth0');
    expect([await ask([...idle, ...late]), await ask([...reused, ...relayed, ...direct])]).toEqual(['a', 'b']);

    await a.write([], [a.relay('forwarding', true)], 200);
    await sleep(200);
    expect(await ask(late, 100)).toBe('silent');
    await a.write([], [a.relay('forwarding', true)]);
    expect(await a.drain('reset')).toBe(8);
    expect(distinct(await client.call('listen', idle, 5000))).toBe('ECONNRESET');
    expect(await a.drain('keep')).toBe(0);
    await a.write([], [a.relay('forwarding', false)]);
    await b.write(VIPS);
    expect(await ask([...reused, ...relayed, ...direct])).toBe('b');
  });

  it('M6: a drain works while the sets of connections are full, and both nodes receive the errors of path MTU discovery', async () => {
    await network.start({ cachedFlowsMax: 1 });
    const old = targets(20_000);
    expect(await ask(old)).toBe('a');
    await a.write(VIPS, [a.relay('tracking', true)]);
    expect(await a.drain('keep')).toBe(4);
    await flipWithDrain();
    expect(await ask(targets(20_010))).toBe('b');
    await b.write(VIPS, [b.relay('returning', true)]);
    client.sendTo(b);
    expect([await ask(old), await ask([...targets(20_010), ...targets(20_020)])]).toEqual(['a', 'b']);

    for (const node of [a, b]) {
      client.sendTo(node);
      client.ns.run('python3', '-c', SEND_TOO_BIG, ...VIPS);
    }
    await expect
      .poll(() => [a, b].map(tooBigReceived))
      .toEqual([
        [2, 2],
        [2, 2],
      ]);
  });

  it('a second drain of an address does not see the connections that an earlier drain recorded', async () => {
    await network.start();
    // The drain of another package keeps the table and its sets in existence.
    const other = a.relay('forwarding', true, { id: 'db 1', addresses: ['10.77.9.201', 'fd77:9::201'] });
    const same = targets(20_000);
    await b.write([], [b.relay('armed', true)]);
    await a.write([], [other, a.relay('forwarding', true)]);
    expect(await ask(same)).toBe('b');
    await client.call('abort', same);
    await a.write(VIPS, [other]);
    expect(await ask(same)).toBe('a');
    await a.write(VIPS, [other, a.relay('tracking', true)]);
    expect(await a.drain('keep')).toBe(4);
    await a.write([], [other, a.relay('forwarding', true)]);
    expect(await ask(same)).toBe('a');
  });

  it('a relay that the kernel rejects leaves the gate open, and a restarted daemon removes the relays of the previous one', async () => {
    await network.start();
    const refused = async (): Promise<void> => {
      for (const wrong of [{ nic: 'a-name-that-is-too-long' }, { peerMac: '02:00' }]) {
        expect(await a.tryWrite([], [a.relay('forwarding', false, wrong)])).toMatchObject({ ok: false, why: 'failed' });
      }
      await a.write(VIPS);
    };
    expect(await streams(refused)).toEqual(both('a'));

    await a.write(VIPS, [a.relay('tracking', true)]);
    await flipWithDrain();
    await a.startGate();
    expect(await streams()).toEqual(both('b'));
    await a.write([]);
    expect(hasRelayTable(a)).toBe(false);
    expect(a.nft('list set inet baton draining4')).not.toContain('elements');
  });

  it('a ruleset that was saved during a drain loads on a host that has booted', async () => {
    await network.start();
    await a.write(VIPS, [a.relay('tracking', true)]);
    await a.drain('keep');
    await flipWithDrain();
    await b.write(VIPS, [b.relay('returning', true)]);
    for (const node of [a, b]) {
      const saved = node.nft('list ruleset');
      expect(saved).toContain('table netdev baton');
      client.nft(`flush ruleset\n${saved}`);
      expect(client.nft('list tables')).toContain('table netdev baton');
    }
  });

  it('500 moves share their rules, a saved ruleset loads again, and a change to a relay is detected', async () => {
    const many = Array.from({ length: 500 }, (_, i) => `10.78.${i >> 8}.${i & 255}`);
    await network.start({ addresses: [...VIPS, ...many] });
    const moves = (node: Host, step: 'armed' | 'forwarding') => [
      ...many.map((address, i) => node.relay(step, i % 2 === 0, { id: address, addresses: [address] })),
      node.relay(step, true),
    ];
    expect(await ask(targets(20_000))).toBe('a');
    await a.write([...VIPS, ...many], [a.relay('tracking', true)]);
    await a.drain('keep');
    await b.write([], moves(b, 'armed'));
    await a.write([], moves(a, 'forwarding'));
    expect(await streams()).toEqual(both('b'));
    expect([await ask(targets(20_000)), await ask(targets(20_010))]).toEqual(['a', 'b']);
    expect(a.nft('list table netdev baton').match(/chain /g)).toHaveLength(7);
    for (const node of [a, b]) client.nft(`flush ruleset\n${node.nft('list ruleset')}`);

    a.nft('flush table netdev baton');
    expect((await a.next('gate-lost')).text).toBe('the nftables rules of a relayed move were changed');
    await a.write(VIPS);
    expect(hasRelayTable(a)).toBe(false);
  });

  it('M5, M6: a drain survives firewall reloads, and no connection is reset meanwhile', async () => {
    await network.start();
    const [old, fresh] = [targets(20_000), targets(20_010)];
    const writes = [
      () => a.write([], [a.relay('forwarding', true)]),
      () => b.write(VIPS, [b.relay('returning', true)]),
    ];
    const answers = async (): Promise<string[]> => [await ask(old, 30_000), await ask(fresh, 30_000)];
    expect(await ask(old)).toBe('a');
    await a.write(VIPS, [a.relay('tracking', true)]);
    await a.drain('keep');
    await flipWithDrain();
    await writes[1]!();
    expect(await answers()).toEqual(['a', 'b']);

    for (const [i, node] of [a, b].entries()) {
      for (const script of ['flush ruleset', `flush ruleset\n${node.nft('list ruleset')}`]) {
        client.sendTo(node);
        // The gate's process is suspended, so that the requests for the other node arrive before the rules are back.
        node.signalGate('SIGSTOP');
        node.nft(script);
        expect(await ask(node === a ? fresh : old, 100)).toBe('silent');
        const delayed = client.call<string[]>('listen', node === a ? fresh : old, 30_000);
        // Once, a write is already waiting, and is the first to notice the loss.
        const waiting = node === a && script === 'flush ruleset' ? writes[i]!() : undefined;
        node.signalGate('SIGCONT');
        if (waiting === undefined) expect(await node.next('gate-lost')).toMatchObject({ relaysRestored: true });
        await (waiting ?? writes[i]!());
        expect(distinct(await delayed)).toBe(node === a ? 'b' : 'a');
        expect(await answers()).toEqual(['a', 'b']);
      }
    }

    // A connection that neither node knows is still reset, and the guard ends with the drain.
    a.nft('add table inet mute; add chain inet mute out { type filter hook output priority 0; policy drop; }');
    expect(await a.drain('reset')).toBe(4);
    a.nft('delete table inet mute');
    for (let count = 0; count < 2; count++) await a.drain('keep');
    expect(await ask(old, 30_000)).toBe('ECONNRESET');
    // The guard changes after a write has been reported, and before the next one.
    for (let count = 0; count < 2; count++) await b.write(VIPS);
    expect(b.nft('list tables')).not.toContain('drain');
  });

  it(
    'a ruleset that an old nft has saved during a drain loads again, and opens nothing',
    { tags: 'release' },
    async () => {
      const { fetchOldNft } = await import('../../vm/kernel.js');
      const oldNft = fetchOldNft();
      await network.start({ probePorts: [62_000] });
      expect(await ask(targets(20_000))).toBe('a');
      await a.write(VIPS, [a.relay('tracking', true)]);
      await a.drain('keep');
      await flipWithDrain();
      await b.write(VIPS, [b.relay('returning', true)]);
      expect([await ask(targets(20_000)), await ask(targets(20_010))]).toEqual(['a', 'b']);
      for (const node of [a, b]) {
        node.signalGate('SIGSTOP');
        const saved = node.ns.run('env', ...oldNft, 'list', 'ruleset');
        // Unlike 1.0.2, this version does not know the owner flag and the egress hook.
        node.nft(`flush ruleset\n${saved.replace(/^\tflags.*/gm, '').replaceAll('hook unknown', 'hook egress')}`);
        expect(node.nft('list set netdev baton lease_timer')).toContain('expires');
      }
      for (const node of [a, b]) {
        client.sendTo(node);
        expect(await streams()).toEqual(both(''));
      }
      expect(await resolved()).toEqual([undefined, undefined]);
    },
  );
});
