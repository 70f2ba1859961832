/**
 * Tests the counting of clients on the real kernel. Each case has its own port on an IPv4 and an IPv6 address, so all
 * of them run at once. The tests share one node, and depend on their order.
 */

import { execFileSync } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { TIMEOUT_MS as SET_TIMEOUT_MS } from '../../../drivers/linux/clients/rules.js';
import type { GateInput } from '../../../drivers/linux/gate/gate-port.js';
import type { PortReading, ProbeInput, ServicePort } from '../../../src/core/io/probe-io.js';
import { asRoot, Namespace } from './inside.js';
import type { WatcherSetting } from './inside/client-watcher.js';
import type { Client } from './inside/clients.js';
import { NamespaceProcess } from './process.js';

type Counted = Extract<ProbeInput, { kind: 'clients-counted' }>;
type FromWatcher = Counted | GateInput | { kind: 'released' };

const TIMEOUT_MS = 120_000;
const PREFIXES = { IPv4: '10.77.9.', IPv6: 'fd77:9::' };
/** The last parts of the addresses. `container` is behind destination NAT, and `peer` is another node. */
const HOST = { node: 1, peer: 2, container: 3, virtual: 200, clients: [11, 12, 13] };

interface Case {
  title: string;
  protocol?: 'udp';
  /** Where the server listens. The default is the virtual IP. */
  server?: 'node' | 'container' | 'any' | 'any-ipv6' | 'none';
  /** A rule for packets to the port on the node, and one for packets from it on the clients' side. */
  firewall?: string;
  loss?: string;
  from?: number[];
  habit?: Client['habit'];
  isRequested?: false;
  /** Counts are compared as booleans. It is null if the port must not be reported. */
  wanted: Partial<Record<keyof PortReading, boolean | number>> | null;
}

const SERVED = { attempts: true, replies: true, answered: true };
const SILENT = { attempts: true, replies: false, answered: false, hasProgress: false };
const UNUSED = { attempts: false, replies: false, answered: false, hasProgress: false };
const CASES: Case[] = [
  { title: 'a TCP service', wanted: { ...SERVED, hasProgress: true, isListening: true } },
  { title: 'a listener on all addresses', server: 'any', wanted: { ...SERVED, isListening: true } },
  { title: 'a published container port', server: 'container', wanted: { ...SERVED, isListening: false } },
  { title: 'a blocked port', firewall: 'drop', wanted: { ...SILENT, isListening: true } },
  { title: 'a rejected port', firewall: 'reject with tcp reset', wanted: SILENT },
  { title: "a listener on the node's own address", server: 'node', wanted: { ...SILENT, isListening: false } },
  { title: 'lost answers', loss: 'drop', wanted: { ...SILENT, replies: true } },
  { title: 'another node as the only client', from: [HOST.peer], wanted: UNUSED },
  { title: 'an idle service', from: [], wanted: { ...UNUSED, isListening: true } },
  { title: 'a long-lived connection', habit: 'stay', wanted: { ...UNUSED, hasProgress: true } },
  { title: 'a port that was not requested', isRequested: false, wanted: SERVED },
  { title: 'a long-lived connection to such a port', isRequested: false, habit: 'stay', wanted: { hasProgress: true } },
  { title: 'a closed port that was not requested', isRequested: false, server: 'none', wanted: null },
  { title: 'a UDP service', protocol: 'udp', wanted: { ...SERVED, hasProgress: false, isListening: true } },
  { title: 'a UDP service that was not requested', protocol: 'udp', isRequested: false, wanted: SERVED },
  {
    title: 'UDP replies from another address',
    protocol: 'udp',
    server: 'any',
    wanted: { ...SILENT, isListening: true },
  },
  { title: 'a closed UDP port', protocol: 'udp', server: 'none', wanted: { ...SILENT, isListening: false } },
  { title: 'an IPv6-only listener', server: 'any-ipv6', from: [], wanted: UNUSED },
  { title: 'single datagrams', protocol: 'udp', habit: 'once', wanted: UNUSED },
  { title: 'another node as the only UDP client', protocol: 'udp', from: [HOST.peer], wanted: UNUSED },
];

