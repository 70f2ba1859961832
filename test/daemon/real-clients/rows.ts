/** The outages and the harmless changes. Each package starts on alpha, with a server on both nodes. */

import { readFileSync, writeFileSync } from 'node:fs';
import { expect, vi } from 'vitest';
import { fail2ban, openvpnClient, type Service } from './servers.js';
import { addressOf, HOSTS, match, NODES, type Site } from './site.js';
import type { Client } from './traffic.js';

/** Clients that behave alike, each with its own address. */
export interface ClientGroup {
  habit: Client['habit'];
  count: number;
  address?: keyof Site['addresses'];
  port?: keyof Site['ports'];
  path?: string;
  /** By default, the clients run both before and after the change. */
  only?: 'before' | 'after';
  /** Whether the change cuts these clients off. */
  fails?: true;
}

export interface Row {
  title: string;
  service: Service;
  /** The default is `http` for nginx, `dns` for the DNS servers, and `tcp` for Redis. */
  check?: 'tcp' | 'none' | 'health-port';
  /** The ports that the package declares. */
  ports?: (keyof Site['ports'])[];
  hasExtraServer?: true;
  clients: ClientGroup[];
  prepare?: (site: Site) => unknown;
  change: (site: Site) => unknown;
  /** The change shuts the standby out, so it looks like an outage until the next client is answered. */
  mayMoveOnce?: true;
  /** CI runs these rows. They need only nginx and dnsmasq. */
  isInCi?: true;
}

export interface Outage extends Row {
  /** The clients are served again on that node, or the package stays down with a problem of that severity. */
  outcome: 'beta' | 'alpha' | 'critical' | 'warning';
}

const SERVED: ClientGroup = { habit: 'requests', count: 3 };
const CUT_OFF: ClientGroup = { ...SERVED, fails: true };
const SESSION: ClientGroup = { habit: 'session', count: 1 };
const BUSY = [SERVED, SESSION];
const IDLE: ClientGroup[] = [
  { ...SERVED, only: 'before' },
  { habit: 'silent', count: 1 },
];
const QUIET: ClientGroup = { habit: 'rare', count: 1 };
const UNLISTED: ClientGroup = { ...CUT_OFF, only: 'after' };
const FLOOD: ClientGroup = { habit: 'flood', count: 1, only: 'after' };
const INTRUDER: ClientGroup = { habit: 'requests', count: 1, path: '/wp-login.php', fails: true };

const nothing = (): void => undefined;
const block = (site: Site): Promise<void> => site.filter('alpha', 'input', site.requests());
const nodeAddresses = ({ family }: Site): string[] => NODES.map((node) => addressOf(family, HOSTS[node]));
const bindBetaToLoopback = (site: Site): Promise<void> => site.serve('beta', { listen: [site.loopback] });

function blockPings(site: Site): Promise<void> {
  const pings = `${site.family === 4 ? 'icmp' : 'icmpv6'} type { echo-request, echo-reply }`;
  return site.filter('alpha', 'input', `${match('daddr', site.addresses.first)} ${pings}`);
}

/** The intruder must be the row's first client. */
async function banIntruder(site: Site): Promise<void> {
  site.spawn('alpha', 'fail2ban', fail2ban(site.settingsOn('alpha')));
  const set = `list set inet f2b-table addr${site.family === 4 ? '' : '6'}-set-web${site.ports.main}`;
  const intruder = addressOf(site.family, HOSTS.clients[0]!);
  const options = { timeout: 30_000, interval: 500 };
  await vi.waitFor(async () => expect(await site.run('alpha', 'nft', set)).toContain(intruder), options);
}

async function scan(site: Site): Promise<void> {
  const limits = ['-n', '-Pn', '--max-retries=1', '--min-rate=1000', '--max-rate=1500', '--host-timeout=60s'];
  const target = [...(site.family === 6 ? ['-6'] : []), site.addresses.first];
  const output = await site.run('client', 'nmap', '-sS', '-sU', '-pT:1-8999,U:1-200', ...limits, ...target);
  expect(output).toMatch(new RegExp(`${site.ports.main}/tcp +open`));
}

async function refuse(site: Site, hosts: number[], port = site.ports.main): Promise<void> {
  const sources = match('saddr', ...hosts.map((host) => addressOf(site.family, host)));
  for (const node of NODES) await site.filter(node, 'input', `${sources} ${site.requests(site.addresses.first, port)}`);
}

