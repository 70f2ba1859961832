/**
 * Follows the migration page and the setup of a single server word for word, on servers that boot this host's Debian from
 * an overlay, with the shipped systemd units and the default timing. The output of each command must match the sample on the page.
 * BATON_DEB_VERBOSE=1 prints all output.
 *
 * In CI, test/docs/tutorial-steps.test.ts and test/cli/setup/gateway-kernel.test.ts cover this feature.
 * @module-tag release
 */

import { execFileSync } from 'node:child_process';
import { existsSync, rmdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { hasSystemd } from '../daemon/systemd.js';
import { DebianTestSite } from '../deb/site.js';
import { asRoot } from '../drivers/linux/inside.js';
import { createTempDirectory } from '../kit/directory.js';
import { readRepositoryFile, REPOSITORY_ROOT } from './markdown.js';
import { TutorialReader } from './tutorial-reader.js';
import { parseTutorial } from './tutorial-steps.js';

/** Disables this host's services and name servers in the overlay, and installs baton from the checkout, which is /srv/shared. */
const INSTALL = `set -e
mount -t overlay overlay -o "lowerdir=/,upperdir=$1/upper,workdir=$1/work" "$1/root"; cd "$1/root"
rm -rf etc/systemd/system etc/init.d etc/rc?.d etc/baton var/lib/baton var/lib/private/baton-tie-breaker var/log/journal root/.ssh etc/ssh/ssh_host_*
rm -f usr/local/bin/baton usr/bin/baton etc/hosts etc/resolv.conf
mkdir -p etc/systemd/system root/.ssh; : > etc/fstab; : > etc/machine-id
printf '127.0.0.1 localhost\\n10.77.0.1 alpha\\n10.77.0.2 beta\\n10.77.0.9 gamma\\n' > etc/hosts
printf '#!/bin/sh\\nexec %s /srv/shared/bin/baton.js "$@"\\n' "$3" > usr/bin/baton; chmod 755 usr/bin/baton
cp "$2"/docs/*.service etc/systemd/system/
systemctl -q --root=. mask systemd-udevd.service systemd-udev-trigger.service systemd-firstboot.service getty.target timers.target`;

/** Boots the pair and a third host, and removes them when the test ends. */
async function bootSite(nics: string[]): Promise<{ site: DebianTestSite; reader: TutorialReader }> {
  const folder = createTempDirectory('tutorial');
  // The upper layer of an overlay must not be inside its lower layer.
  execFileSync('mount', ['-t', 'tmpfs', 'tmpfs', folder]);
  const site = new DebianTestSite('/', folder, REPOSITORY_ROOT, nics);
  onTestFinished(async () => {
    await site.remove();
    execFileSync('umount', ['--lazy', folder]);
    rmdirSync(folder);
  });
  const gamma = site.addServer('gamma', 9);
  const servers = [site.alpha, site.beta, gamma];
  for (const { name } of servers) {
    execFileSync('unshare', [
      '--mount',
      'sh',
      '-c',
      INSTALL,
      '-',
      join(folder, name),
      REPOSITORY_ROOT,
      process.execPath,
    ]);
  }
  await Promise.all(servers.map((server) => server.boot()));
  site.alpha.run('ssh-keygen -q -t ed25519 -N "" -f /etc/ssh/ssh_host_ed25519_key; systemctl start ssh');
  site.allowSsh();
  site.allowSsh(gamma);
  return { site, reader: new TutorialReader(site.lan, servers) };
}

async function followSections(reader: TutorialReader, page: string, headings: string[]): Promise<void> {
  const sections = readRepositoryFile(page).split(/^## /m);
  for (const heading of headings) {
    const steps = parseTutorial(sections.find((section) => section.startsWith(heading)) ?? '');
    expect(steps, heading).not.toEqual([]);
    for (const step of steps) if (step.kind !== 'manual') await reader.type(step);
  }
}

test.runIf(asRoot && hasSystemd)(
  'a single server that is set up as the manual says survives a pulled cable',
  { timeout: 300_000 },
  async () => {
    const { site, reader } = await bootSite(['eth0', 'eth1']);
    await followSections(reader, 'docs/configuring/networks.md', ['Interface failover on a single server']);
    site.lan.ip('link set alpha-eth0 down');
    await expect
      .poll(() => reader.run('client', 'ping -c 1 10.77.0.1'), { timeout: 30_000 })
      .toMatchObject({ ok: true });
  },
);

const keepalivedConfig = (priority: number): string => `vrrp_instance web {
  interface eth0
  virtual_router_id 51
  priority ${priority}
  virtual_ipaddress {
    10.77.0.100/24
  }
}`;

test.runIf(asRoot && hasSystemd && existsSync('/usr/sbin/keepalived'))(
  'the migration guide leads from keepalived to a pair with a tie-breaker, and back, without losing a ping',
  async () => {
    const { site, reader } = await bootSite(['eth0']);
    const follow = (...headings: string[]): Promise<void> =>
      followSections(reader, 'docs/deploying/migrating.md', headings);
    for (const [node, priority] of [
      [site.alpha, 150],
      [site.beta, 100],
    ] as const) {
      node.run(`echo '${keepalivedConfig(priority)}' > /etc/keepalived/keepalived.conf`);
      node.run('echo "APT::Get::Assume-Yes true;" > /etc/apt/apt.conf.d/yes; systemctl enable --now keepalived');
      await vi.waitFor(() => expect(site.alpha.run('ip -4 address')).toContain('10.77.0.100'), {
        timeout: 30_000,
        interval: 300,
      });
    }
    const pings = await site.pingDuring('10.77.0.100', async () => {
      await site.alpha.runAsync('baton import /etc/keepalived/keepalived.conf');
      await follow('1.', '2.', '3.');
      // The guide offers this way back before the cluster has formed.
      await site.beta.runAsync('baton cutover && baton cutover --back && systemctl is-active keepalived');
      await follow('4.', '5.', 'Going back', '4.');
    });
    expect(pings.sent).toBeGreaterThan(0);
    // The last ping may be on its way when the client stops.
    expect(pings.lost).toBeLessThanOrEqual(1);
    await follow('6.');
    await reader.type({
      kind: 'command',
      hosts: ['beta'],
      line: 'baton status --check',
      sample: 'voters: alpha, beta, the arbiter',
    });
  },
  600_000,
);
