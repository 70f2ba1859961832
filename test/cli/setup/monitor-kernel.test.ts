/** Runs `baton init --monitor` and `baton join` on hosts without systemd. The tests continue from each other. */

import { appendFileSync, writeFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { parseCluster } from '../../../src/config/parse.js';
import { asRoot } from '../../drivers/linux/inside.js';
import { HOSTS, Servers, VIP, type Host } from './servers.js';

const FOREIGN_ADVICE = /tie-breaker|arbiter|package|client/i;

describe.skipIf(!asRoot)('a link monitor (needs root)', { timeout: 200_000 }, () => {
  let servers: Servers;
  const before = new Map<Host, string>();
  const settingsOf = (host: Host): string =>
    servers.spaces[host].run('sh', '-c', 'sysctl net.ipv4.conf net.ipv6.conf; nft list ruleset; ip -4 -br a; ip route');
  const netsOf = (host: Host) => parseCluster(servers.textOf(host)).nodes.find(({ name }) => name === host)!.nets;

  /** Each host has a second network on eth1, and the spare eth2. Only beta and gamma have a third network. */
  beforeAll(() => {
    servers = new Servers('monitor', '10.77.0.254');
    const { lan, spaces } = servers;
    for (const bridge of ['back', 'side']) lan.ip(`link add name ${bridge} up type bridge`);
    for (const [i, host] of HOSTS.entries()) {
      const plug = (nic: string, bridge: string, subnet?: string): void => {
        spaces[host].ip(`link add ${nic} up type veth peer name ${host}-${nic} netns ${lan.name}`);
        lan.ip(`link set ${host}-${nic} master ${bridge} up`);
        if (subnet) spaces[host].ip(`address add ${subnet}.${i + 1}/24 dev ${nic}`);
      };
      plug('eth1', 'back', '10.88.0');
      plug('eth2', 'lan');
      if (host !== 'alpha') plug('eth3', 'side', '10.99.0');
      before.set(host, settingsOf(host));
    }
  });
  afterAll(() => servers.remove());

  test.each([
    { args: '', message: /baton init 192\.168\.1\.53 .*\n.*baton init --monitor/ },
    { args: `--monitor ${VIP}`, message: 'takes no address' },
    { args: '--monitor --check tcp:80', message: '--check' },
    { args: '--monitor --gateway 10.77.0.254', message: '--gateway' },
    { args: '--monitor --interface eth9', message: 'does not exist' },
  ])('baton init $args is a usage error, and leaves nothing', async ({ args, message }) => {
    const { code, text } = await servers.on('alpha', `baton init ${args}`);
    expect(text).toMatch(message);
    expect([code, servers.tracesOn('alpha')]).toEqual([2, []]);
  });

  test('a script can pipe in the address, and --monitor leaves its input alone', async () => {
    expect(await servers.succeed('alpha', `echo ${VIP} | baton init --dry-run`)).toContain(`address: ${VIP}`);
    const text = await servers.succeed('alpha', 'echo rest | { baton init --monitor --standby --dry-run; cat; }');
    expect(text).toMatch(/standby: \[ eth2 \][^]*\nrest\n$/);
    expect(text).not.toContain('carrierPoll');
  });

  test('--interface narrows the networks, and a repetition can widen them', async () => {
    await servers.succeed('alpha', 'baton init --monitor --interface eth0');
    expect(netsOf('alpha')).toMatchObject([{ primary: 'eth0' }]);
    await servers.fail('alpha', 'baton init 10.88.0.100', 'does not watch eth1');
    await servers.succeed('alpha', 'baton init --monitor --interface eth1 --interface eth0');
    expect(netsOf('alpha')).toMatchObject([{ net: 'net2' }, { net: 'net1', primary: 'eth0' }]);
    const text = await servers.succeed('alpha', 'baton init --monitor');
    expect(text).toMatch(/add "standby: \[eth2\]" to nodes\.alpha\.net1[^]*baton join 10\.77\.0\.1\n$/);
    expect(text).not.toMatch(FOREIGN_ADVICE);
    expect(await servers.succeed('alpha', 'baton init --monitor')).toContain('Kept');
  });

  test('a second host joins with all its networks, and neither host changes', async () => {
    const text = await servers.succeed('beta', 'baton join alpha');
    expect(text).toMatch(/net2: .*cannot tell which one has failed[^]*It reaches alpha on net1 and net2\./);
    expect(netsOf('beta').map(({ net, primary, standby }) => [net, primary, ...standby])).toEqual([
      ['net1', 'eth0'],
      ['net2', 'eth1'],
      ['net3', 'eth3'],
    ]);
    const reports = await servers.succeed('beta', 'baton status --check; baton check; baton doctor; true');
    expect(reports).toMatch(/^HEALTHY/);
    expect(text + reports).not.toMatch(FOREIGN_ADVICE);
    for (const host of HOSTS) expect(settingsOf(host)).toBe(before.get(host));
  });

  test.each([
    { host: 'alpha', line: 'baton init --monitor --standby' },
    { host: 'beta', line: 'baton join alpha --standby' },
  ] as const)('$line on a listed host names the line to add', async ({ host, line }) => {
    const file = servers.textOf(host);
    await servers.fail(host, line, `add "standby: [eth2]" to nodes.${host}.net1`);
    expect([servers.textOf(host), settingsOf(host)]).toEqual([file, before.get(host)]);
  });

  test('--standby gives only the new host its spare interface, and keeps the timing', async () => {
    const { timing } = parseCluster(servers.textOf('alpha'));
    const text = await servers.succeed('gamma', 'baton join alpha --standby');
    expect(text).toMatch(/faster interface failover[^]*moves its addresses and routes to eth2[^]*sysctls/);
    expect(netsOf('gamma')).toMatchObject([{ standby: ['eth2'] }, { standby: [] }, { net: 'net3', standby: [] }]);
    expect(parseCluster(servers.textOf('gamma')).timing).toEqual(timing);
    expect(settingsOf('gamma')).not.toBe(before.get('gamma'));
    expect(settingsOf('alpha')).toBe(before.get('alpha'));
    await servers.succeed('gamma', 'baton join alpha --standby');
  });

  test('baton init ADDRESS changes nothing, and its lines make the monitor serve the address', async () => {
    const file = servers.textOf('beta');
    const { code, text } = await servers.on('beta', `baton init ${VIP} > $OWN/etc/lines`);
    expect([code, servers.textOf('beta'), servers.holders()]).toEqual([1, file, []]);
    if (text.includes('delete the key "timing"')) {
      writeFileSync(servers.fileOf('beta'), file.replace(/^timing: .*\n/m, ''));
    }
    appendFileSync(servers.fileOf('beta'), servers.textOf('beta', 'lines'));
    expect(await servers.succeed('beta', 'baton apply')).toMatch(/restarts on all nodes.*nftables.*\n.*sysctls/);
    await expect.poll(() => servers.holders(), { timeout: 30_000 }).toEqual(['beta']);
    await servers.fail('beta', 'baton init --monitor', 'with packages');
  });
});

describe.skipIf(!asRoot)('a link monitor in two subnets (needs root)', { timeout: 200_000 }, () => {
  let servers: Servers;

  beforeAll(() => {
    servers = new Servers('subnets', '10.77.0.254');
    const { lan, spaces } = servers;
    lan.run('sysctl', '-qw', 'net.ipv4.ip_forward=1');
    lan.ip('link set beta nomaster');
    lan.ip('address add 10.78.0.254/24 dev beta');
    spaces.alpha.ip('address del fd77::1/64 dev eth0');
    spaces.beta.ip('address flush dev eth0');
    spaces.beta.ip('address add 10.78.0.2/24 dev eth0');
    spaces.beta.ip('route add default via 10.78.0.254');
  });
  afterAll(() => servers.remove());

  test('a host behind a router joins only with --routed, also in two attempts', async () => {
    await servers.succeed('alpha', 'baton init --monitor');
    const file = servers.textOf('alpha');
    await servers.fail('beta', 'baton join alpha', /--routed net1[^]*MTU[^]*baton test/);
    await servers.fail('beta', 'baton join alpha --routed net1 --node rack_2', 'another node name with --node');
    expect(servers.textOf('alpha')).toBe(file);
    await servers.succeed('beta', 'baton join alpha --routed net1 --no-start');
    const text = await servers.succeed('beta', 'baton join alpha --routed net1');
    expect(text).toMatch(/pings 10\.78\.0\.254[^]*It reaches alpha on net1[^]*MTU[^]*baton test/);
    expect(await servers.succeed('beta', 'baton test --count 2')).toContain('10.77.0.1');
  });
});