/** Returns a row in which the standby is admitted, and one in which it is not. Only the first client is admitted in both. */
function withAndWithoutStandby(row: Omit<Row, 'change'>, port: keyof Site['ports'] = 'main'): Row[] {
  const others = HOSTS.clients.slice(1);
  return [
    { ...row, title: `${row.title}, but admits the standby`, change: (site) => refuse(site, others, site.ports[port]) },
    {
      ...row,
      title: `${row.title}, and the standby too`,
      change: (site) => refuse(site, [...others, HOSTS.alpha, HOSTS.beta], site.ports[port]),
      mayMoveOnce: true,
    },
  ];
}

/** The new server ignores the sessions of three clients until they time out and connect again. */
function vpnRow(title: string, replaceServer: (site: Site) => Promise<unknown>): Row {
  const hosts = HOSTS.clients.slice(0, 3);
  const connections = (site: Site): number =>
    readFileSync(`${site.settingsOn('alpha').folder}/clients.log`, 'utf8').split('Sequence Completed').length - 1;
  return {
    title,
    service: 'openvpn',
    check: 'none',
    ports: ['main'],
    clients: [],
    prepare: (site) => {
      for (const from of hosts.map((host) => addressOf(site.family, host))) {
        site.spawn('client', from, openvpnClient(site.settingsOn('alpha'), from, site.addresses.first));
      }
    },
    change: async (site) => {
      expect(connections(site)).toBe(hosts.length);
      await replaceServer(site);
      await vi.waitFor(() => expect(connections(site)).toBe(2 * hosts.length), { timeout: 40_000, interval: 1000 });
    },
  };
}