const numberOf = (title: string): number => 8000 + CASES.findIndex((it) => it.title === title);
const ROWS = Object.entries(PREFIXES).flatMap(([family, prefix]) =>
  CASES.map((it) => {
    const port: ServicePort = {
      address: prefix + HOST.virtual,
      protocol: it.protocol ?? 'tcp',
      port: numberOf(it.title),
    };
    return { ...it, family, prefix, port };
  }),
);
const portsOf = (title: string): ServicePort[] => ROWS.filter((row) => row.title === title).map(({ port }) => port);

const SETTING: WatcherSetting = {
  watch: {
    kind: 'watch-clients',
    addresses: Object.values(PREFIXES).map((prefix) => prefix + HOST.virtual),
    ports: ROWS.filter(({ isRequested }) => isRequested !== false).map(({ port }) => port),
    ignored: Object.values(PREFIXES).flatMap((prefix) => [prefix + HOST.node, prefix + HOST.peer]),
    reportsProbed: true,
  },
  servers: ROWS.flatMap(({ server, family, prefix, port }) => {
    if (server === 'none') return [];
    if (server !== 'any' && server !== 'any-ipv6') return { ...port, address: prefix + HOST[server ?? 'virtual'] };
    return family === 'IPv6' ? { ...port, address: '::', isIpv6Only: server === 'any-ipv6' } : [];
  }),
};

let node: Namespace;
let outside: Namespace;
let watcher: NamespaceProcess<object, FromWatcher>;
let clients: NamespaceProcess<Client[], 'started'>;

const nft = (on: Namespace, input: string): unknown =>
  execFileSync('ip', ['netns', 'exec', on.name, 'nft', '-f', '-'], { input });
const filter = (on: Namespace, rules: string[]): unknown =>
  nft(on, `table inet host { chain in { type filter hook input priority 0; ${rules.join(';\n')}; }; }`);

function build(): void {
  node = new Namespace('clients', 'node');
  outside = new Namespace('clients', 'outside');
  node.ip(`link add eth0 up type veth peer name eth0 netns ${outside.name}`);
  outside.ip('link set eth0 up');
  for (const [family, prefix] of Object.entries(PREFIXES)) {
    const [subnet, single] = family === 'IPv4' ? ['/24', '/32'] : ['/64 nodad', '/128 nodad preferred_lft 0'];
    node.ip(`address add dev eth0 ${prefix}${HOST.node}${subnet}`);
    for (const host of [HOST.virtual, HOST.container]) node.ip(`address add dev eth0 ${prefix}${host}${single}`);
    for (const host of [HOST.peer, ...HOST.clients]) outside.ip(`address add dev eth0 ${prefix}${host}${subnet}`);
    const rule = `tcp dport ${numberOf('a published container port')} dnat to ${prefix}${HOST.container}`;
    const chain = `chain in { type nat hook prerouting priority -100; ${rule}; }`;
    nft(node, `table ${family === 'IPv4' ? 'ip' : 'ip6'} containers { ${chain}; }`);
  }
  filter(
    node,
    CASES.flatMap(({ title, firewall }) => (firewall ? `tcp dport ${numberOf(title)} ${firewall}` : [])),
  );
  filter(
    outside,
    CASES.flatMap(({ title, loss }) => (loss ? `tcp sport ${numberOf(title)} ${loss}` : [])),
  );
}

async function startClients(list: Client[]): Promise<void> {
  clients.send(list);
  await clients.next((said) => said === 'started');
}

const nextInput = (isCounting: boolean): Promise<Counted> =>
  watcher.next((said) => said.kind === 'clients-counted' && said.isCounting === isCounting);

/** Returns the ports of this many further readings. */
async function read(count: number): Promise<PortReading[]> {
  const readings: PortReading[] = [];
  for (let i = 0; i < count; i++) readings.push(...(await nextInput(true)).ports);
  return readings;
}

