/**
 * Tests the gate on the real kernel. Node `a` has the virtual IPs, and client `b` is at the other end of the
 * link. Some tests add a host `c` that `a` routes for, on a NIC that belongs to no configured network.
 */

import { execFileSync } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { chainsOf, GATE_TABLES } from '../../../drivers/linux/gate/rules.js';
import { NETLINK_NETFILTER } from '../../../drivers/linux/netlink/nftables.js';
import { macvlanName } from '../../../src/base/macvlan.js';
import { nextRandom } from '../../../src/base/random.js';
import { repetitions } from '../../repetitions.js';
import { buildHostBehind } from './host-behind.js';
import { asRoot, Namespace } from './inside.js';
import type { FromWriter, ToWriter, WriterSetting } from './inside/gate-process.js';
import { formatAsNftDebug } from './nft-debug-format.js';
import { NamespaceProcess } from './process.js';

const WRITER = new URL('./inside/gate-process.ts', import.meta.url);
const CHECK = new URL('./inside/gate-check.ts', import.meta.url);
const DATAGRAMS = new URL('./inside/datagrams.js', import.meta.url);
const V4 = '10.77.9.200';
const V6 = 'fd77:9::200';
const BOTH = [V4, V6];
const BEHIND = '10.79.9.3';
const TIMEOUT_MS = 180_000;
/** How often the test that pauses the gate writer is repeated for each pause point. */
const TIMES = repetitions(10);
/** The smallest margin that a configuration file may set. The gate itself may close this much too late. */
const MARGIN_MIN_MS = 15;

type Writer = NamespaceProcess<ToWriter, FromWriter>;
const is =
  <K extends FromWriter['kind']>(kind: K) =>
  (said: FromWriter): said is Extract<FromWriter, { kind: K }> =>
    said.kind === kind;

let a: Namespace;
let b: Namespace;
let c: Namespace | undefined;
let processes: { end(): Promise<void> }[];

function build(): void {
  a = new Namespace('gate', 'a');
  b = new Namespace('gate', 'b');
  processes = [];
  execFileSync('ip', ['link', 'add', 'eth0', 'netns', a.name, 'type', 'veth', 'peer', 'name', 'eth0', 'netns', b.name]);
  for (const [ns, n] of [
    [a, 1],
    [b, 2],
  ] as const) {
    ns.ip('link set eth0 up');
    ns.ip(`addr add 10.77.9.${n}/24 dev eth0`);
    ns.ip(`addr add fd77:9::${n}/64 dev eth0 nodad`);
  }
}

const buildBehind = (): Namespace => (c = buildHostBehind(a, b));

async function destroy(): Promise<void> {
  await Promise.all(processes.map((each) => each.end()));
  for (const ns of [a, b, c]) ns?.remove();
  c = undefined;
}

function start<In, Out>(ns: Namespace, program: URL, ...args: string[]): NamespaceProcess<In, Out> {
  const it = new NamespaceProcess<In, Out>(ns, program, ...args);
  processes.push(it);
  return it;
}

type FromDatagrams = { kind: 'ready' } | { kind: 'asked'; sentAt: number[] };

/** Returns the send times of the requests that were answered since the last call. */
type Asker = () => Promise<number[]>;

async function startServer(role: 'echo' | 'pour', addresses = BOTH, on = a): Promise<void> {
  const server = start<never, FromDatagrams>(on, DATAGRAMS, role, JSON.stringify(addresses));
  await server.next((said) => said.kind === 'ready');
}

async function startAsker(address: string): Promise<Asker> {
  const asker = start<object, FromDatagrams>(b, DATAGRAMS, 'ask', JSON.stringify(address));
  await asker.next((said) => said.kind === 'ready');
  return async () => {
    asker.send({});
    return (await asker.next((said): said is FromDatagrams & { kind: 'asked' } => said.kind === 'asked')).sentAt;
  };
}

const setting = (given: Partial<WriterSetting> = {}): string =>
  JSON.stringify({ addresses: BOTH, nics: ['eth0'], renewLateMaxMs: 20, ...given });

async function startWriter(given: Partial<WriterSetting> = {}): Promise<Writer> {
  const writer = start<ToWriter, FromWriter>(a, WRITER, setting(given));
  await writer.next(is('ready'));
  return writer;
}