export const OUTAGES: Outage[] = [
  {
    title: 'nginx stops listening on the virtual IP',
    service: 'nginx',
    clients: [CUT_OFF],
    prepare: (site) => site.serve('alpha', { listen: [site.loopback, site.addresses.first] }),
    change: (site) => site.reload('alpha', { listen: [site.loopback] }),
    outcome: 'beta',
    isInCi: true,
  },
  {
    title: 'the firewall drops a port behind a tcp check',
    service: 'nginx',
    check: 'tcp',
    clients: [CUT_OFF],
    change: block,
    outcome: 'beta',
    isInCi: true,
  },
  {
    title: 'the firewall rejects the port',
    service: 'nginx',
    clients: [CUT_OFF],
    change: (site) => site.filter('alpha', 'input', site.requests(), 'reject with tcp reset'),
    outcome: 'beta',
  },
  {
    title: 'the firewall drops the answers',
    service: 'nginx',
    check: 'tcp',
    clients: [CUT_OFF],
    change: (site) => site.filter('alpha', 'output', site.answers()),
    outcome: 'beta',
  },
  {
    title: 'the switch drops the answers',
    service: 'nginx',
    clients: [CUT_OFF],
    change: (site) => site.filter('switch', 'ingress', site.answers()),
    outcome: 'beta',
  },
  {
    title: 'the second virtual IP is filtered',
    service: 'nginx',
    clients: [SERVED, { ...CUT_OFF, address: 'second' }],
    change: (site) => site.filter('alpha', 'input', site.requests(site.addresses.second)),
    outcome: 'beta',
  },
  {
    title: 'the virtual IP of the other family is filtered',
    service: 'nginx',
    clients: [SERVED, { ...CUT_OFF, address: 'otherFamily' }],
    change: (site) => site.filter('alpha', 'input', site.requests(site.addresses.otherFamily)),
    outcome: 'beta',
    isInCi: true,
  },
  {
    title: 'a declared port loses its server, and another is answered',
    service: 'nginx',
    ports: ['main', 'extra'],
    hasExtraServer: true,
    clients: [SERVED, { ...CUT_OFF, port: 'extra' }],
    change: (site) => site.kill('alpha', site.ports.extra),
    outcome: 'critical',
  },
  {
    title: 'a stale NAT rule sends the clients to a closed port',
    service: 'nginx',
    clients: [CUT_OFF],
    change: (site) => site.filter('alpha', 'prerouting', site.requests(), `redirect to :${site.ports.extra}`),
    outcome: 'beta',
  },
  {
    title: 'a planned move goes to an nginx that does not listen on the virtual IP',
    service: 'nginx',
    check: 'tcp',
    clients: [CUT_OFF],
    prepare: bindBetaToLoopback,
    change: async (site) => {
      site.lab.startCommand('alpha', ['package', 'move', site.name, '--to', 'beta']);
      const move = { event: 'placed', package: site.name, to: 'beta' };
      await vi.waitFor(() => expect(site.lab.journal()).toContainEqual(expect.objectContaining(move)), 30_000);
    },
    outcome: 'alpha',
  },
  {
    title: 'dnsmasq is restarted with bind-interfaces',
    service: 'dnsmasq',
    clients: [CUT_OFF],
    change: (site) => site.serve('alpha', { listen: [site.loopback, nodeAddresses(site)[0]!] }),
    outcome: 'beta',
  },
  {
    title: 'the firewall drops the queries to dnsmasq',
    service: 'dnsmasq',
    clients: [CUT_OFF],
    change: block,
    outcome: 'beta',
    isInCi: true,
  },
  {
    title: "Unbound replies from the node's own address",
    service: 'unbound',
    clients: [CUT_OFF],
    change: (site) => site.serve('alpha', { listen: ['0.0.0.0', '::'] }),
    outcome: 'beta',
  },
  {
    title: 'both nodes drop the queries to Unbound',
    service: 'unbound',
    clients: [CUT_OFF],
    change: (site) => Promise.all(NODES.map((node) => site.filter(node, 'input', site.requests()))),
    outcome: 'critical',
  },
  {
    title: 'Redis is bound to the loopback address',
    service: 'redis',
    clients: [CUT_OFF],
    change: (site) =>
      site.run('alpha', 'redis-cli', '-p', `${site.ports.main}`, 'config', 'set', 'bind', site.loopback),
    outcome: 'beta',
  },
  {
    title: 'the firewall drops the port of a Redis that has one client',
    service: 'redis',
    clients: [{ ...CUT_OFF, count: 1 }],
    change: block,
    outcome: 'beta',
  },
  {
    title: 'Redis crashes, and the standby does not listen on the virtual IP',
    service: 'redis',
    clients: [CUT_OFF],
    prepare: bindBetaToLoopback,
    change: (site) => site.kill('alpha'),
    outcome: 'critical',
  },
  {
    title: 'the firewall drops new connections to Redis, and an old one works',
    service: 'redis',
    clients: [CUT_OFF, SESSION],
    change: (site) => site.filter('alpha', 'input', `${site.requests()} tcp flags & (syn | ack) == syn`),
    outcome: 'warning',
  },
  {
    title: 'the firewall drops the port of a package without checks or ports',
    service: 'redis',
    check: 'none',
    clients: [CUT_OFF],
    change: block,
    outcome: 'warning',
  },
];

const QUIET_SERVICES: Row[] = [
  ...(['nginx', 'redis', 'dnsmasq'] as const).flatMap((service) =>
    withAndWithoutStandby({
      title: `the allow-list of a quiet ${service} refuses unlisted clients`,
      service,
      clients: [QUIET, UNLISTED],
    }),
  ),
  ...withAndWithoutStandby(
    {
      title: 'the retired port of a quiet site refuses its clients',
      service: 'nginx',
      check: 'health-port',
      hasExtraServer: true,
      clients: [QUIET, { ...CUT_OFF, port: 'extra' }],
    },
    'extra',
  ),
  {
    title: 'the upstream server of a quiet dnsmasq dies',
    service: 'dnsmasq',
    clients: [QUIET, { ...CUT_OFF, path: 'www.example.org' }],
    prepare: async (site) => {
      for (const node of NODES) {
        await site.serve(node, { port: site.ports.extra, extra: 'host-record=www.example.org,192.0.2.2' });
        await site.serve(node, { extra: `server=${site.loopback}#${site.ports.extra}\ncache-size=0` });
      }
    },
    change: (site) => Promise.all(NODES.map((node) => site.kill(node, site.ports.extra))),
  },
  vpnRow('OpenVPN is restarted', (site) => site.serve('alpha')),
  vpnRow('OpenVPN is moved', async (site) => {
    expect(await site.lab.runCommand('alpha', ['package', 'move', site.name, '--to', 'beta'])).toMatchObject({
      code: 0,
    });
  }),
];

