/**
 * Tests interface failover under Debian 13's systemd-networkd, which installs radvd's routes with nexthop objects. The
 * tests run in sequence and share one server.
 *
 * In CI, test/core/takeover/switch/advertised.test.ts covers this feature.
 * @module-tag release
 */

import { spawn, type ChildProcess } from 'node:child_process';
import { copyFileSync, existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { packageRoot } from '../../src/config/version.js';
import { hasSystemd } from '../daemon/systemd.js';
import { asRoot, Namespace } from '../drivers/linux/inside.js';
import { createTempDirectory, removeDirectory } from '../kit/directory.js';
import { debianRoot } from './root.js';
import { DebianTestSite } from './site.js';

const canRun = asRoot && hasSystemd && ['/usr/sbin/radvd', '/usr/bin/mmdebstrap'].every(existsSync);
const ADVERTISE_EVERY_S = 4;

const INSTALL = `mkdir -p /etc/baton
cat > /etc/systemd/network/eth0.network <<END
[Match]
Name=eth0
[Network]
Address=10.77.0.1/24
Address=fd77::1/64
Gateway=10.77.0.254
END
cat > /etc/baton/cluster.yaml <<END
cluster: shop
key: /etc/baton/key
nets:
  public: { heartbeat: public, targets: [10.77.0.254] }
nodes:
  alpha: { public: { primary: eth0, standby: [eth1], address: [10.77.0.1/24, 'fd77::1/64'] } }
packages:
  web: { nodes: [alpha], resources: [{ address: 'fd77::100', net: public }] }
END
(umask 077; head -c 32 /dev/urandom | od -An -tx1 | tr -d ' \\n' > /etc/baton/key)
ln -s /srv/shared/bin/baton.js /usr/bin/baton
cp /srv/shared/docs/{batond,baton-gate}.service /etc/systemd/system
systemctl daemon-reload
systemctl restart systemd-networkd`;

const radvdFile = (more: string): string => `interface lan {
  AdvSendAdvert on; MinRtrAdvInterval 3; MaxRtrAdvInterval ${ADVERTISE_EVERY_S}; AdvDefaultLifetime 1800;
  prefix fd77::/64 {};
  ${more}
};`;

describe.skipIf(!canRun)('systemd-networkd 257 (needs root, mmdebstrap and radvd)', { timeout: 120_000 }, () => {
  let site: DebianTestSite;
  let client: Namespace;
  let radvd: ChildProcess | undefined;

  const run = (line: string): Promise<string> => site.alpha.runAsync(line);
  const expectOutput = (line: string, pattern: RegExp): Promise<void> =>
    vi.waitFor(async () => expect(await run(line)).toMatch(pattern), { timeout: 40_000, interval: 1000 });
  const expectNetworkdRoute = (): Promise<void> => expectOutput('ip -6 route show default', /nhid .* eth0 proto ra/);

  async function expectServedOver(nic: string): Promise<void> {
    await expectOutput(`ip address show dev ${nic}`, /fd77::100\//);
    client.run('ping', '-c', '1', '-w', '5', 'fd77::100');
    expect(await run('ip route get fd88::50')).toContain(`dev ${nic}`);
  }

  beforeAll(async () => {
    site = new DebianTestSite(debianRoot('trixie', []), createTempDirectory('networkd'), fileURLToPath(packageRoot()));
    const { alpha, lan, folder } = site;
    client = new Namespace('deb', 'client');
    client.ip(`link add eth0 up type veth peer name wan netns ${lan.name}`);
    lan.ip('link set wan up');
    lan.ip('address add fd88::1/64 dev wan nodad');
    lan.ip('address add fd77::fe/64 dev lan nodad');
    lan.run('sysctl', 'net.ipv6.conf.all.forwarding=1');
    client.ip('address add fd88::50/64 dev eth0 nodad');
    client.ip('route add default via fd88::1');
    site.resetNetwork(alpha);
    const config = join(folder, 'radvd.conf');
    writeFileSync(config, radvdFile(''));
    const options = ['--nodaemon', '--logmethod=none', `--config=${config}`, `--pidfile=${folder}/radvd.pid`];
    radvd = spawn('ip', ['netns', 'exec', lan.name, 'radvd', ...options], { stdio: 'ignore' });
    mkdirSync(join(folder, 'alpha/upper/usr/bin'), { recursive: true });
    copyFileSync(process.execPath, join(folder, 'alpha/upper/usr/bin/node'));
    await alpha.boot();
    await run(INSTALL);
    await expectNetworkdRoute();
    await run('systemctl start batond');
    await expectServedOver('eth0');
    await expectOutput('baton status', /^HEALTHY/);
  }, 600_000);

  afterAll(async () => {
    radvd?.kill('SIGKILL');
    client.remove();
    await site.remove();
    removeDirectory(site.folder);
  });

  test('a remote client is served after a failover, and after the failback', async () => {
    site.lan.ip('link set alpha-eth0 down');
    await expectServedOver('eth1');
    await run('systemctl restart systemd-networkd');
    await expectServedOver('eth1');
    site.lan.ip('link set alpha-eth0 up');
    await expectServedOver('eth0');
    expect(await run('ip -6 route show default')).toMatch(/^default nhid .*$/);
  });

  test("a newly advertised route reaches the active standby, and networkd's own route stays", async () => {
    await run('baton link switch --net public');
    await expectServedOver('eth1');
    writeFileSync(join(site.folder, 'radvd.conf'), radvdFile('route fd99::/64 { AdvRouteLifetime 1800; };'));
    radvd!.kill('SIGHUP');
    await expectOutput('ip -6 route show fd99::/64', /dev eth1/);
    const changes = await run(`timeout ${2 * ADVERTISE_EVERY_S} ip -6 monitor route || true`);
    expect(changes).not.toMatch(/Deleted .*nhid/);
    await expectNetworkdRoute();
    await expectServedOver('eth1');
  });

  test('networkd can restart while either interface is active', async () => {
    for (const nic of ['eth1', 'eth0']) {
      if (nic === 'eth0') await run('baton link switch --net public');
      await run('systemctl restart systemd-networkd');
      await sleep(1000 * ADVERTISE_EVERY_S);
      await expectNetworkdRoute();
      await expectServedOver(nic);
    }
    expect(await run('ip -6 route show dev eth1')).not.toContain('via');
  });

  test("baton's tag on the virtual IP can be read", async () => {
    const module = '/srv/shared/dist/src/host/network/tagged-addresses.js';
    const tagged = await run(
      `node -e 'import("${module}").then((it) => console.log(...it.listTaggedIpv6Addresses()))'`,
    );
    expect(tagged.split(' ')).toContain('fd77::100');
    expect(tagged).not.toContain('fe80:');
  });

  test('the status warns while the kernel hides the gateway', async () => {
    await run('echo 0 > /proc/sys/net/ipv4/nexthop_compat_mode');
    await expectOutput('baton status', /eth1 is not ready.*nexthop_compat_mode/);
    await run('echo 1 > /proc/sys/net/ipv4/nexthop_compat_mode');
    await expectOutput('baton status', /^(?!.*nexthop_compat_mode)/s);
    site.lan.ip('link set alpha-eth0 down');
    await expectServedOver('eth1');
    site.lan.ip('link set alpha-eth0 up');
    await expectServedOver('eth0');
  });

  test('a network without a standby gets no such warning', async () => {
    await run('echo 0 > /proc/sys/net/ipv4/nexthop_compat_mode');
    await run(`sed -i 's/standby: .eth1., //' /etc/baton/cluster.yaml; baton apply --yes; systemctl restart batond`);
    await expectOutput('baton status', /^HEALTHY/);
    expect(await run('baton events')).not.toContain('not-moved');
  });
});