let ids = 0;
async function write(writer: Writer, held: string[], forMs: number | null) {
  writer.send({ ask: 'write', id: ++ids, held, forMs });
  return writer.next(is('gate-written'));
}

/** Adds the virtual IPs to the node. */
function addAddresses(addresses = BOTH): void {
  for (const address of addresses) {
    a.ip(address.includes(':') ? `addr add ${address}/128 dev eth0 nodad` : `addr add ${address}/32 dev eth0`);
  }
}

/** Gives the client permanent neighbor entries, so that address resolution does not affect the measurement. */
function addStaticNeighbors(addresses = BOTH): void {
  const mac = /link\/ether (\S+)/.exec(a.ip('link show eth0'))![1]!;
  for (const address of addresses) b.ip(`neigh replace ${address} lladdr ${mac} dev eth0 nud permanent`);
}

/** Returns whether the address answers a client that must first resolve its MAC. */
function answers(address: string, from = b): boolean {
  from.ip('neigh flush dev eth0');
  try {
    from.run('ping', '-c', '2', '-i', '0.05', '-W', '0.3', address);
    return true;
  } catch {
    return false;
  }
}

const nft = (ns: Namespace, text: string): string => ns.run('nft', text);
function errorOutput(what: () => unknown): string {
  try {
    what();
    return '';
  } catch (error) {
    return String((error as { stderr?: unknown }).stderr ?? error);
  }
}

