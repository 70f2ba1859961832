/**
 * Tests traffic that only passes through a host whose gate is closed. Host `a` has no lease and sits between the active
 * node `b` and a guest `c`.
 *
 *   active node b ── eth0  a  inner0 ── guest c
 *
 * In CI, test/drivers/linux/gate-kernel.test.ts covers this feature.
 * @module-tag release
 */

import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { asRoot, Namespace } from './inside.js';
import type { FromWriter, ToWriter } from './inside/gate-process.js';
import { NamespaceProcess } from './process.js';

const WRITER = new URL('./inside/gate-process.ts', import.meta.url);
const DATAGRAMS = new URL('./inside/datagrams.js', import.meta.url);
const V4 = '10.77.9.200';
const V6 = 'fd77:9::200';
const BOTH = [V4, V6];
/** The addresses of `a` on the link to the guest. */
const INNER = { four: '10.79.9.1', six: 'fd79:9::1' };
const NAT_PRIORITY = { prerouting: -100, postrouting: 100 };
const hasVrf = existsSync('/proc/sys/net/vrf/strict_mode');
const hasIpvs = existsSync('/proc/net/ip_vs');
/** The number of replies that proves that a server is responding, even on a slow host. */
const SOME = 5;
const TIMEOUT_MS = 180_000;

let a: Namespace;
let b: Namespace;
let c: Namespace;
let processes: { end(): Promise<void> }[];

function join(left: Namespace, nic: string, right: Namespace): void {
  const ends = ['netns', left.name, 'type', 'veth', 'peer', 'name', 'eth0', 'netns', right.name];
  execFileSync('ip', ['link', 'add', nic, ...ends]);
  left.ip(`link set ${nic} up`);
  right.ip('link set eth0 up');
}

function addAddresses(ns: Namespace, nic: string, ...addresses: string[]): void {
  for (const address of addresses) ns.ip(`addr add ${address} dev ${nic}${address.includes(':') ? ' nodad' : ''}`);
}

function build(): void {
  [a, b, c] = ['a', 'b', 'c'].map((which) => new Namespace('passing', which)) as [Namespace, Namespace, Namespace];
  processes = [];
  join(a, 'eth0', b);
  join(a, 'inner0', c);
  addAddresses(b, 'eth0', '10.77.9.2/24', 'fd77:9::2/64', `${V4}/32`, `${V6}/128`);
}

async function destroy(): Promise<void> {
  await Promise.all(processes.map((each) => each.end()));
  for (const ns of [a, b, c]) ns.remove();
}

/** Puts the guest on a separate network and routes all its traffic through `a`. */
function route(): void {
  addAddresses(a, 'eth0', '10.77.9.1/24', 'fd77:9::1/64', 'fe80::a/64');
  addAddresses(a, 'inner0', `${INNER.four}/24`, `${INNER.six}/64`, 'fe80::a/64');
  a.run('sysctl', '-qw', 'net/ipv4/ip_forward=1', 'net/ipv6/conf/all/forwarding=1');
  addAddresses(c, 'eth0', '10.79.9.3/24', 'fd79:9::3/64');
  c.ip(`route add default via ${INNER.four}`);
  c.ip(`route add default via ${INNER.six}`);
}

const routeDirectly = (): void => {
  route();
  b.ip('route add 10.79.9.0/24 via 10.77.9.1');
  b.ip('route add fd79:9::/64 via fd77:9::1');
};

/** Moves the NICs into a VRF before they get addresses, because the move would remove IPv6 addresses. */
function inVrf(): void {
  a.ip('link add red type vrf table 9');
  a.ip('link set red up');
  for (const nic of ['eth0', 'inner0']) a.ip(`link set ${nic} master red`);
  routeDirectly();
}

function translate(family: 'ip' | 'ip6', hook: 'prerouting' | 'postrouting', rule: string): void {
  a.run('nft', `add table ${family} nat`);
  a.run('nft', `add chain ${family} nat ${hook} { type nat hook ${hook} priority ${NAT_PRIORITY[hook]}; }`);
  a.run('nft', `add rule ${family} nat ${hook} ${rule}`);
}

function masquerading(): void {
  route();
  for (const family of ['ip', 'ip6'] as const) translate(family, 'postrouting', 'oifname "eth0" masquerade');
}

/**
 * Connects the guest through a bridge. `filtered` sets whether bridged frames pass through the firewall, as Docker,
 * Kubernetes and libvirt may configure it.
 */
