/** Tests the life cycle of the Debian package on two servers. Each step depends on the previous ones. */

import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { waitUntil } from '../kit/wait.js';
import type { DebianMachine } from './machine.js';
import type { DebianTestSite } from './site.js';

/** One step of the test. It may return a measurement to print. */
export type DebTestStep = (site: DebianTestSite) => Promise<string | void>;

/** The versions of the two Debian packages in /srv/shared. */
export const DEB_VERSIONS = { first: '0.0.1-1', next: '0.0.2-1' };
export const debPathPattern = (version: string): string => `/srv/shared/baton_${version}_*.deb`;

export const ADDRESS = '10.77.0.100';
const ADDED = '10.77.0.101';
/**
 * This configuration uses every kind of process that batond starts: a health check, the disk arbiter's process, and the
 * keeper with a program that mounts.
 */
const PACKAGES = `
quorum: { arbiter: { disk: /srv/shared/arbiter } }
packages:
  web:
    nodes: [alpha, beta]
    exclusive: false
    checks: [{ command: [/usr/bin/test, -e, /tmp/well] }]
    resources:
      - { address: ${ADDRESS}, net: public }
      - exec: { start: [/usr/bin/mount, -t, tmpfs, web, /mnt], stop: [/usr/bin/umount, /mnt] }
      - service: [/usr/bin/sleep, infinity]
`;

export const show = (on: DebianMachine, name: string, unit = 'batond'): string =>
  on.run(`systemctl show --value -p ${name} ${unit}`);
export const homeOfDaemon = (on: DebianMachine, unit = 'batond'): string =>
  on.run(`readlink /proc/${show(on, 'MainPID', unit)}/exe`).replace('/bin/node', '');
export const serves = (on: DebianMachine): boolean =>
  on.try(`ip -o address | grep -F ' ${ADDRESS}/'; mountpoint /mnt; pidof sleep`).ok;

export async function waitUntilHealthy(on: DebianMachine): Promise<void> {
  await waitUntil(`baton status --check on ${on.name}`, async () => {
    await sleep(500);
    return on.try('baton status --check').ok;
  });
}

export async function formCluster({ alpha, beta }: DebianTestSite): Promise<void> {
  assert.match(beta.try('baton join alpha').text, /Run on that host: baton init ADDRESS$/);
  // The default timing applies, even if the test runs on a virtual machine.
  alpha.run('baton discover --cluster shop --write; baton keygen; sed -i /^timing:/d /etc/baton/cluster.yaml');
  assert.match(beta.try('baton join admin@alpha').text, /Log in as root, or add --sudo\.$/);
  assert.match(beta.try('baton join admin@alpha --sudo').text, /a password is required/);
  beta.run("echo secret | script -eqc 'baton join admin@alpha --sudo' /dev/null");
  alpha.run(`echo '${PACKAGES}' >> /etc/baton/cluster.yaml; baton arbiter init`);
  beta.run('baton join alpha');
  for (const on of [alpha, beta]) on.run('touch /tmp/well; baton check --host; systemctl enable --now batond');
  await waitUntil('alpha serves', () => serves(alpha));
  await waitUntilHealthy(alpha);
  alpha.run('baton test');
}

