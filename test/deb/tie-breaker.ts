/** Gives a running pair a tie-breaker on a third server in another subnet, with `baton join` and the shipped unit. */

import assert from 'node:assert/strict';
import { waitUntil } from '../kit/wait.js';
import { DEB_VERSIONS, debPathPattern, homeOfDaemon, show, waitUntilHealthy, type DebTestStep } from './life-cycle.js';
import type { DebianMachine } from './machine.js';
import type { DebianTestSite } from './site.js';

const UNIT = 'baton-tie-breaker';
const STATE = '/var/lib/private/baton-tie-breaker';
const JOIN = 'baton join alpha --tie-breaker';
const PACKAGES = `
quorum: none
packages: { web: { nodes: [alpha, beta], resources: [{ address: 10.77.0.100, net: public }] } }
`;

let gamma: DebianMachine;

const serves = (on: DebianMachine): boolean => on.try("ip -o address | grep -F ' 10.77.0.100/'").ok;
const waitForOutput = (on: DebianMachine, line: string, pattern: RegExp): Promise<void> =>
  waitUntil(`${line} on ${on.name} prints ${pattern}`, () => pattern.test(on.try(line).text));

/** Waits until the tie-breaker holds a record and the nodes have no alarm. */
async function waitUntilVoting({ alpha, beta }: DebianTestSite): Promise<void> {
  await waitUntil('the tie-breaker has a record', () => gamma.try(`grep -q '"value":"' ${STATE}/*.record`).ok);
  for (const on of [alpha, beta]) {
    await waitForOutput(on, 'baton status', /arbiter \(tie-breaker\) reachable/);
    await waitUntilHealthy(on);
  }
}