function bridged(filtered: 0 | 1): void {
  a.ip('link add br0 type bridge stp_state 0 forward_delay 0 mcast_snooping 0');
  for (const nic of ['eth0', 'inner0']) a.ip(`link set ${nic} master br0`);
  a.ip('link set br0 up');
  for (const name of ['iptables', 'ip6tables']) a.run('sysctl', '-qw', `net/bridge/bridge-nf-call-${name}=${filtered}`);
  addAddresses(a, 'br0', '10.77.9.1/24', 'fd77:9::1/64');
  addAddresses(c, 'eth0', '10.77.9.3/24', 'fd77:9::3/64');
}

async function start<In, Out extends { kind: string }>(ns: Namespace, program: URL, ...args: string[]) {
  const it = new NamespaceProcess<In, Out>(ns, program, ...args);
  processes.push(it);
  await it.next((said) => said.kind === 'ready');
  return it;
}

/** Starts the gate of `a` in the closed state. */
const startClosedGate = (nics: string[]): Promise<NamespaceProcess<ToWriter, FromWriter>> =>
  start(a, WRITER, JSON.stringify({ addresses: BOTH, nics, renewLateMaxMs: 20 }));

async function write(
  writer: NamespaceProcess<ToWriter, FromWriter>,
  held: string[],
  forMs: number | null,
): Promise<void> {
  writer.send({ ask: 'write', id: 1, held, forMs });
  const { outcome } = await writer.next(
    (said): said is Extract<FromWriter, { kind: 'gate-written' }> => said.kind === 'gate-written',
  );
  expect(outcome).toEqual({ ok: true });
}

type ClientMessage = { kind: 'ready' } | { kind: 'asked'; sentAt: number[] };

/**
 * Sends a request to the server at `V4` every millisecond. The returned function gives the number of replies since its
 * last call.
 */
async function ask(from: Namespace): Promise<() => Promise<number>> {
  const asker = await start<object, ClientMessage>(from, DATAGRAMS, 'ask', JSON.stringify(V4));
  return async () => {
    asker.send({});
    return (await asker.next((said): said is ClientMessage & { kind: 'asked' } => said.kind === 'asked')).sentAt.length;
  };
}

function reaches(address: string, from = c): boolean {
  try {
    from.run('ping', '-c', '3', '-i', '0.2', '-W', '1', address);
    return true;
  } catch {
    return false;
  }
}

