/**
 * Sets up gateway pairs that have no address of their own on the WAN, with `baton init` and from a real keepalived.
 *
 *   client --- LAN --- eth0 [alpha, beta] eth1 --- WAN --- provider, with the hosts 198.51.100.10 and 2001:db8:9::10
 */

import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { parseCluster } from '../../../src/config/parse.js';
import { asRoot, Namespace } from '../../drivers/linux/inside.js';
import { Servers, VIP } from './servers.js';

const PAIR = ['alpha', 'beta'] as const;
const PUBLIC = '203.0.113.100';
const ROUTER = '203.0.113.254';
const FAR_4 = '198.51.100.10';
const FAR_6 = '2001:db8:9::10';
const PATIENTLY = { timeout: 40_000, interval: 200 };

const ONE_PUBLIC_ADDRESS = `virtual_ipaddress {
    ${VIP}/24
    ${PUBLIC}/24 dev eth1
  }
  virtual_routes {
    default via ${ROUTER} dev eth1
  }`;
/** The provider's router has fe80::1 too. */
const LINK_LOCAL = `virtual_ipaddress {
    fe80::1/64
    2001:db8::100/64 dev eth1
  }
  virtual_routes {
    ::/0 via fe80::1 dev eth1
  }`;

describe.skipIf(!asRoot)('a gateway pair (needs root)', { timeout: 200_000 }, () => {
  let servers: Servers;
  let provider: Namespace;
  const reaches = (address: string): Promise<string> =>
    vi.waitFor(() => servers.lan.run('ping', '-n', '-c1', '-W0.5', address), PATIENTLY);

  function powerOffAlpha(): void {
    servers.killAll('alpha');
    for (const space of [servers.lan, provider]) space.ip('link delete alpha');
  }

  beforeEach(() => {
    servers = new Servers('gateway');
    provider = new Namespace('gateway', 'provider');
    provider.ip('link add name wan address 02:00:00:00:02:54 up type bridge mcast_snooping 0');
    provider.run('sysctl', 'net.ipv6.conf.all.forwarding=1', 'net.ipv6.conf.wan.accept_dad=0');
    for (const address of [`${ROUTER}/24`, FAR_4, 'fe80::1/64', '2001:db8::254/64', FAR_6]) {
      provider.ip(`address add ${address} dev wan`);
    }
    for (const name of PAIR) {
      servers.spaces[name].ip(`link add eth1 up type veth peer name ${name} netns ${provider.name}`);
      servers.spaces[name].run('sysctl', 'net.ipv4.ip_forward=1', 'net.ipv6.conf.all.forwarding=1');
      provider.ip(`link set ${name} master wan up`);
    }
    provider.ip(`route add 10.77.0.0/24 via ${PUBLIC}`);
    provider.ip('route add fd77::/64 via 2001:db8::100');
    servers.lan.ip(`route add default via ${VIP}`);
    servers.lan.ip('route add default via fe80::1 dev lan');
  });

  afterEach(() => {
    servers.remove();
    provider.remove();
  });

  test('baton init refuses an uplink that it cannot move, and names the networks of one with node addresses', async () => {
    await servers.fail('alpha', `baton init ${VIP} ${PUBLIC}%eth1`, 'needs its prefix length');
    await servers.fail('alpha', `baton init ${VIP} ${PUBLIC}/24%eth1 --gateway 203.0.114.1`, 'on the network of');
    await servers.fail('alpha', `baton init ${VIP} fe80::1 ${PUBLIC}/24 --interface eth1`, 'name its interface');
    servers.spaces.alpha.ip('address add 203.0.113.1/24 dev eth1 valid_lft 600 preferred_lft 600');
    await servers.fail('alpha', `baton init ${VIP} ${PUBLIC}/24 --gateway ${ROUTER}`, 'DHCP or PPPoE');
    servers.spaces.alpha.ip('address change 203.0.113.1/24 dev eth1');
    servers.spaces.alpha.ip(`route add default via ${ROUTER}`);
    expect(await servers.succeed('alpha', `baton init ${VIP} ${PUBLIC} --no-start`)).toContain(
      'lan has no ping target',
    );
    expect(parseCluster(servers.textOf('alpha')).nets).toMatchObject([
      { name: 'lan', heartbeat: 'public', targets: [] },
      { name: 'wan', heartbeat: 'public', targets: [{ address: ROUTER }] },
    ]);
  });

  test('after baton init and baton join, the default routes follow the public addresses', async () => {
    for (const change of ['eth1 down', 'eth1 name ens4 up']) servers.spaces.beta.ip(`link set ${change}`);
    await servers.succeed('alpha', `baton init ${VIP}`);
    const addresses = `${VIP} fe80::1%eth0 ${PUBLIC}/24%eth1 2001:db8::100/64%eth1`;
    await servers.succeed('alpha', `baton init ${addresses} --gateway ${ROUTER} --gateway 2001:db8::254`);
    await Promise.all([FAR_4, FAR_6].map(reaches));
    expect(await servers.lostPingsDuring(() => servers.succeed('beta', 'baton join alpha'), FAR_4)).toBe(0);
    expect(await servers.succeed('beta', 'cat $BATON_CONFIG')).toContain('wan: { primary: ens4 }');
    // A node reports a lost default route after 5 s, but must not miss one that has left with its package.
    await servers.succeed('alpha', 'baton package move vip --to beta && sleep 7 && baton package move vip --to alpha');
    powerOffAlpha();
    await Promise.all([FAR_4, FAR_6].map(reaches));
  });

  async function migrate(settings: string, far: string): Promise<void> {
    for (const [i, name] of PAIR.entries()) {
      const instance = `interface eth0\nversion 3\nadvert_int 0.7\nvirtual_router_id 51\npriority ${150 - 50 * i}`;
      writeFileSync(join(servers.folder, `${name}.conf`), `vrrp_instance gateway {\n${instance}\n${settings}\n}\n`);
      await servers.succeed(name, `keepalived --vrrp -f ${servers.folder}/${name}.conf -p $OWN/pid -r $OWN/vrrp.pid`);
      await reaches(far);
    }
    const lost = await servers.lostPingsDuring(async () => {
      await servers.succeed('alpha', 'baton discover --write && baton keygen');
      await servers.succeed('beta', 'baton join alpha');
      const files = PAIR.map((name) => `${name}=${servers.folder}/${name}.conf`).join(' ');
      expect(await servers.succeed('alpha', `baton import ${files} --write`)).not.toContain('must fix');
      await servers.succeed('beta', 'baton join alpha && cat $BATON_CONFIG');
      for (const name of ['beta', 'alpha'] as const) {
        await servers.succeed(name, 'baton daemon > $OWN/log 2>&1 &');
        await expect.poll(async () => (await servers.on(name, 'baton status')).text, PATIENTLY).toContain('gateway');
        // A route that is missing for a moment shows only at this rate.
        const cutOver = (): Promise<string> => servers.succeed(name, 'baton cutover --timeout 30');
        expect(await servers.lostPingsDuring(cutOver, far, 0.001)).toBe(0);
      }
      await vi.waitFor(() => servers.succeed('alpha', 'baton status --check'), PATIENTLY);
    }, far);
    expect(lost).toBe(0);
    expect(servers.spaces.alpha.ip('route show table all').match(/^default .*/gm)).toEqual([
      expect.stringContaining('proto 184'),
    ]);
    expect(servers.spaces.alpha.ip('-6 route show fe80::/64 dev eth0')).toMatch(/^fe80(?![^]*expires)/);
    await servers.succeed('alpha', 'baton node halt alpha');
    await expect.poll(() => servers.spaces.alpha.ip('route show table all'), PATIENTLY).not.toContain('default');
    await reaches(far);
    await servers.succeed('alpha', 'baton node run alpha');
    await expect.poll(() => servers.spaces.beta.ip('route show table all'), PATIENTLY).not.toContain('default');
    powerOffAlpha();
    await reaches(far);
  }

  describe.skipIf(!existsSync('/usr/sbin/keepalived'))('is imported and cut over without an edit', () => {
    test('with one public address', () => migrate(ONE_PUBLIC_ADDRESS, FAR_4));
    test('with a link-local address', () => migrate(LINK_LOCAL, FAR_6));
    test('with a link-local address on a virtual MAC', { tags: 'release' }, () =>
      migrate(`use_vmac\n${LINK_LOCAL}`, FAR_6),
    );
  });
});