const readingsOf = (readings: PortReading[], { address, port }: ServicePort): PortReading[] =>
  readings.filter((it) => it.address === address && it.port === port);
const sum = (readings: PortReading[], count: 'attempts' | 'replies' | 'answered'): number =>
  readings.reduce((total, it) => total + it[count], 0);

function summarize(readings: PortReading[], port: ServicePort): Case['wanted'] {
  const own = readingsOf(readings, port);
  if (own.length === 0) return null;
  return {
    attempts: sum(own, 'attempts') > 0,
    replies: sum(own, 'replies') > 0,
    answered: sum(own, 'answered') > 0,
    hasProgress: own.some(({ hasProgress }) => hasProgress),
    isListening: own.at(-1)!.isListening ?? -1,
  };
}

describe.skipIf(!asRoot)('the counting of clients', { timeout: TIMEOUT_MS }, () => {
  let first: PortReading[];
  let early: PortReading[];
  let late: PortReading[];

  beforeAll(async () => {
    build();
    watcher = new NamespaceProcess(
      node,
      new URL('./inside/client-watcher.ts', import.meta.url),
      JSON.stringify(SETTING),
    );
    clients = new NamespaceProcess(outside, new URL('./inside/clients.ts', import.meta.url));
    first = await read(1);
    await startClients(
      ROWS.flatMap(({ from = HOST.clients, habit = 'repeat', prefix, port }) =>
        from.map((host) => ({ ...port, from: prefix + host, habit })),
      ),
    );
    early = await read(3);
    late = await read(3);
  }, TIMEOUT_MS);

  afterAll(async () => {
    await Promise.all([watcher.end(), clients.end()]);
    for (const namespace of [node, outside]) namespace.remove();
  });

  it.each(ROWS)('$family: $title', { tags: 'release' }, ({ port, wanted }) => {
    const found = summarize([...first, ...late], port);
    if (wanted === null) expect(found).toBeNull();
    else expect(found).toMatchObject(wanted);
  });

  it('an IPv6-only socket does not listen on an IPv4 address', () => {
    expect(portsOf('an IPv6-only listener').map((port) => summarize(first, port)?.isListening)).toEqual([false, true]);
  });

  it('attempts from another node are reported separately from client attempts', async () => {
    watcher.drainMessages();
    const ports = ['another node as the only client', 'another node as the only UDP client'].flatMap(portsOf);
    expect(new Set((await nextInput(true)).probed)).toEqual(new Set(ports));
  });

  it('each datagram counts once, however often its counter is read', () => {
    for (const port of portsOf('single datagrams')) {
      const own = readingsOf([...early, ...late], port);
      expect([sum(own, 'attempts'), sum(own, 'replies')]).toEqual([3, 3]);
    }
  });

  it('a connection counts once, however many segments it has', () => {
    for (const port of portsOf('a long-lived connection')) {
      const own = readingsOf([...early, ...late], port);
      expect([sum(own, 'attempts'), sum(own, 'replies'), sum(own, 'answered')]).toEqual([3, 3, 3]);
    }
  });

  it(
    'retransmissions are not progress, whether the requests or the answers are lost',
    { tags: 'release' },
    async () => {
      const titles = ['a long-lived connection', 'a long-lived connection to such a port'];
      filter(node, [`tcp dport ${numberOf(titles[0]!)} drop`]);
      filter(outside, [`tcp sport ${numberOf(titles[1]!)} drop`]);
      await sleep(2 * SET_TIMEOUT_MS.active);
      watcher.drainMessages();
      const readings = await read(3);
      expect(titles.flatMap(portsOf).flatMap((port) => readingsOf(readings, port))).toEqual([]);
    },
  );

  it('a port scan and a SYN flood fill no set, and hide no client', { tags: 'release' }, async () => {
    const idle = portsOf('an idle service')[0]!;
    outside.ip('route add local 10.99.0.0/16 dev lo');
    node.ip(`route add 10.99.0.0/16 via ${PREFIXES.IPv4}${HOST.peer}`);
    filter(outside, ['ip daddr 10.99.0.0/16 drop']);
    const single = Array.from({ length: 800 }, (_, i) => ({ ...idle, from: `10.99.${i >> 7}.${i % 128}` }));
    const scan = single.map((client, i) => ({ ...client, port: 1 + i }));
    await startClients([...single, ...scan].map((client) => ({ ...client, habit: 'once' })));
    const elementsOf = (set: string): number =>
      node.run('nft', `list set inet baton clients_${set}4`).split('expires').length - 1;
    expect(elementsOf('attempts')).toBeLessThan(CASES.length);
    const readings = await read(2);
    expect(summarize(readings, idle)).toMatchObject({ attempts: true, answered: false });
    expect(readings.filter(({ port }) => port < 8000)).toEqual([]);
    for (const port of portsOf('a TCP service')) expect(summarize(readings, port)).toMatchObject(SERVED);
  });

  it('nft(8) can load its listing of the rules, which use no connection tracking', () => {
    const listing = node.run('nft', 'list table inet baton');
    expect(listing).toContain('clients_flows6');
    expect(listing).not.toMatch(/\bct /);
    nft(outside, `${listing}\ndelete table inet baton`);
  });

  it('the gate accepts the rules, and a firewall reload is reported as a gap', { tags: 'release' }, async () => {
    node.run('nft', 'add table inet other');
    watcher.drainMessages();
    for (let i = 0; i < 2; i++) {
      expect(await watcher.next(() => true)).toMatchObject({ kind: 'clients-counted', isCounting: true });
    }
    node.run('nft', 'flush ruleset');
    await nextInput(false);
    const readings = await read(3);
    for (const port of portsOf('a TCP service')) expect(summarize(readings, port)).toMatchObject(SERVED);
  });

  it('old datagrams are not reported when the virtual IP returns, and new ones are', { tags: 'release' }, async () => {
    const port = portsOf('single datagrams')[0]!;
    const client: Client = { ...port, from: PREFIXES.IPv4 + HOST.clients[0], habit: 'once' };
    watcher.drainMessages();
    watcher.send({ ...SETTING.watch, addresses: [] });
    await read(2);
    await startClients([client]);
    await sleep(SET_TIMEOUT_MS.attempts);
    watcher.drainMessages();
    watcher.send(SETTING.watch);
    expect(summarize(await read(2), port)).toMatchObject(UNUSED);
    await startClients([client]);
    expect(summarize(await read(3), port)).toMatchObject(SERVED);
  });

  it('replies through a renamed interface count once batond has named it', { tags: 'release' }, async () => {
    const port = portsOf('single datagrams')[0]!;
    const client: Client = { ...port, from: PREFIXES.IPv4 + HOST.clients[0], habit: 'once' };
    node.ip(`link add lan9 up type veth peer name lan9 netns ${outside.name}`);
    outside.ip('link set lan9 up');
    node.ip(`route add ${client.from} dev lan9`);
    for (const [unlistedNics, replies] of [[[], false] as const, [['lan9'], true] as const]) {
      watcher.drainMessages();
      watcher.send({ ...SETTING.watch, unlistedNics });
      await read(2);
      await startClients([client]);
      expect(summarize(await read(3), port)).toMatchObject({ attempts: true, replies });
    }
  });

  it('the rules are removed while counting is off, and return when it is on again', async () => {
    watcher.drainMessages();
    watcher.send({ kind: 'watch-clients', addresses: [], ports: [], ignored: [], isOff: true });
    await nextInput(false);
    expect(node.run('nft', 'list ruleset')).not.toContain('clients_');
    expect(node.run('nft', 'list set inet baton lease_timer')).toContain('expires');
    watcher.send(SETTING.watch);
    await nextInput(true);
    expect(node.run('nft', 'list ruleset')).toContain('clients_');
  });
});
