/**
 * Follows both tutorials and the migration guide word for word, on servers that boot this host's Debian from an overlay, with the shipped
 * systemd units and the default timing. The output of each command must match the sample on the page.
 * BATON_TUTORIAL_VERBOSE=1 prints all output.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, rmdirSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { hasSystemd } from '../daemon/systemd.js';
import type { DebianMachine, CommandOutcome } from '../deb/machine.js';
import { DebianTestSite } from '../deb/site.js';
import { asRoot } from '../drivers/linux/inside.js';
import { readRepositoryFile, REPOSITORY_ROOT } from './markdown.js';
import { missingSampleLines, parseTutorial, type TutorialStep } from './tutorial-steps.js';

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

/** A reader repeats these commands until they show the expected state. All others must succeed at once. */
const READ_ONLY = /^(?:baton (?:status|why)|curl|ping|ip -4)\b/;

/** Boots the named servers, and removes them when the test ends. */
async function bootSite(
  names: string[],
  nics: string[],
): Promise<{ site: DebianTestSite; servers: Map<string, DebianMachine> }> {
  const folder = mkdtempSync(join(tmpdir(), 'baton-tutorial-'));
  // The upper layer of an overlay must not be inside its lower layer.
  execFileSync('mount', ['-t', 'tmpfs', 'tmpfs', folder]);
  const site = new DebianTestSite('/', folder, REPOSITORY_ROOT, nics);
  onTestFinished(async () => {
    await site.remove();
    execFileSync('umount', ['--lazy', folder]);
    rmdirSync(folder);
  });
  const all = [site.alpha, site.beta, site.addServer('gamma', 9)];
  const servers = all.filter(({ name }) => names.includes(name));
  for (const { name } of servers)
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
  await Promise.all(servers.map((server) => server.boot()));
  return { site, servers: new Map(servers.map((server) => [server.name, server])) };
}

async function bootPairAndThirdHost(): ReturnType<typeof bootSite> {
  const { site, servers } = await bootSite(['alpha', 'beta', 'gamma'], ['eth0']);
  site.alpha.run('ssh-keygen -q -t ed25519 -N "" -f /etc/ssh/ssh_host_ed25519_key; systemctl start ssh');
  site.allowSsh();
  site.allowSsh(servers.get('gamma'));
  return { site, servers };
}

/**
 * Runs a command on the client. The time limit ends a connection attempt that would otherwise wait for a TCP
 * retransmission.
 */
function runOnClient({ lan }: DebianTestSite, line: string): CommandOutcome {
  const args = ['netns', 'exec', lan.name, 'timeout', '0.5', 'sh', '-c', line];
  const { status, stdout } = spawnSync('ip', args, { encoding: 'utf8', env: { PATH: process.env['PATH'] } });
  return { ok: status === 0, text: stdout };
}

async function perform(step: TutorialStep, site: DebianTestSite, servers: Map<string, DebianMachine>): Promise<void> {
  switch (step.kind) {
    case 'cable':
      return void site.lan.ip(`link set alpha-${step.nic} ${step.connected ? 'up' : 'down'}`);
    case 'power':
      return step.on ? site.restorePower(servers.get(step.host)!) : site.cutPower(servers.get(step.host)!);
    case 'append':
      for (const host of step.hosts) servers.get(host)!.run(`cat >> ${step.path} <<'END'\n${step.text}\nEND`);
      return;
    case 'command': {
      const { line, sample = '' } = step;
      const run = async (host: string): Promise<string> => {
        const { ok, text } = host === 'client' ? runOnClient(site, line) : await servers.get(host)!.tryAsync(line);
        const transcript = `${host}# ${line}\n${text}`;
        expect({ ok, missing: missingSampleLines(sample, text) }, transcript).toEqual({ ok: true, missing: [] });
        return transcript;
      };
      const transcripts = await Promise.all(
        step.hosts.map((host) =>
          READ_ONLY.test(line) ? vi.waitFor(() => run(host), { timeout: 30_000, interval: 300 }) : run(host),
        ),
      );
      if (process.env['BATON_TUTORIAL_VERBOSE'] === '1') console.log(transcripts.join('\n'));
    }
  }
}

const readGuide = (page: string): string => readRepositoryFile(`docs/getting-started/${page}.md`);
const stepsOf = (page: string): TutorialStep[] => parseTutorial(readGuide(page));

const hardwareActions = (steps: TutorialStep[]): TutorialStep[] =>
  steps.filter(({ kind }) => kind === 'cable' || kind === 'power');

test.runIf(asRoot && hasSystemd)(
  'the setup from the single-server tutorial survives a pulled cable',
  async () => {
    const steps = stepsOf('tutorial-nic-failover');
    expect(hardwareActions(steps)).toMatchObject([{ connected: false }, { connected: true }]);
    const { site, servers } = await bootSite(['alpha'], ['eth0', 'eth1']);
    for (const step of steps) await perform(step, site, servers);
  },
  300_000,
);

test.runIf(asRoot && hasSystemd)(
  'the setup from the two-node tutorial survives a power failure and, with its arbiter, a frozen daemon',
  async () => {
    const steps = stepsOf('tutorial-cluster');
    expect(hardwareActions(steps)).toMatchObject([{ on: false }, { on: true }]);
    const { site, servers } = await bootPairAndThirdHost();
    for (const step of steps) await perform(step, site, servers);
  },
  300_000,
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
    const sections = readGuide('migrating').split(/^## /m);
    const { site, servers } = await bootPairAndThirdHost();
    const follow = async (...headings: string[]): Promise<void> => {
      for (const heading of headings) {
        const steps = parseTutorial(sections.find((section) => section.startsWith(heading)) ?? '');
        expect(steps, heading).not.toEqual([]);
        for (const step of steps) await perform(step, site, servers);
      }
    };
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
    await perform(
      { kind: 'command', hosts: ['beta'], line: 'baton status --check', sample: 'voters: alpha, beta, the arbiter' },
      site,
      servers,
    );
  },
  600_000,
);
