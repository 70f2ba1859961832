/**
 * Runs the cluster `shop` on a network that it shares with real software, none of which may suffer from it.
 *
 *   router   systemd-networkd with conflict detection (RFC 5227); the ping target of both clusters
 *   dhcp     dnsmasq, which moves the lease of shop's node alpha to the laptop
 *   laptop   systemd-networkd as a DHCP client with conflict detection
 *   office   a second cluster with the same port and the same names, on the hosts gamma and delta
 *
 * In CI, test/daemon/foreign-state-kernel.test.ts covers this feature.
 * @module-tag release
 */

import { execFileSync, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, onTestFailed, test } from 'vitest';
import { asRoot, Namespace } from '../drivers/linux/inside.js';
import { createTempDirectory, removeDirectory } from '../kit/directory.js';
import { waitUntil } from '../kit/wait.js';

const BATON = 'bin/baton.js';
const NETWORKD = '/lib/systemd/systemd-networkd';
const DNSMASQ = '/usr/sbin/dnsmasq';
const HOSTS = ['router', 'dhcp', 'laptop', 'client', 'alpha', 'beta', 'gamma', 'delta'] as const;
type Host = (typeof HOSTS)[number];

const ROUTER = '10.77.0.254';
const ROUTER_V6 = 'fd77::fe';
const [FIRST_LEASE, SECOND_LEASE] = ['10.77.0.21', '10.77.0.22'];
const [SHOP_VIP, OFFICE_VIP] = ['10.77.0.100', '10.77.0.101'];

const SHOP = `cluster: shop
quorum: none
nets: { public: { heartbeat: public, targets: [${ROUTER}] }, private: { heartbeat: private } }
nodes:
  alpha: { public: { primary: eth0, address: ${FIRST_LEASE}/24 }, private: { primary: hb0, address: 10.78.0.1/24 } }
  beta: { public: { primary: eth0, standby: [eth1], address: 10.77.0.2/24 }, private: { primary: hb0, address: 10.78.0.2/24 } }
packages: { web: { nodes: [alpha, beta], resources: [{ address: ${SHOP_VIP}, net: public }] } }
`;
/** The long timeout keeps a busy test host from interrupting this cluster's service. */
const OFFICE = `cluster: office
quorum: none
timing: { nodeTimeout: 10s }
nets: { public: { heartbeat: public, targets: [${ROUTER}, '${ROUTER_V6}'] } }
nodes:
  alpha: { public: { primary: eth0, address: [10.77.0.3/24, 'fd77::3/64'] } }
  beta: { public: { primary: eth0, standby: [eth1], address: [10.77.0.4/24, 'fd77::4/64'] } }
packages: { web: { nodes: [alpha, beta], resources: [{ address: ${OFFICE_VIP}, net: public }] } }
`;
const ROUTER_NETWORK = `[Address]
Address=${ROUTER}/24
DuplicateAddressDetection=ipv4
[Address]
Address=${ROUTER_V6}/64`;
const DHCP_NETWORK = `DHCP=ipv4
[DHCPv4]
ClientIdentifier=mac
SendDecline=yes
UseHostname=no`;
/** The mounts are private, and a read-only /sys tells networkd not to wait for udev. */
const RUN_NETWORKD = `mount -t tmpfs tmpfs /run; mount -o remount,bind,ro /sys
[ ! -d /etc/systemd/network ] || mount -t tmpfs tmpfs /etc/systemd/network
mkdir -p /run/systemd/network; echo "$0" > /run/systemd/network/eth0.network
SYSTEMD_LOG_TARGET=console exec ${NETWORKD}`;

let folder = '';
const spaces = {} as Record<Host | 'lan', Namespace>;
const children = new Map<string, ChildProcess>();
const logs: Record<string, string> = {};
const at = (name: string): string => join(folder, name);
const macOf = (host: Host, nic = 0): string => `02:77:00:00:0${nic}:0${HOSTS.indexOf(host)}`;
const has = (host: Host, address: string): boolean =>
  spaces[host].ip('-o address show -tentative').includes(` ${address}/`);

function start(host: Host, what: string, ...command: string[]): void {
  const name = `${host} ${what}`;
  const child = spawn('ip', ['netns', 'exec', spaces[host].name, ...command]);
  logs[name] ??= '';
  for (const output of [child.stdout, child.stderr]) output.on('data', (chunk) => (logs[name] += String(chunk)));
  children.set(name, child);
}