describe.skipIf(!asRoot)(
  'transit traffic through a host whose firewall blocks the virtual IP (needs root)',
  { timeout: TIMEOUT_MS },
  () => {
    beforeEach(build);
    afterEach(destroy);

    it.each<[string, () => void, string[]]>([
      ['the host routes its traffic', routeDirectly, ['eth0', 'inner0']],
      ...(hasVrf
        ? [['the host routes its traffic in a VRF', inVrf, ['eth0', 'inner0']] as [string, () => void, string[]]]
        : []),
      ['the host masquerades its traffic', masquerading, ['eth0', 'inner0']],
      ['the host bridges its traffic through the firewall', () => bridged(1), ['br0']],
      ['the host bridges its traffic without filtering', () => bridged(0), ['br0']],
    ])(
      'G1: a guest reaches the active node through a host whose firewall blocks the virtual IP locally when %s',
      async (_, connect, nics) => {
        connect();
        await startClosedGate(nics);
        expect(BOTH.map((address) => reaches(address))).toEqual([true, true]);
      },
    );

    it("G1: a guest reaches the active node at an address that its host translates to the virtual IP, although the host's firewall blocks that IP locally", async () => {
      masquerading();
      translate('ip', 'prerouting', `ip daddr 10.79.9.200 dnat to ${V4}`);
      translate('ip6', 'prerouting', `ip6 daddr fd79:9::200 dnat to ${V6}`);
      addAddresses(a, 'inner0', '10.79.9.200/32', 'fd79:9::200/128');
      await startClosedGate(['eth0', 'inner0']);
      expect(['10.79.9.200', 'fd79:9::200'].map((address) => reaches(address))).toEqual([true, true]);
    });

    it("G1: a standby node's firewall blocks a local service on the virtual IP, even for a guest that receives replies from the active node", async () => {
      routeDirectly();
      translate('ip', 'prerouting', `ip daddr ${V4} udp dport 7007 dnat to ${INNER.four}`);
      const writer = await startClosedGate(['eth0', 'inner0']);
      await start(a, DATAGRAMS, 'echo', JSON.stringify([INNER.four]));
      const asker = await ask(c);
      const answered = async (): Promise<number> => {
        expect(reaches(V4)).toBe(true);
        return asker();
      };
      expect(await answered()).toBe(0);
      await write(writer, [V4], 60_000);
      await sleep(300);
      expect(await answered()).toBeGreaterThan(SOME);
    });

    it("G1: a load balancer's real server answers forwarded requests without advertising the virtual IP, and is blocked after it has owned that address", async () => {
      routeDirectly();
      a.run('sysctl', '-qw', 'net/ipv4/conf/all/arp_announce=2');
      const mac = a.run('cat', '/sys/class/net/eth0/address').trim();
      const forwardToRealServer = (): void => {
        for (const address of BOTH) b.ip(`neigh replace ${address} lladdr ${mac} dev eth0 nud permanent`);
      };
      for (const [address, bits] of [
        [V4, 32],
        [V6, 128],
      ] as const) {
        b.ip(`addr del ${address}/${bits} dev eth0`);
        b.ip(`route add ${address}/${bits} dev eth0`);
        addAddresses(a, 'lo', `${address}/${bits}`);
      }
      /** Waits for the kernel to apply the change, then checks whether both addresses respond. */
      const answers = async (expected: boolean): Promise<void> => {
        const isSo = (): boolean => BOTH.every((address) => reaches(address, b) === expected);
        for (let i = 0; i < 10 && !isSo(); i++) await sleep(300);
        expect(isSo()).toBe(true);
      };
      forwardToRealServer();
      const writer = await startClosedGate(['eth0', 'inner0']);
      await answers(false);
      const savedEarlier = a.run('nft', 'list ruleset');
      writer.send({ ask: 'serve-for', addresses: BOTH });
      await answers(true);
      // A flush removes the exemption, and a ruleset that was saved earlier even restores the gate without it.
      for (const script of ['flush ruleset', `flush ruleset\n${savedEarlier}`]) {
        a.run('nft', script);
        await writer.next((said) => said.kind === 'gate-lost');
        expect(a.run('nft', 'list set inet baton real4')).toContain(V4);
        await answers(true);
      }
      for (const address of BOTH) b.ip(`neigh del ${address} dev eth0`);
      await answers(false);
      forwardToRealServer();
      await write(writer, BOTH, 60_000);
      await answers(true);
      await write(writer, [], null);
      await answers(false);
    });

    const placesInVrf = [
      ['the receiving interface', 'eth0', false],
      ['the receiving interface and is translated to a guest', 'eth0', true],
      ['another interface', 'inner0', false],
      ['the VRF device', 'red', false],
    ] as const;
    it.each(hasVrf ? placesInVrf : [])(
      'G1: the gate opens and closes for an address of a VRF that is on %s',
      async (_, nic, isTranslated) => {
        inVrf();
        for (const address of [`${V4}/32`, `${V6}/128`]) {
          b.ip(`addr del ${address} dev eth0`);
          b.ip(`route add ${address} via ${address.includes(':') ? 'fd77:9::1' : '10.77.9.1'}`);
          addAddresses(a, nic, address);
        }
        if (isTranslated) {
          translate('ip', 'prerouting', `ip daddr ${V4} dnat to 10.79.9.3`);
          translate('ip6', 'prerouting', `ip6 daddr ${V6} dnat to fd79:9::3`);
        }
        const requestsReceived = (): string[] | null =>
          (isTranslated ? c : a).run('cat', '/proc/net/snmp', '/proc/net/snmp6').match(/^(Icmp:|Icmp6InEchos)\s+\d+/gm);
        const writer = await startClosedGate(['eth0', 'inner0']);
        await write(writer, BOTH, 600_000);
        expect(BOTH.map((address) => reaches(address, b))).toEqual([true, true]);
        const before = requestsReceived();
        expect(before).toHaveLength(2);
        // First the lease expires, and then the node has a lease but does not hold the addresses.
        for (const [held, forMs] of [
          [BOTH, 500],
          [[], 600_000],
        ] as const) {
          await write(writer, [...held], forMs);
          await sleep(500);
          expect(BOTH.map((address) => reaches(address, b))).toEqual([false, false]);
          expect(requestsReceived()).toEqual(before);
        }
      },
    );

    it.skipIf(!hasIpvs)(
      'G1: a server behind IPVS becomes unreachable when the firewall blocks the virtual IP, although conntrack does not track it',
      async () => {
        routeDirectly();
        b.ip(`addr del ${V4}/32 dev eth0`);
        b.ip(`route add ${V4} via 10.77.9.1`);
        addAddresses(a, 'eth0', `${V4}/32`);
        a.run('ipvsadm', '-A', '-u', `${V4}:7007`, '-s', 'rr');
        a.run('ipvsadm', '-a', '-u', `${V4}:7007`, '-r', '10.79.9.3:7007', '-m');
        const writer = await startClosedGate(['eth0', 'inner0']);
        await write(writer, [V4], 60_000);
        await start(c, DATAGRAMS, 'pour', JSON.stringify(['10.79.9.3']));
        const answered = await ask(b);
        await sleep(1000);
        expect(await answered()).toBeGreaterThan(SOME);
        await write(writer, [], null);
        await sleep(200);
        await answered();
        await sleep(1000);
        expect(await answered()).toBe(0);
      },
    );
  },
);