export const TIE_BREAKER_STEPS: Record<string, DebTestStep> = {
  async 'a pair runs with quorum: none, and a third server boots in another subnet'(site) {
    const { alpha, beta, lan } = site;
    gamma = site.addServer('gamma', 9);
    await gamma.boot();
    lan.ip('address add 10.99.0.254/24 dev lan');
    lan.run(
      'sysctl',
      '-qw',
      'net.ipv4.ip_forward=1',
      'net.ipv4.conf.all.send_redirects=0',
      'net.ipv4.conf.lan.send_redirects=0',
    );
    gamma.run(
      'ip -4 address flush eth0; ip address add 10.99.0.9/24 dev eth0; ip route replace default via 10.99.0.254',
    );
    site.allowSsh(gamma);
    alpha.run('cat .ssh/authorized_keys > ~admin/.ssh/authorized_keys');
    for (const on of [alpha, beta, gamma]) on.run(`apt-get install -y ${debPathPattern(DEB_VERSIONS.first)}`);
    assert.deepEqual([show(gamma, 'ActiveState', UNIT), show(gamma, 'UnitFileState', UNIT)], ['inactive', 'disabled']);
    // The default timing applies, even if the test runs on a virtual machine.
    alpha.run('baton discover --cluster shop --write; baton keygen; sed -i /^timing:/d /etc/baton/cluster.yaml');
    beta.run('baton join alpha');
    alpha.run(`echo '${PACKAGES}' >> /etc/baton/cluster.yaml`);
    beta.run('baton join alpha');
    for (const on of [alpha, beta]) on.run('systemctl enable --now batond');
    await waitUntil('alpha serves', () => serves(alpha));
  },

  async 'one join starts the tie-breaker and activates it, without downtime'(site) {
    const { alpha } = site;
    const { sent, lost } = await site.pingDuring('10.77.0.100', async () => {
      const join = "echo secret | script -eqc 'baton join admin@alpha --sudo --tie-breaker' /dev/null";
      const output = await gamma.runAsync(join);
      if (process.env['BATON_DEB_VERBOSE'] === '1') console.log(output);
      assert.match(output, /The tie-breaker 10\.99\.0\.9:7788 answers[^]*now uses this tie-breaker/);
    });
    assert(lost <= 1, `${lost} of ${sent} pings were lost`);
    assert.equal(gamma.run('ls -A /etc/baton'), 'tie-breaker.key');
    assert.match(gamma.try('baton status').text, /This host is a tie-breaker/);
    await waitUntilVoting(site);
    assert.doesNotMatch(alpha.run('baton doctor'), /tie-breaker/);
    assert.match(alpha.run('baton what-if power-off alpha'), /beta/);
  },

  async 'the service runs as an unprivileged user in its sandbox'() {
    const status = gamma.run(`cat /proc/${show(gamma, 'MainPID', UNIT)}/status`);
    for (const line of [/^Uid:\t[1-9]/m, /^CapBnd:\t0+$/m, /^NoNewPrivs:\t1$/m, /^Seccomp:\t2$/m]) {
      assert.match(status, line);
    }
    assert.equal(gamma.run(`systemd-analyze verify ${UNIT}.service; systemctl is-enabled ${UNIT}`), 'enabled');
    const exposure = gamma.run(`systemd-analyze security ${UNIT} | tail -1 | grep -o '[0-9.]\\{3,\\}'`);
    return `exposure ${exposure}, ${/^VmRSS:\s*(.*)$/m.exec(status)![1]} resident`;
  },

  async 'a key rotation cannot finish until the tie-breaker has joined again'(site) {
    const { alpha, beta } = site;
    const copyKey = (): string => beta.run('scp alpha:/etc/baton/cluster.key /etc/baton/cluster.key');
    assert.match(alpha.run('baton keygen --rotate'), /The tie-breaker needs the new key too/);
    copyKey();
    await waitForOutput(alpha, 'baton keygen --rotate --finish', /is not set up for the new key/);
    gamma.run(JOIN);
    alpha.run('baton keygen --rotate --finish');
    copyKey();
    gamma.run(JOIN);
    for (const on of [alpha, beta]) on.run('systemctl restart batond');
    await waitUntilVoting(site);
  },

  async 'the tie-breaker recovers from a damaged record, a restored record and a full disk'(site) {
    const { alpha } = site;
    gamma.run(`systemctl stop ${UNIT}; echo damaged > ${STATE}/tie-breaker.record; systemctl start ${UNIT}`);
    await waitUntilVoting(site);
    gamma.run(`cp ${STATE}/tie-breaker.record backup`);
    alpha.run('baton package move web --to beta; baton package move web --to alpha');
    await waitUntil('the record changes', () => !gamma.try(`cmp backup ${STATE}/tie-breaker.record`).ok);
    gamma.run(`systemctl stop ${UNIT}; cat backup > ${STATE}/tie-breaker.record; systemctl start ${UNIT}`);
    const statuses = 'baton status; ssh alpha baton status';
    await waitForOutput(site.beta, statuses, /restored from an older backup[^]*baton arbiter clear --force/);
    alpha.run('baton arbiter clear --force');
    await waitUntilVoting(site);
    gamma.run(`systemctl stop ${UNIT}; mount -t tmpfs -o size=4k,mode=700 tmpfs ${STATE}`);
    gamma.run(`head -c 4096 /dev/zero > ${STATE}/filler; systemctl start ${UNIT}`);
    await waitForOutput(site.beta, statuses, /its disk is full/);
    assert(serves(alpha));
    gamma.run(`mount -o remount,size=1m ${STATE}`);
    await waitUntilVoting(site);
    gamma.run(`systemctl stop ${UNIT}; cp ${STATE}/*.record backup; umount ${STATE}`);
    gamma.run(`cat backup > ${STATE}/tie-breaker.record; systemctl start ${UNIT}`);
  },

  async 'baton apply moves the cluster to a disk arbiter and back to the tie-breaker, without downtime'(site) {
    const { alpha } = site;
    const { sent, lost } = await site.pingDuring('10.77.0.100', async () => {
      alpha.run("sed -i 's|^quorum:.*|quorum: { arbiter: { disk: /srv/shared/arbiter } }|' /etc/baton/cluster.yaml");
      await alpha.runAsync('baton arbiter init; baton apply');
      assert.match(await gamma.runAsync(JOIN), /now uses this tie-breaker/);
      await waitUntilVoting(site);
    });
    assert(lost <= 1, `${lost} of ${sent} pings were lost`);
    return `${lost} of ${sent} pings lost`;
  },

  async 'an upgrade restarts the tie-breaker, which then lets beta take over from alpha'(site) {
    const before = homeOfDaemon(gamma, UNIT);
    gamma.run(`apt-get install -y ${debPathPattern(DEB_VERSIONS.next)}`);
    await waitUntilVoting(site);
    assert.notEqual(homeOfDaemon(gamma, UNIT), before);
    await site.cutPower(site.alpha);
    await waitUntil('beta serves', () => serves(site.beta));
  },

  async 'removal stops the tie-breaker, and a purge deletes its record'() {
    gamma.run('apt-get remove -y baton');
    assert.equal(show(gamma, 'ActiveState', UNIT), 'inactive');
    gamma.run(`apt-get install -y ${debPathPattern(DEB_VERSIONS.next)}`);
    assert.equal(show(gamma, 'ActiveState', UNIT), 'active');
    gamma.run('apt-get purge -y baton');
    assert.equal(gamma.run('find /var/lib /etc/systemd -name "baton-tie-breaker*"'), '');
  },
};
