/** Tests which flows a drain keeps on the real kernel, and what bounds it. The test takes the state machine's part. */

import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { asRoot } from './inside.js';
import { CLIENT_IPS, RelayNetwork, VIPS, type Host } from './relay-network.js';

let network: RelayNetwork;
let a: Host;
let b: Host;
let client: Host;

const to = (port: number, localPort?: number) => VIPS.map((host) => ({ host, port, localPort }));
const ask = (host: Host, on: object[]) => host.call<string[]>('ask', on, 5000);

/** Moves the virtual IPs from `a` to `b` with a drain, and returns the count before the switch. */
async function beginDrain() {
  await b.write([], [b.relay('armed', true)]);
  await a.write(VIPS, [a.relay('tracking', true)]);
  const counted = await a.count('keep');
  await a.write([], [a.relay('forwarding', true)]);
  await sleep(20);
  await b.write(VIPS, [b.relay('returning', true)]);
  client.sendTo(b);
  return counted;
}

const SEND_STRAYS = `
from socket import *
import sys
ack = bytes.fromhex('115c1b59000000010000000150100064' '00000000')
socket(AF_INET, SOCK_RAW, IPPROTO_TCP).sendto(ack, (sys.argv[1], 0))
socket(AF_INET6, SOCK_RAW, IPPROTO_TCP).sendto(ack, (sys.argv[2], 0))
advertiser = socket(AF_INET6, SOCK_RAW, IPPROTO_ICMPV6)
advertiser.setsockopt(IPPROTO_IPV6, IPV6_UNICAST_HOPS, 255)
advertiser.sendto(bytes.fromhex('8800000000000000') + inet_pton(AF_INET6, 'fd77:9::99'), (sys.argv[2], 0))`;

describe.skipIf(!asRoot)('drains on the running kernel (needs root)', { timeout: 180_000 }, () => {
  beforeEach(async () => {
    ({ a, b, client } = network = new RelayNetwork());
    await network.start();
  });
  afterEach(() => network.end());

  it('M6: a packet passes between the nodes at most twice, although both rewrite their source MAC address', async () => {
    for (const [i, node] of [a, b].entries()) {
      node.nft(`table netdev bond { chain out { type filter hook egress device eth0 priority 0
        ip daddr ${VIPS[0]} counter ether saddr set 02:00:00:00:aa:0${i}
        ip6 daddr ${VIPS[1]} counter ether saddr set 02:00:00:00:aa:0${i}; }; }`);
    }
    const passes = (node: Host) =>
      [...node.nft('list table netdev bond').matchAll(/packets (\d+)/g)].map(([, count]) => Number(count));
    expect(await ask(client, to(7001, 20_000))).toEqual(['a', 'a']);
    await beginDrain();
    client.ns.run('python3', '-c', SEND_STRAYS, ...VIPS);
    await expect.poll(() => passes(a)).toEqual([1, 2]);
    await sleep(100);
    expect(passes(a)).toEqual([1, 2]);
    expect(await ask(client, [...to(7001, 20_000), ...to(7001, 20_001)])).toEqual(['a', 'a', 'b', 'b']);
  });

  it('M5: a UDP flow stays until the drain ends or it sends fragments, and loses no datagram', async () => {
    await client.call('startStreams', VIPS);
    expect(await beginDrain()).toMatchObject({ count: 2, waits: true });
    await sleep(50);
    expect(await a.count('keep')).toMatchObject({ count: 2, seen: 2 });
    const [handedOver] = [await a.count('reset'), await sleep(50)];
    expect([handedOver.count, await client.call('endStreams')]).toEqual([
      2,
      [
        ['a', 'b'],
        ['a', 'b'],
      ],
    ]);

    await b.write([]);
    await a.write(VIPS);
    client.sendTo(a);
    await client.call('startStreams', VIPS);
    await beginDrain();
    await client.call('padDatagrams', 2000);
    await sleep(50);
    await client.call('padDatagrams', 0);
    await sleep(50);
    expect(await client.call('endStreams')).toEqual([
      ['a', 'b'],
      ['a', 'b'],
    ]);
  });

  it('M6: a new UDP flow is served while the destination node has yet to learn that the drain has ended', async () => {
    await beginDrain();
    await a.write([], [a.relay('forwarding', false)]);
    await client.call('startStreams', VIPS);
    await sleep(50);
    expect(await client.call('endStreams')).toEqual([['b'], ['b']]);
  });

  it('M5: redirected connections and those that the source node opens are kept, and each is counted once', async () => {
    a.nft(`table inet nat { chain pre { type nat hook prerouting priority -100
      tcp dport 80 redirect to :7002
      ip daddr ${VIPS[0]} tcp dport 81 dnat ip to ${VIPS[0]}:7001
      ip6 daddr ${VIPS[1]} tcp dport 81 dnat ip6 to [${VIPS[1]}]:7001; }; }`);
    await client.call('serve', 'client', CLIENT_IPS);
    const redirected = [...to(80), ...to(81)];
    expect(await ask(client, redirected)).toEqual(['a', 'a', 'a', 'a']);
    expect(await beginDrain()).toMatchObject({ count: 4 });
    const outgoing = CLIENT_IPS.map((host, i) => ({ host, port: 7001, localAddress: VIPS[i] }));
    expect(await ask(a, outgoing)).toEqual(['client', 'client']);
    expect(await ask(client, redirected)).toEqual(['a', 'a', 'a', 'a']);
    const counted = await a.count('keep');
    expect([counted.count, counted.harm]).toEqual([6, undefined]);
    await client.call('abort', redirected);
    expect(await a.count('keep')).toMatchObject({ count: 2, seen: 6 });
  });

  it('M5: the source node serves its own clients, and reports harm only when the service refuses them', async () => {
    await ask(client, to(7001));
    await beginDrain();
    expect(await ask(a, [...to(7001), ...to(9)])).toEqual(['a', 'a', 'ECONNREFUSED', 'ECONNREFUSED']);
    const counted = await a.count('keep');
    expect([counted.count, counted.harm]).toEqual([4, undefined]);
    await a.call('stopListening');
    await ask(a, to(7001, 20_000));
    expect((await a.count('keep')).harm).toContain('the service refuses the clients on this node');

    await a.write([], [a.relay('forwarding', true)], 100);
    await sleep(100);
    expect(await a.call('ask', to(7001), 100)).toEqual(['silent', 'silent']);
  });
});