export const LIFE_CYCLE_STEPS: Record<string, DebTestStep> = {
  async 'the package installs without Node or a compiler, and starts no service'({ alpha, beta }) {
    for (const on of [alpha, beta]) {
      assert(!on.try('command -v node || command -v cc').ok);
      assert.match(on.run(`apt-get install -y ${debPathPattern(DEB_VERSIONS.first)}`), /batond was not started/);
      assert.deepEqual([show(on, 'ActiveState'), show(on, 'UnitFileState')], ['inactive', 'disabled']);
    }
    assert.equal(alpha.run('dpkg --verify baton; systemd-analyze verify batond.service baton-gate.service'), '');
  },

  async 'man pages and completion know the commands'({ alpha }) {
    assert.match(alpha.run('man baton-package-move'), /--to <value>/);
    const complete = 'COMP_WORDS=(baton package mo); COMP_CWORD=2; _baton_autocomplete; echo $COMPREPLY';
    assert.equal(alpha.run(`. /usr/share/bash-completion/completions/baton; ${complete}`), 'move');
    assert.equal(alpha.run(`zsh -c 'autoload compinit; compinit -D; echo $_comps[baton]'`), '_baton');
  },

  async 'the installed commands and the lab find their libraries and programs'({ alpha }) {
    assert.match(alpha.run('baton help status'), /USAGE/);
    assert.match(alpha.try('baton stauts < /dev/null').text, /is not a baton command/);
    alpha.run('baton scenario explore --seeds 1..2 --jobs 2');
    alpha.run('baton scenario run cable-pulled --on kernel --quiet --html drill.html');
  },

  'discover and join make a cluster that serves': formCluster,

  async 'batond runs sandboxed by its unit, and programs run outside the sandbox'({ alpha }) {
    const boundsOf = (pid: string): string =>
      alpha.run(`grep -E '^(NoNewPrivs|Seccomp):' /proc/${pid}/status | cut -f2 | xargs`);
    assert.equal(boundsOf(show(alpha, 'MainPID')), '1 2');
    assert.equal(boundsOf('$(pidof sleep)'), boundsOf('1'));
    assert.equal(alpha.run('cat /proc/sys/net/ipv4/conf/eth1/arp_ignore'), '1');
    const exposure = (unit: string): string =>
      alpha.run(`systemd-analyze security ${unit} | tail -1 | grep -o '[0-9.]\\{3,\\}'`);
    return `exposure of batond ${exposure('batond')}, of the gate ${exposure('baton-gate')}`;
  },

  async 'a reload applies the edited file on both nodes, and requires root'(site) {
    const { alpha, beta } = site;
    const program = alpha.run('pidof sleep');
    beta.run(`sed -i 's|^\\( *- { address: \\)${ADDRESS}\\(.*\\)|&\\n\\1${ADDED}\\2|' /etc/baton/cluster.yaml`);
    assert.match(beta.try('runuser -u nobody -- baton apply').text, /root/);
    const { sent, lost } = await site.pingDuring(ADDRESS, async () => {
      beta.run('systemctl reload batond');
      await waitUntil('alpha has written it', () => alpha.try(`grep -F ${ADDED} /etc/baton/cluster.yaml`).ok);
    });
    alpha.run(`ip -o address | grep -F ' ${ADDED}/'; systemctl reload batond`);
    assert.equal(alpha.run('pidof sleep'), program);
    assert(lost <= 1, `${lost} of ${sent} pings were lost`);
    return `${lost} of ${sent} pings lost`;
  },

  async 'an upgrade moves nothing, and batond keeps its own files until it is restarted'(site) {
    const { alpha, beta } = site;
    const [home, program] = [homeOfDaemon(alpha), alpha.run('pidof sleep')];
    const files = (): string => alpha.run(`find ${home} -type f -printf '%i %p\n' | sort | md5sum`);
    const before = files();
    const { sent, lost } = await site.pingDuring(ADDRESS, async () => {
      const pid = show(beta, 'MainPID');
      assert.doesNotMatch(beta.run(`apt-get install -y ${debPathPattern(DEB_VERSIONS.next)}`), /nftables/);
      assert.notEqual(show(beta, 'MainPID'), pid);
      await waitUntilHealthy(beta);
      alpha.run(`dpkg --unpack ${debPathPattern(DEB_VERSIONS.next)}`);
      assert.deepEqual([homeOfDaemon(alpha), files()], [home, before]);
      alpha.run('dpkg --configure baton');
      await waitUntilHealthy(alpha);
    });
    assert.equal(homeOfDaemon(alpha), alpha.run('readlink -e /usr/lib/baton/current'));
    assert(!alpha.try(`test -e ${home}`).ok, 'the former copy is still there');
    assert.equal(alpha.try('pidof sleep').text, program, `the package has moved; ${lost} of ${sent} pings were lost`);
    // The last ping may still be in flight when the client exits.
    assert(lost <= 1, `${lost} of ${sent} pings were lost`);
    return `${lost} of ${sent} pings lost; ${alpha.run('baton --version')}`;
  },

  async 'the keeper of the previous version can still stop its programs'({ alpha, beta }) {
    alpha.run('baton package move web --to beta');
    await waitUntil('beta serves', () => serves(beta));
    assert(!alpha.try('mountpoint /mnt || pidof sleep').ok);
  },

  async 'after a loss of power the gate and batond start by themselves'({ alpha }) {
    await alpha.end();
    await alpha.boot();
    alpha.run('touch /tmp/well');
    assert.deepEqual([show(alpha, 'ActiveState', 'baton-gate'), show(alpha, 'ActiveState')], ['active', 'active']);
    await waitUntilHealthy(alpha);
  },

  async 'removing baton moves the service to the other node, and a reinstalled node rejoins'({ alpha, beta }) {
    beta.run('apt-get remove -y baton; test -d /var/lib/baton; test ! -e /usr/lib/baton');
    assert.equal(show(beta, 'ActiveState'), 'inactive');
    assert.doesNotMatch(beta.run('nft list tables'), /baton/);
    await waitUntil('alpha serves', () => serves(alpha));
    beta.run(`apt-get install -y ${debPathPattern(DEB_VERSIONS.next)}`);
    await waitUntilHealthy(beta);
  },

  async 'a purge leaves /etc/baton alone, and says so'({ alpha, beta }) {
    for (const on of [beta, alpha]) {
      // A batond that was killed during a move leaves this table behind.
      on.run('systemctl stop batond; nft add table netdev baton');
      assert.match(on.run('apt-get purge -y baton'), /\/etc\/baton were kept/);
      assert.equal(
        on.run('find /etc /run /usr /var/lib -name "*baton*" -prune -not -path "/run/systemd/*"'),
        '/etc/baton',
      );
      assert.doesNotMatch(on.run('nft list tables'), /baton/);
      await waitUntil('no process is left', () => !on.try('pidof node baton-keeper sleep').ok);
    }
  },
};