async function kill(name: string): Promise<void> {
  const child = children.get(name)!;
  children.delete(name);
  if (child.kill('SIGKILL')) await once(child, 'exit');
}

function buildNetwork(): void {
  const lan = (spaces.lan = new Namespace('bystanders', 'lan'));
  lan.ip('link add lan up type bridge mcast_snooping 0');
  for (const host of HOSTS) {
    const space = (spaces[host] = new Namespace('bystanders', host));
    for (const i of host === 'beta' || host === 'delta' ? [0, 1] : [0]) {
      space.ip(`link add eth${i} address ${macOf(host, i)} up type veth peer name ${host}${i} netns ${lan.name}`);
      lan.ip(`link set ${host}${i} master lan up`);
    }
  }
  spaces.alpha.ip(`link add hb0 up type veth peer name hb0 netns ${spaces.beta.name}`);
  spaces.beta.ip('link set hb0 up');
  for (const [i, host] of (['alpha', 'beta'] as const).entries()) {
    spaces[host].ip(`address add 10.78.0.${i + 1}/24 dev hb0`);
  }
  for (const [host, n] of Object.entries({ dhcp: 253, client: 50, beta: 2, gamma: 3, delta: 4 }) as [Host, number][]) {
    spaces[host].ip(`address add 10.77.0.${n}/24 dev eth0`);
    spaces[host].ip(`address add fd77::${n}/64 dev eth0 nodad`);
  }
}

function startNetworkd(host: Host, settings: string): void {
  const file = `[Match]\nName=eth0\n[Network]\nIPv6AcceptRA=no\n${settings}`;
  start(host, 'networkd', 'unshare', '--mount', '--uts', 'sh', '-ec', RUN_NETWORKD, file);
}

async function stopNetworkd(host: Host): Promise<void> {
  await kill(`${host} networkd`);
  spaces[host].ip('address flush dev eth0 scope global');
}

function assignLeases(leases: Partial<Record<Host, string>>): void {
  const lines = Object.entries(leases).map(([host, address]) => `${macOf(host as Host)},${address}\n`);
  writeFileSync(at('hosts'), lines.join(''));
  children.get('dhcp dnsmasq')?.kill('SIGHUP');
}

function startDhcpServer(): void {
  const files = ['--conf-file=/dev/null', `--dhcp-hostsfile=${at('hosts')}`, `--dhcp-leasefile=${at('leases')}`];
  const renewal = ['--dhcp-option=option:T1,3', '--dhcp-option=option:T2,6'];
  const service = ['--port=0', '--interface=eth0', '--dhcp-authoritative', '--dhcp-range=10.77.0.0,static,1h'];
  start('dhcp', 'dnsmasq', DNSMASQ, '--no-daemon', ...files, ...renewal, ...service);
}

function startBatond(host: Host, cluster: 'shop' | 'office', node: string): void {
  const places = [
    '--config',
    at(`${cluster}.yaml`),
    '--run-dir',
    at(`${host}-run`),
    '--state-dir',
    at(`${host}-state`),
  ];
  start(host, 'batond', process.execPath, BATON, 'daemon', '--node', node, ...places);
}

const startPing = (address: string): void => start('client', address, 'ping', '-n', '-i', '0.1', address);
const replies = (address: string): number[] =>
  [...logs[`client ${address}`]!.matchAll(/bytes from .* icmp_seq=(\d+)/g)].map(([, sequence]) => Number(sequence));

/** Waits for 20 more replies from the address. Returns how many requests since the first reply had none. */
async function countLost(address: string): Promise<number> {
  const before = replies(address).length;
  await waitUntil(`${address} answers`, () => replies(address).length >= before + 20);
  const answered = new Set(replies(address));
  return Math.max(...answered) - Math.min(...answered) + 1 - answered.size;
}

afterAll(async () => {
  await Promise.all([...children.keys()].map(kill));
  for (const space of Object.values(spaces)) space.remove();
  if (folder !== '') removeDirectory(folder);
});