export const HARMLESS_CHANGES: Row[] = [
  ...QUIET_SERVICES,
  {
    title: 'the port of the check is closed on a site that is busy on another',
    service: 'nginx',
    check: 'health-port',
    hasExtraServer: true,
    clients: [SESSION, { ...CUT_OFF, port: 'extra' }],
    change: (site) => refuse(site, [...HOSTS.clients, HOSTS.alpha, HOSTS.beta], site.ports.extra),
    isInCi: true,
  },
  { title: 'a port scan', service: 'nginx', clients: IDLE, change: scan },
  { title: 'a SYN flood of a busy service', service: 'nginx', clients: [...BUSY, FLOOD], change: nothing },
  { title: 'a SYN flood of an idle service', service: 'redis', clients: [...IDLE, FLOOD], change: nothing },
  { title: 'fail2ban bans one client', service: 'nginx', clients: [INTRUDER, ...BUSY], change: banIntruder },
  { title: 'fail2ban bans the only client', service: 'nginx', clients: [INTRUDER], change: banIntruder },
  {
    title: 'a port is retired, and its clients keep trying',
    service: 'nginx',
    hasExtraServer: true,
    clients: [SESSION, { ...CUT_OFF, port: 'extra' }],
    change: (site) => Promise.all(NODES.map((node) => site.kill(node, site.ports.extra))),
    isInCi: true,
  },
  { title: 'a service becomes idle', service: 'redis', ports: ['main'], clients: IDLE, change: nothing },
  {
    title: 'a resolver gets its first clients',
    service: 'unbound',
    clients: [{ ...SERVED, only: 'after' }],
    change: nothing,
  },
  { title: 'the firewall drops pings', service: 'nginx', clients: BUSY, change: blockPings, isInCi: true },
  { title: 'the firewall drops pings of an idle service', service: 'redis', clients: IDLE, change: blockPings },
  {
    title: 'the firewall drops pings and probes, and the only client has a long-lived connection',
    service: 'redis',
    clients: [SESSION],
    change: async (site) => {
      await blockPings(site);
      await site.filter('alpha', 'input', `${match('saddr', ...nodeAddresses(site))} ${site.requests()}`);
    },
  },
  {
    title: 'the health URL is restricted to localhost',
    service: 'nginx',
    clients: BUSY,
    change: async (site) => {
      const { folder } = site.settingsOn('alpha');
      writeFileSync(`${folder}/private-1`, '');
      await vi.waitFor(() => site.run('alpha', 'grep', '-q', '" 403 ', `${folder}/access.log`), {
        timeout: 30_000,
        interval: 1000,
      });
    },
    isInCi: true,
  },
  {
    title: 'clients try a health port that the firewall has always dropped',
    service: 'nginx',
    check: 'health-port',
    hasExtraServer: true,
    clients: [SESSION, { ...CUT_OFF, port: 'extra', only: 'after' }],
    prepare: (site) => site.filter('alpha', 'input', site.requests(site.addresses.first, site.ports.extra)),
    change: nothing,
  },
  {
    title: 'an allow-list excludes the other node from dnsmasq',
    service: 'dnsmasq',
    clients: [SERVED],
    change: (site) => site.filter('alpha', 'input', `${match('saddr', ...nodeAddresses(site))} ${site.requests()}`),
    isInCi: true,
  },
  {
    title: 'Unbound refuses the queries of the other node',
    service: 'unbound',
    clients: [SERVED],
    change: (site) => {
      const extra = `access-control: ${nodeAddresses(site)[1]}/${site.family === 4 ? 32 : 128} refuse`;
      site.reload('alpha', { extra });
    },
  },
  {
    title: "the standby's firewall drops its own probes of an idle service",
    service: 'nginx',
    clients: IDLE,
    change: (site) => site.filter('beta', 'output', site.requests()),
  },
  {
    title: 'a declared syslog port never answers',
    service: 'dnsmasq',
    ports: ['main', 'extra'],
    clients: [SERVED, { habit: 'syslog', count: 3, port: 'extra' }],
    prepare: (site) => {
      const listener = `UDP${site.family}-RECV:${site.ports.extra}`;
      for (const node of NODES) site.spawn(node, 'syslog', ['socat', '-u', listener, '/dev/null']);
    },
    change: nothing,
  },
  { title: 'nginx is reloaded', service: 'nginx', clients: [SERVED], change: (site) => site.reload('alpha') },
];
