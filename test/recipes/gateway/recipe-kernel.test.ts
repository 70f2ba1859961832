/**
 * Follows the gateway recipe on two fresh Debian servers. The tests of one site continue from each other.
 * `npm run test:vm gateway` repeats the faults on Debian 12's kernel, and `npm run bench -- gateway` measures them.
 *
 * Proves: docs/recipes/nat-gateway.md
 */

import { writeFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { hasSystemd } from '../../daemon/systemd.js';
import { replaced } from '../../vm/recipe/page.js';
import { PATIENCE, reasonToSkip } from '../sample-lab.js';
import { ALL_FAULTS, GatewayClient } from './client.js';
import { GatewaySite, RECIPE } from './site.js';

const LONG = 600_000;
const RELEASE = { tags: 'release', timeout: LONG };
const reason = hasSystemd ? reasonToSkip('mmdebstrap') : 'needs systemd and cgroup2';

describe.skipIf(reason)(`the gateway recipe ${reason ?? ''}`, { timeout: LONG }, () => {
  let site: GatewaySite;
  let client: GatewayClient;

  beforeAll(async () => {
    site = new GatewaySite();
    client = new GatewayClient(site);
    await site.setUp();
    await site.startBaton();
    await client.startDownloads();
  }, LONG);
  afterAll(() => site.destroy());

  test('a client keeps its downloads and its default route while the active server reboots', () =>
    client.survive('reboot'));

  test.for(ALL_FAULTS)('it keeps them through the fault %s', RELEASE, (fault) => client.survive(fault));

  test("neither server mistakes the provider's fe80::1 for its own, or lets its link-local route expire", async () => {
    for (const { host } of site.servers) {
      expect(await host.run('baton check --host')).not.toContain('fe80::1');
      expect(await host.run('ip -6 route show fe80::/64 dev eth0')).toBe(
        'fe80::/64 proto kernel metric 256 pref medium',
      );
    }
  });

  test(
    'OpenVPN answers from the virtual IP only with multihome, and a client reconnects after a move',
    RELEASE,
    async () => {
      const options = /```text\n(multihome[^`]*)```/.exec(RECIPE)![1]!;
      const key = site.provider.run('openvpn', '--genkey', 'secret');
      const common = `dev null\ncipher AES-256-CBC\n<secret>\n${key}</secret>\n`;
      const serveWith = async (lines: string): Promise<void> => {
        for (const { host } of site.servers) {
          await host.write('/etc/openvpn/vpn.conf', common + lines);
          await host.run('systemctl stop vpn || true; systemd-run --collect --unit vpn openvpn /etc/openvpn/vpn.conf');
        }
      };
      for (const { host } of site.servers) {
        await host.run('apt install openvpn; nft insert rule inet gateway input udp dport 1194 accept');
      }
      await serveWith(replaced(options, 'multihome\n', ''));
      writeFileSync(`${site.folder}/vpn.conf`, `${common}remote 203.0.113.100\nnobind\nkeepalive 2 10\n`);
      const vpn = site.spawn(site.provider, 'sh', '-c', `openvpn ${site.folder}/vpn.conf >&2`);
      await expect.poll(() => vpn.stderrTail, PATIENCE).toContain('Incoming packet rejected');
      await serveWith(options);
      await expect.poll(() => vpn.stderrTail, PATIENCE).toContain('Initialization Sequence Completed');
      await client.survive('move');
      await expect
        .poll(() => site.active!.host.run('journalctl --unit vpn'), PATIENCE)
        .toContain('Peer Connection Initiated');
    },
  );

  test('radvd withdraws the router only without the drop-in file', async () => {
    const { host } = site.active!;
    await host.run('systemctl restart radvd');
    await client.assertOnline();
    await host.run('systemctl revert radvd; systemctl restart radvd');
    await expect.poll(() => client.routeChanges, PATIENCE).toContain('Deleted default');
  });
});

test.skipIf(reason)('with one public address, a client survives the same faults', RELEASE, async () => {
  const site = new GatewaySite({ hasWanAddress: false });
  onTestFinished(() => site.destroy());
  const client = new GatewayClient(site);
  const routes = RECIPE.match(/- route: .*/g)!.map((route) => `\n      ${route}`);
  await site.setUp();
  await site.startBaton(
    RECIPE.replace(/(?<=eth1), address: \S+/g, '').replace(
      /::100\/64', net: wan }/,
      `$&${routes.join('')}\n    exclusive: false`,
    ),
  );
  await client.startDownloads();
  for (const fault of ALL_FAULTS) await client.survive(fault);
});