test.skipIf(!asRoot || ![NETWORKD, DNSMASQ].every((path) => existsSync(path)))(
  'baton disturbs neither a router that reboots, nor a DHCP client, nor another cluster (needs root, systemd and dnsmasq)',
  { timeout: 600_000 },
  async () => {
    folder = createTempDirectory('bystanders');
    onTestFailed(() => {
      for (const [name, log] of Object.entries(logs)) {
        if (/networkd|dnsmasq/.test(name)) console.error(`${name}:\n${log.slice(-2000)}`);
      }
    });
    buildNetwork();
    assignLeases({ alpha: FIRST_LEASE });
    startDhcpServer();
    startNetworkd('router', ROUTER_NETWORK);
    startNetworkd('alpha', DHCP_NETWORK);
    for (const [cluster, text] of Object.entries({ shop: SHOP, office: OFFICE })) {
      writeFileSync(at(`${cluster}.yaml`), `${text}key: ${at(`${cluster}.key`)}\n`);
      execFileSync(process.execPath, [BATON, 'keygen', '--config', at(`${cluster}.yaml`)], { stdio: 'pipe' });
    }
    await waitUntil('the network is up', () => has('router', ROUTER) && has('alpha', FIRST_LEASE));
    startBatond('gamma', 'office', 'alpha');
    startBatond('delta', 'office', 'beta');
    startPing(OFFICE_VIP);
    await countLost(OFFICE_VIP);
    startBatond('alpha', 'shop', 'alpha');
    startBatond('beta', 'shop', 'beta');
    startPing(SHOP_VIP);
    await countLost(SHOP_VIP);

    await stopNetworkd('router');
    const targetIsSilentFrom = replies(OFFICE_VIP).length;
    await waitUntil('the router is off for 5 s', () => replies(OFFICE_VIP).length > targetIsSilentFrom + 50);
    startNetworkd('router', ROUTER_NETWORK);
    const conflicts = (host: Host): string[] =>
      logs[`${host} networkd`]!.match(/.*(conflict|duplicate|declin).*/gi) ?? [];
    const isRouterBack = (): boolean => has('router', ROUTER) && has('router', ROUTER_V6);
    await waitUntil('the router has tested its addresses', () => isRouterBack() || conflicts('router').length > 0);
    expect.soft([isRouterBack(), conflicts('router')], 'the router').toEqual([true, []]);
    const routers = isRouterBack() ? [ROUTER, ROUTER_V6] : [];
    routers.forEach(startPing);

    assignLeases({ alpha: SECOND_LEASE, laptop: FIRST_LEASE });
    await waitUntil('alpha has another lease', () => has('alpha', SECOND_LEASE));
    startNetworkd('laptop', DHCP_NETWORK);
    await waitUntil(
      'the laptop has tested its lease',
      () => has('laptop', FIRST_LEASE) || conflicts('laptop').length > 0,
    );
    expect(conflicts('laptop'), 'the laptop').toEqual([]);
    startPing(FIRST_LEASE);
    await countLost(FIRST_LEASE);

    // alpha reboots, and batond starts before the DHCP client.
    await kill('alpha batond');
    await stopNetworkd('alpha');
    rmSync(at('alpha-run'), { recursive: true });
    logs['alpha batond'] = '';
    startBatond('alpha', 'shop', 'alpha');
    await waitUntil('alpha reports its address', () => logs['alpha batond']!.includes('"address-missing"'));
    startNetworkd('alpha', DHCP_NETWORK);
    spaces.lan.ip('link set beta0 down');
    await waitUntil('beta uses its standby', () => spaces.beta.ip('address show eth1').includes('10.77.0.2/'));
    await waitUntil('alpha has its lease', () => has('alpha', SECOND_LEASE));
    await countLost(SHOP_VIP);

    for (const address of [...routers, FIRST_LEASE, OFFICE_VIP]) expect(await countLost(address), address).toBe(0);
    // alpha would answer the pings too, so the replies alone do not prove that they reached the laptop.
    expect(spaces.client.ip(`neigh show ${FIRST_LEASE}`)).toContain(macOf('laptop'));
    expect([has('alpha', FIRST_LEASE), conflicts('laptop')]).toEqual([false, []]);
    for (const host of ['gamma', 'delta']) {
      expect(logs[`${host} batond`]).not.toMatch(/"(address-conflict|node-copied|cabling|switch-started)"/);
    }
  },
);