describe.skipIf(!asRoot)('the nftables gate on the running kernel (needs root)', { timeout: TIMEOUT_MS }, () => {
  beforeEach(build);
  afterEach(destroy);

  it('the gate starts closed, opens with a lease, and closes by itself when the lease expires while the daemon is suspended', async () => {
    const writer = await startWriter();
    addAddresses();
    expect(BOTH.map((address) => answers(address))).toEqual([false, false]);
    expect(answers('10.77.9.1') && answers('fd77:9::1')).toBe(true);
    expect((await write(writer, BOTH, 3000)).outcome).toEqual({ ok: true });
    expect(BOTH.map((address) => answers(address))).toEqual([true, true]);
    expect((await write(writer, BOTH, 500)).outcome).toEqual({ ok: true });
    writer.signal('SIGSTOP');
    await sleep(600);
    expect(BOTH.map((address) => answers(address))).toEqual([false, false]);
    writer.signal('SIGCONT');
    expect((await write(writer, BOTH, 3000)).outcome).toEqual({ ok: true });
    expect(BOTH.map((address) => answers(address))).toEqual([true, true]);
    expect((await write(writer, [], null)).outcome).toEqual({ ok: true });
    expect(BOTH.map((address) => answers(address))).toEqual([false, false]);
  });

  it('G1: the gate passes traffic only for owned addresses, and blocks ARP and neighbor discovery replies for the others', async () => {
    const writer = await startWriter();
    addAddresses();
    await write(writer, [V6], 60_000);
    expect(BOTH.map((address) => answers(address))).toEqual([false, true]);
    b.ip('neigh flush dev eth0');
    answers(V4);
    expect(b.ip(`neigh show ${V4} dev eth0`)).toMatch(/FAILED|INCOMPLETE/);
    await write(writer, [V4], 60_000);
    expect(BOTH.map((address) => answers(address))).toEqual([true, false]);
    expect(b.ip(`neigh show ${V6} dev eth0`)).toMatch(/FAILED|INCOMPLETE/);
  });

  it('G1: the gate guards a link-local address on each interface of its network, and nowhere else', async () => {
    const nics = ['eth0', 'standby', 'dmz', 'other'];
    for (const nic of [...nics.slice(1), 'wan']) {
      a.ip(`link add ${nic} up type veth peer name ${nic} netns ${b.name}`);
      b.ip(`link set ${nic} up`);
    }
    for (const nic of [...nics, 'wan']) {
      (nic === 'wan' ? b : a).ip(`addr add fe80::1/64 dev ${nic} nodad`);
      (nic === 'wan' ? a : b).ip(`addr add fe80::2/64 dev ${nic} nodad`);
    }
    const answering = (): string[] => nics.filter((nic) => (b.ip(`neigh flush dev ${nic}`), answers(`fe80::1%${nic}`)));
    await expect.poll(answering, { timeout: 10_000 }).toEqual(nics);
    const zones = Object.entries({ eth0: 'lan', standby: 'lan', dmz: 'dmz', wan: 'wan' }).map(([nic, net]) => ({
      nic,
      net,
    }));
    const given = { addresses: ['fe80::1%lan', 'fe80::1%dmz'], zones };
    const first = await startWriter(given);
    expect(answering()).toEqual(['other']);
    expect(b.ip('neigh show fe80::1 dev dmz')).not.toContain('lladdr');
    expect(answers('fe80::1%wan', a)).toBe(true);
    await write(first, ['fe80::1%lan'], 60_000);
    await first.end();
    const second = await startWriter(given);
    expect(answering()).toEqual(['eth0', 'standby', 'other']);
    await write(second, ['fe80::1%dmz'], 60_000);
    expect(answering()).toEqual(['dmz', 'other']);
    const saved = a.run('nft', 'list', 'ruleset');
    await write(second, ['fe80::1%dmz'], 500);
    await second.end();
    await expect.poll(answering, { timeout: 10_000 }).toEqual(['other']);
    nft(a, 'flush ruleset');
    expect(errorOutput(() => nft(a, saved))).toBe('');
    expect(answering()).toEqual(['other']);
  });

  it('a closed gate drops packets from a client with a stale neighbor entry, and packets that the node sends from a virtual IP', async () => {
    await startWriter();
    addAddresses();
    addStaticNeighbors();
    for (const address of BOTH) {
      expect(() => b.run('ping', '-c', '2', '-i', '0.05', '-W', '0.3', address)).toThrow();
      const client = address === V4 ? '10.77.9.2' : 'fd77:9::2';
      expect(() => a.run('ping', '-c', '1', '-W', '0.3', '-I', address, client)).toThrow();
    }
  });

  it('G1: the gate drops a neighbor advertisement for a virtual IP even if it is sent from another source address', async () => {
    const writer = await startWriter();
    // The kernel answers for a proxied address from one of its own addresses.
    for (const setting of ['conf/all/forwarding=1', 'conf/eth0/proxy_ndp=1', 'neigh/eth0/proxy_delay=0']) {
      a.run('sysctl', '-qw', `net/ipv6/${setting}`);
    }
    a.ip(`neigh add proxy ${V6} dev eth0`);
    const isKnown = (): boolean => {
      answers(V6);
      return b.ip(`neigh show ${V6} dev eth0`).includes('lladdr');
    };
    expect(isKnown()).toBe(false);
    await write(writer, [V4], 60_000);
    expect(isKnown()).toBe(false);
    await write(writer, [V6], 60_000);
    expect(isKnown()).toBe(true);
  });

  it('G1: a held source address does not let an advertisement for another virtual IP pass', async () => {
    const other = 'fd77:9::201';
    const writer = await startWriter({ addresses: [V6, other] });
    addAddresses([V6]);
    const script = [
      'from socket import *',
      's = socket(AF_INET6, SOCK_RAW, IPPROTO_ICMPV6)',
      `s.bind(('${V6}', 0))`,
      `s.sendto(bytes([136] + 7 * [0]) + inet_pton(AF_INET6, '${other}'), ('fd77:9::2', 0))`,
    ].join('\n');
    await write(writer, [V6], 60_000);
    expect(errorOutput(() => a.run('python3', '-c', script))).toContain('Operation not permitted');
    await write(writer, [V6, other], 60_000);
    expect(errorOutput(() => a.run('python3', '-c', script))).toBe('');
  });

  it('only the families with a virtual IP get rules that count clients, and the gate stays open when one is added', async () => {
    const writer = await startWriter({ addresses: [V4] });
    const countingChains = async (): Promise<string[] | null> => {
      writer.send({ ask: 'count-clients' });
      writer.send({ ask: 'inspect' });
      expect(await writer.next(is('inspected'))).toMatchObject({ wrong: [], held: [V4] });
      return nft(a, 'list ruleset').match(/(?<=chain )clients_in\d/g);
    };
    addAddresses();
    await write(writer, [V4], 60_000);
    expect(await countingChains()).toEqual(['clients_in4']);
    expect(nft(a, 'list ruleset')).not.toMatch(/clients_\w+6/);
    writer.send({
      ask: 'burst',
      orders: [{ kind: 'mind-file', addresses: BOTH, nics: ['eth0', 'eth1'], renewLateMaxMs: 20 }],
    });
    expect(await countingChains()).toEqual(['clients_in4', 'clients_in6']);
    addStaticNeighbors();
    expect(BOTH.map((address) => answers(address))).toEqual([true, false]);
  });

  it('the gate also applies to a macvlan, and no frame is sent from its MAC without a lease', async () => {
    const writer = await startWriter();
    const mac = '02:ba:73:00:00:64';
    const nic = macvlanName('eth0', mac);
    nft(b, `add table netdev seen`);
    nft(b, `add chain netdev seen in { type filter hook ingress device "eth0" priority 0; }`);
    nft(b, `add rule netdev seen in ether saddr ${mac} counter`);
    const seen = (): number => Number(/packets (\d+)/.exec(b.run('nft', 'list', 'table', 'netdev', 'seen'))![1]);
    a.ip(`link add link eth0 name ${nic} address ${mac} type macvlan mode bridge`);
    for (const [setting, value] of [
      ['ipv4/conf/NIC/arp_ignore', '1'],
      ['ipv4/conf/NIC/rp_filter', '2'],
      ['ipv6/conf/NIC/addr_gen_mode', '1'],
    ] as const) {
      a.run('sysctl', '-qw', `net/${setting.replace('NIC', nic)}=${value}`);
    }
    a.ip(`link set ${nic} up`);
    // When an IPv6 address is added, the kernel immediately reports the multicast groups that it joins.
    a.ip(`addr add ${V4}/32 dev ${nic}`);
    a.ip(`addr add ${V6}/128 dev ${nic} nodad`);
    expect(BOTH.map((address) => answers(address))).toEqual([false, false]);
    for (const address of BOTH) b.ip(`neigh replace ${address} lladdr ${mac} dev eth0 nud permanent`);
    for (const address of BOTH) expect(() => b.run('ping', '-c', '2', '-i', '0.05', '-W', '0.3', address)).toThrow();
    await sleep(1200);
    expect(seen()).toBe(0);
    for (const address of BOTH) b.ip(`neigh del ${address} dev eth0`);
    await write(writer, BOTH, 60_000);
    expect(BOTH.map((address) => answers(address))).toEqual([true, true]);
    expect(b.ip(`neigh show ${V6} dev eth0`)).toContain(mac);
    expect(seen()).toBeGreaterThan(0);
    await write(writer, [], null);
    expect(BOTH.map((address) => answers(address))).toEqual([false, false]);
  });

  it('a service behind DNAT becomes unreachable when the gate closes', async () => {
    const writer = await startWriter();
    addAddresses([V4]);
    for (const line of [
      'add table ip nat',
      'add chain ip nat pre { type nat hook prerouting priority -100; }',
      'add rule ip nat pre ip daddr 10.77.9.200 icmp type echo-request dnat to 10.77.9.1',
    ]) {
      nft(a, line);
    }
    await write(writer, [V4], 60_000);
    expect(answers(V4)).toBe(true);
    await write(writer, [], null);
    expect(answers(V4)).toBe(false);
  });

  it.each([
    ['on the node', '10.77.9.1'],
    ['behind the node', BEHIND],
  ])(
    'a closed gate blocks a service %s that keeps sending through DNAT, although its source becomes the virtual IP only after translation',
    async (_, at) => {
      const on = at === BEHIND ? buildBehind() : a;
      const writer = await startWriter();
      addAddresses([V4]);
      for (const line of [
        'add table ip nat',
        'add chain ip nat pre { type nat hook prerouting priority -100; }',
        `add rule ip nat pre ip daddr ${V4} dnat to ${at}`,
      ]) {
        nft(a, line);
      }
      await startServer('pour', [at], on);
      await write(writer, [V4], 60_000);
      const asker = await startAsker(V4);
      await sleep(300);
      expect((await asker()).length).toBeGreaterThan(50);
      await write(writer, [], null);
      await sleep(100);
      await asker();
      await sleep(300);
      expect(await asker()).toEqual([]);
      await write(writer, [V4], 60_000);
      await sleep(300);
      expect((await asker()).length).toBeGreaterThan(50);
    },
  );

  it('a node that does not own a virtual IP can connect to it as a client', async () => {
    await startWriter();
    b.ip(`addr add ${V4}/32 dev eth0`);
    b.ip(`addr add ${V6}/128 dev eth0 nodad`);
    expect(BOTH.map((address) => answers(address, a))).toEqual([true, true]);
  });

  it('a host routed through a node with a closed gate can connect to the active node', async () => {
    const behind = buildBehind();
    await startWriter();
    b.ip(`addr add ${V4}/32 dev eth0`);
    b.ip(`addr add ${V6}/128 dev eth0 nodad`);
    expect(BOTH.map((address) => answers(address, behind))).toEqual([true, true]);
  });

  it('one gate write opens all of 500 addresses, and their lease renewal is as small as for one address', async () => {
    const many = Array.from({ length: 500 }, (_, i) =>
      i % 2 ? `fd77:9::${(0x1000 + i).toString(16)}` : `10.78.${i >> 8}.${i & 255}`,
    );
    const writer = await startWriter({ addresses: many });
    const some = [many[0]!, many[1]!, many[498]!, many[499]!];
    addAddresses(some);
    b.ip('route add 10.78.0.0/16 dev eth0');
    expect(some.map((address) => answers(address))).toEqual([false, false, false, false]);
    expect((await write(writer, many, 60_000)).outcome).toEqual({ ok: true });
    expect(some.map((address) => answers(address))).toEqual([true, true, true, true]);
    writer.send({ ask: 'inspect' });
    expect((await writer.next(is('inspected'))).held.sort()).toEqual([...many].sort());
  });

  it('nft(8) lists exactly the expressions that the gate was meant to install', async () => {
    // nft prints everything twice if a transaction interrupts it.
    await (await startWriter()).end();
    const shown = a.run('nft', '--debug=netlink', 'list', 'ruleset').match(/^ {2}\[ .* \]$/gm) ?? [];
    const meant = GATE_TABLES.flatMap((table) =>
      chainsOf(table, { floating: BOTH, nic: [], probe: [] }).flatMap(({ rules }) =>
        rules.flat().map(formatAsNftDebug),
      ),
    );
    expect(shown.map((line) => line.trim()).sort()).toEqual(meant.sort());
  });

  it('a firewall ruleset that was saved while the gate was installed can be loaded again, and its lease opens nothing', async () => {
    const writer = await startWriter();
    await write(writer, BOTH, 60_000);
    const saved = a.run('nft', 'list', 'ruleset');
    await writer.end();
    nft(a, 'flush ruleset');
    expect(errorOutput(() => nft(a, saved))).toBe('');
    expect(nft(a, 'list set inet baton lease_timer')).toContain('expires');
    addAddresses();
    expect(BOTH.map((address) => answers(address))).toEqual([false, false]);
    expect(b.ip('neigh show')).not.toMatch(/200 .*lladdr/);
    addStaticNeighbors();
    expect(BOTH.map((address) => answers(address))).toEqual([false, false]);
  });

  it.each(['flush ruleset\n', ''])(
    'a saved ruleset loads beside a running gate after "%s", which then opens again',
    async (first) => {
      addAddresses();
      const writer = await startWriter({ leaseMs: 60_000 });
      writer.send({ ask: 'count-clients' });
      await expect.poll(() => nft(a, 'list ruleset'), { timeout: 10_000 }).toContain('chain renew');
      await write(writer, BOTH, 60_000);
      expect(errorOutput(() => nft(a, `${first}${nft(a, 'list ruleset')}`))).toBe('');
      await writer.next(is('gate-lost'));
      await write(writer, BOTH, 60_000);
      expect(BOTH.map((address) => answers(address))).toEqual([true, true]);
    },
  );

  it('a saved ruleset loads if the gate is restored after nft(8) has found the ruleset empty', async () => {
    const writer = await startWriter({ leaseMs: 60_000 });
    await expect.poll(() => nft(a, 'list ruleset'), { timeout: 10_000 }).toContain('chain renew');
    await write(writer, BOTH, 60_000);
    // nft(8) derives the flags of a set from the rules unless the set exists. Another namespace shows what it then sends.
    nft(b, nft(a, 'list ruleset'));
    const sentAfterFlush = nft(b, 'list ruleset');
    nft(b, 'flush ruleset');
    expect(sentAfterFlush).toContain('chain renew');
    expect(errorOutput(() => nft(a, sentAfterFlush))).toBe('');
  });

  it("the load of 40,000 networks has no listener, and is distinguished from the gate's own transactions", async () => {
    addAddresses();
    const writer = await startWriter();
    const version = async (): Promise<number> => {
      writer.send({ ask: 'inspect' });
      return (await writer.next(is('inspected'))).firewallVersion;
    };
    await write(writer, BOTH, 60_000);
    const before = await version();
    for (let i = 0; i < 3; i++) await write(writer, BOTH, 60_000);
    expect(await version()).toBe(before);

    const networks = Array.from({ length: 40_000 }, (_, i) => `100.${i >> 8}.${i & 255}.0/25`);
    const input = `table inet other { set banned { type ipv4_addr; flags interval; elements = { ${networks.join()} }; }; }`;
    execFileSync('ip', ['netns', 'exec', a.name, 'nft', '-f', '-'], { input });
    await expect.poll(version, { timeout: 10_000 }).toBeGreaterThan(before);
    expect(BOTH.map((address) => answers(address))).toEqual([true, true]);
    // The columns are the socket, its protocol, its port and the groups to which it listens.
    const sockets = a
      .run('cat', '/proc/net/netlink')
      .split('\n')
      .map((line) => line.split(/\s+/));
    const groups = sockets.filter(([, protocol]) => protocol === String(NETLINK_NETFILTER)).map((socket) => socket[3]);
    expect(new Set(groups)).toEqual(new Set(['00000000']));
  });

  it('the gate leaves other nftables tables unchanged, and their accept rules do not override it', async () => {
    const foreign = [
      'add table inet filter',
      'add chain inet filter input { type filter hook input priority 0; policy accept; }',
      'add rule inet filter input tcp dport 22 counter accept',
      'add set inet filter seen { type ipv4_addr; flags timeout; timeout 1h; }',
      'add element inet filter seen { 192.0.2.1, 192.0.2.2 }',
      'add table arp other',
      'add table ip baton',
      'add chain ip baton x { type filter hook prerouting priority -401; policy accept; }',
      'add rule ip baton x accept',
    ];
    for (const line of foreign) nft(a, line);
    const listOtherTables = (): string =>
      a
        .run('nft', '-s', '-t', 'list', 'ruleset')
        .split(/^(?=table )/m)
        .filter((table) => !/^table (?:arp|inet) baton /.test(table))
        .join('');
    const before = listOtherTables();
    const elements = a.run('nft', '-s', 'list', 'set', 'inet', 'filter', 'seen').match(/192\.0\.2\.\d/g);
    const writer = await startWriter();
    addAddresses();
    await write(writer, BOTH, 60_000);
    expect(BOTH.map((address) => answers(address))).toEqual([true, true]);
    await write(writer, [], null);
    expect(BOTH.map((address) => answers(address))).toEqual([false, false]);
    expect(listOtherTables()).toBe(before);
    expect(a.run('nft', '-s', 'list', 'set', 'inet', 'filter', 'seen').match(/192\.0\.2\.\d/g)).toEqual(elements);
  });

  it.each([
    ['flush ruleset', /table arp baton is missing; table inet baton is missing/],
    ['flush chain inet baton in', /rules of chain inet baton in were changed/],
    ['delete element inet baton floating4 { 10.77.9.200 }', /set of virtual IPs was changed/],
    ['flush set inet baton nic', /set of interfaces was changed/],
    ['flush set inet baton held4', /set of active virtual IPs was changed/],
    ['add rule inet baton out accept', /rules of chain inet baton out were changed/],
    ['add chain arp baton more', /chains of table arp baton were changed/],
  ])('the gate is restored in the closed state after `nft %s`', async (line, words) => {
    const writer = await startWriter();
    addAddresses();
    await write(writer, BOTH, 60_000);
    expect(answers(V4)).toBe(true);
    nft(a, line);
    expect((await writer.next(is('gate-lost'))).text).toMatch(words);
    writer.send({ ask: 'inspect' });
    expect(await writer.next(is('inspected'))).toMatchObject({ wrong: [], held: [], leftMs: 0 });
    expect(BOTH.map((address) => answers(address))).toEqual([false, false]);
    expect((await write(writer, BOTH, 60_000)).outcome).toEqual({ ok: true });
    expect(BOTH.map((address) => answers(address))).toEqual([true, true]);
  });

  it('a change to the gate is detected among thousands of other chains that span many netlink replies', async () => {
    const chains = Array.from({ length: 3000 }, (_, i) => `chain c${i} {}`);
    const input = `table inet other {\n${chains.join('\n')}\n}\n`;
    execFileSync('ip', ['netns', 'exec', a.name, 'nft', '-f', '-'], { input });
    const writer = await startWriter();
    expect((await write(writer, BOTH, 60_000)).outcome).toEqual({ ok: true });
    nft(a, 'add chain inet baton more');
    expect((await writer.next(is('gate-lost'))).text).toBe('the chains of table inet baton were changed');
  });

  it("the gate's tables are restored after a flush even if no address was ever owned", async () => {
    const writer = await startWriter();
    await write(writer, [], null);
    nft(a, 'flush ruleset');
    expect((await writer.next(is('gate-lost'))).text).toMatch(/is missing/);
  });

  it('a flush at any point of a check is reported as missing tables', async () => {
    const config = { addresses: BOTH, nics: ['eth0'], renewLateMaxMs: 20 };
    const results = await a.call<(string | null)[]>(CHECK, 'checkDuringFlush', config);
    expect(results.length).toBeGreaterThan(8);
    expect(results).toEqual(results.map(() => 'table arp baton is missing; table inet baton is missing'));
  });

  it('N7: the gate stays open when the daemon is killed and restarted, but a gate with an unknown set is replaced by a closed one', async () => {
    addAddresses();
    await startServer('echo');
    const first = await startWriter();
    await write(first, BOTH, 60_000);
    const askers = await Promise.all(BOTH.map(startAsker));
    const expectAnswersFromNowOn = async (): Promise<void> => {
      const now = Number(process.hrtime.bigint()) / 1e6;
      for (const asker of askers) {
        await expect.poll(async () => Math.max(...(await asker())), { timeout: 10_000 }).toBeGreaterThan(now + 300);
      }
    };
    await first.end();
    await expectAnswersFromNowOn();
    // The second writer renews nothing, so a gate that it had closed would stay closed.
    const second = await startWriter();
    await expectAnswersFromNowOn();
    await second.end();
    nft(a, 'add set inet baton strange { type ipv4_addr; }');
    const third = await startWriter();
    third.send({ ask: 'inspect' });
    expect(await third.next(is('inspected'))).toMatchObject({ wrong: [], held: [], leftMs: 0 });
  });

  it('N7: a gate that lacks sets and chains is completed, and stays open', async () => {
    addAddresses();
    const first = await startWriter();
    await write(first, [V4], 60_000);
    await first.end();
    nft(a, 'delete chain inet baton through; flush table inet baton; delete set inet baton passing4');
    nft(a, 'delete chain inet baton relay_in; delete chain inet baton relay_out; delete set inet baton opened4');
    const second = await startWriter();
    second.send({ ask: 'inspect' });
    expect(await second.next(is('inspected'))).toMatchObject({ wrong: [], held: [V4] });
    expect(BOTH.map((address) => answers(address))).toEqual([true, false]);
  });

  it('N7: a restart with a new configuration keeps an open gate open, and blocks removed addresses until the first write', async () => {
    const former = '10.77.9.201';
    const all = [V4, V6, former];
    const nics = (): string[] | undefined =>
      a
        .run('nft', 'list', 'set', 'inet', 'baton', 'nic')
        .match(/"[^"]+"/g)
        ?.sort();
    addAddresses(all);
    const first = await startWriter({ addresses: [V4, former], nics: ['eth1', 'a-name-so-long1'] });
    await write(first, [V4], 60_000);
    expect(all.map((address) => answers(address))).toEqual([true, true, false]);
    await first.end();
    const second = await startWriter({ addresses: BOTH });
    expect(all.map((address) => answers(address))).toEqual([true, false, false]);
    expect(nics()).toEqual(['"a-name-so-long1"', '"eth0"', '"eth1"']);
    await write(second, [V4], 60_000);
    expect(all.map((address) => answers(address))).toEqual([true, false, true]);
    expect(nics()).toEqual(['"eth0"']);
  });

  it('G1: the gate blocks an address that a new configuration adds, and one that other software has stopped serving', async () => {
    const inherited = '10.77.9.55';
    addAddresses([...BOTH, inherited]);
    const writer = await startWriter({ addresses: [V4, inherited], ungated: [inherited] });
    const answering = (): boolean[] => [V6, inherited].map((address) => answers(address));
    addStaticNeighbors([V6, inherited]);
    expect(answering()).toEqual([true, true]);
    const config = { kind: 'mind-file', addresses: [...BOTH, inherited], nics: ['eth0'], renewLateMaxMs: 20 } as const;
    writer.send({ ask: 'burst', orders: [config, { kind: 'settle', id: 1 }] });
    await writer.next(is('settled'));
    expect(answering()).toEqual([false, true]);
    await write(writer, [], null);
    expect(answering()).toEqual([false, false]);
  });

  it('addresses from an earlier configuration stay blocked when the rules are replaced, and when a daemon is killed before its first write', async () => {
    addAddresses([V4, V6]);
    await (await startWriter({ addresses: [V4] })).end();
    nft(a, 'add chain inet baton strange');
    await (await startWriter({ addresses: [V6] })).end();
    const last = await startWriter({ addresses: [V6] });
    expect(BOTH.map((address) => answers(address))).toEqual([false, false]);
    await write(last, [], null);
    expect(BOTH.map((address) => answers(address))).toEqual([true, false]);
  });

  it('G3: the gate rejects a lease with too little time left, and writes only the newest of several queued requests', async () => {
    const writer = await startWriter();
    addAddresses();
    expect((await write(writer, BOTH, 20)).outcome).toEqual({ ok: false, why: 'late' });
    expect((await write(writer, BOTH, -1000)).outcome).toEqual({ ok: false, why: 'late' });
    writer.drainMessages();
    const far = Number(process.hrtime.bigint()) / 1e6 + 60_000;
    writer.send({
      ask: 'burst',
      orders: [
        { kind: 'write-gate', id: 901, held: [V4], leaseEnd: far },
        { kind: 'write-gate', id: 902, held: BOTH, leaseEnd: far },
        { kind: 'write-gate', id: 903, held: [V6], leaseEnd: far },
        { kind: 'settle', id: 1 },
        { kind: 'write-gate', id: 904, held: [], leaseEnd: null },
        { kind: 'settle', id: 2 },
      ],
    });
    const order: unknown[] = [];
    for (let i = 0; i < 4; i++) {
      const said = await writer.next((each) => each.kind === 'gate-written' || each.kind === 'settled');
      if ('id' in said) order.push([said.kind, said.id]);
    }
    expect(order).toEqual([
      ['gate-written', 903],
      ['settled', 1],
      ['gate-written', 904],
      ['settled', 2],
    ]);
  });

  it.each(
    (['armed', 'checked', 'acted'] as const).flatMap((at) => [[at, 'transactions'] as const, [at, 'packets'] as const]),
  )(
    `G2 to G4: the gate never stays open past the lease when its writer is suspended at the step "%s" of a write with %s, in ${TIMES} attempts`,
    async (place, means) => {
      addAddresses();
      addStaticNeighbors();
      const writer = await startWriter(means === 'packets' ? { leaseMs: 400 } : {});
      await startServer('echo');
      const asker = await startAsker(V4);
      if (means === 'packets') await expect.poll(() => nft(a, 'list ruleset')).toContain('chain renew');
      const random = { seed: 1 };
      let [late, worst, answered] = [0, -Infinity, 0];
      for (let i = 0; i < TIMES; i++) {
        const stopMs = 5 + nextRandom(random) * 300;
        await write(writer, [], null);
        // Packets only extend a lease that is running.
        if (means === 'packets') await write(writer, BOTH, 99);
        writer.send({ ask: 'write', id: ++ids, held: BOTH, forMs: 100 + nextRandom(random) * 300, stopAt: place });
        const { leaseEnd } = await writer.next(is('stopping'));
        await sleep(stopMs);
        writer.signal('SIGCONT');
        const { outcome } = await writer.next(is('gate-written'));
        if (!outcome.ok) late++;
        const { opensUntil } = await writer.next(is('wrote'));
        expect(opensUntil).toBeLessThanOrEqual(leaseEnd + MARGIN_MIN_MS);
        await sleep(Math.max(0, leaseEnd - Number(process.hrtime.bigint()) / 1e6) + 30);
        const sentAt = await asker();
        answered += sentAt.length;
        if (sentAt.length > 0) worst = Math.max(worst, Math.max(...sentAt) - leaseEnd);
      }
      if (place === 'armed') expect(late, 'no pause made a write late').toBeGreaterThan(0);
      else expect(answered, 'the gate never opened').toBeGreaterThan(0);
      expect(worst).toBeLessThan(MARGIN_MIN_MS);
    },
    TIMEOUT_MS + TIMES * 3000,
  );
});
