/** Sets up a cluster on two hardened servers. Every remedy is taken from the message in which baton gives it. */

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { waitUntil } from '../kit/wait.js';
import { debPathPattern, DEB_VERSIONS, type DebTestStep } from './life-cycle.js';
import type { DebianMachine } from './machine.js';

const VIRTUAL_IP = '10.77.0.100';
const INIT = `baton init ${VIRTUAL_IP} --check command:/opt/check`;
const JOIN = `baton join admin@alpha --sudo --ssh "ssh -o 'ConnectTimeout 20'"`;
const ADMITTED = 'meta l4proto icmp accept; tcp dport 22 accept; tcp sport 22 accept;';
const HARDEN = `
for folder in /tmp /var/tmp /dev/shm /opt; do mount -t tmpfs -o noexec,nosuid,nodev tmpfs $folder; done
chmod 755 /opt
mount -o remount,noexec /run
groupadd -g 1500 proc
mount -o remount,hidepid=2,gid=1500 /proc
printf '%s\\n' 'Defaults requiretty, umask=077' 'admin ALL=(ALL) NOPASSWD: ALL' > /etc/sudoers.d/site
nft 'table inet site {
  chain input { type filter hook input priority 0; policy drop; iif lo accept; ${ADMITTED} }
  chain output { type filter hook output priority 0; policy drop; oif lo accept; ${ADMITTED} }
}'`;
const START_SERVICE = `
printf '#!/bin/sh\\n' > /opt/check; chmod 700 /opt/check
install /bin/sleep /usr/local/bin/ledgerd
systemd-run --unit ledgerd --uid nobody /usr/local/bin/ledgerd infinity`;

const run = (on: DebianMachine, line: string): string => on.run(`umask 077; ${line}`);

/** Runs a command that may fail, and returns the groups of the pattern, which its output must match. */
function readAdvice(on: DebianMachine, line: string, pattern: RegExp): string[] {
  const output = run(on, `${line} || true`);
  if (process.env['BATON_DEB_VERBOSE'] === '1') console.log(`${on.name}# ${line}\n${output}`);
  assert.match(output, pattern);
  return pattern.exec(output)!.slice(1);
}

function followNoexecAdvice(on: DebianMachine, line: string): void {
  const [command] = readAdvice(on, line, /is on \/opt, which is mounted with noexec.* run: (.*)/);
  run(on, command!);
}

const waitUntilHealthy = (on: DebianMachine): Promise<unknown> =>
  waitUntil(`${on.name} is healthy`, () => on.try('baton status --check').ok);

const hasAlarm = (on: DebianMachine, code: string): boolean => on.try('baton status --json').text.includes(`"${code}"`);

export const HARDENED_STEPS: Record<string, DebTestStep> = {
  async 'the package installs on hardened servers, and lists its components'({ alpha, beta }) {
    for (const on of [alpha, beta]) {
      for (const line of [HARDEN, START_SERVICE, `dpkg -i ${debPathPattern(DEB_VERSIONS.first)}`]) run(on, line);
    }
    const components = alpha.run('cat /usr/share/doc/baton/sbom.cdx.json');
    for (const name of ['"pkg:npm/yaml@', '"cpe:2.3:a:nodejs:node.js:', '"cpe:2.3:a:openssl:openssl:']) {
      assert.ok(components.includes(name), `The bill of materials lacks ${name}`);
    }
  },

  async 'init names the noexec mount'({ alpha }) {
    followNoexecAdvice(alpha, INIT);
    run(alpha, INIT);
  },

  async 'join names requiretty, the noexec mount and the firewall'({ alpha, beta }) {
    const [exemption] = readAdvice(beta, JOIN, /add the line: (.*)/);
    run(alpha, `echo '${exemption}' >> /etc/sudoers`);
    followNoexecAdvice(beta, JOIN);
    const [rule] = readAdvice(beta, JOIN, /add "([^"]+)" to the output chain.*in and out on both hosts/s);
    for (const on of [alpha, beta]) {
      for (const chain of ['input', 'output']) run(on, `nft add rule inet site ${chain} ${rule}`);
    }
    run(beta, JOIN);
    await waitUntilHealthy(alpha);
  },

  async 'hidepid is only a note until a process check is applied'({ alpha }) {
    readAdvice(alpha, 'baton doctor', /^note .*hidepid/m);
    run(alpha, String.raw`sed -i -E 's|^( *)- .*command:.*|&\n\1- process: ledgerd|' /etc/baton/cluster.yaml`);
    readAdvice(alpha, 'cat /etc/baton/cluster.yaml', /process: ledgerd/);
    readAdvice(alpha, 'baton apply', /hidepid.*SupplementaryGroups/s);
    readAdvice(alpha, 'baton events', /login unknown/);
    readAdvice(alpha, 'baton status', /hidepid/);
  },

  async "the doctor's drop-in repairs the process check"({ alpha, beta }) {
    for (const on of [alpha, beta]) {
      assert(hasAlarm(on, 'processes-hidden'));
      const [section, setting, path, command] = readAdvice(
        on,
        'baton doctor',
        /fix: .*the lines "(.+?)" and "(.+?)" to (\S+), and run "(.+?)"/,
      );
      run(on, `mkdir -p $(dirname ${path}); printf '%s\\n' '${section}' '${setting}' > ${path}; ${command}`);
    }
    for (const on of [alpha, beta]) await waitUntilHealthy(on);
  },

  async 'the virtual IP fails over when the service stops'({ alpha, beta, lan }) {
    const holds = (on: DebianMachine): boolean => on.run('ip address').includes(` ${VIRTUAL_IP}/`);
    const [active, standby] = holds(alpha) ? [alpha, beta] : [beta, alpha];
    run(active, 'systemctl stop ledgerd');
    await waitUntil('the address moves', () => holds(standby) && !holds(active));
    const ping = ['netns', 'exec', lan.name, 'ping', '-c', '1', '-w', '5', VIRTUAL_IP];
    assert.equal(spawnSync('ip', ping).status, 0);
    run(active, START_SERVICE);
  },

  async 'plain hidepid=2 and an ordinary /proc need no drop-in, and cause no warning'({ alpha }) {
    run(alpha, 'mount -o remount,hidepid=2,gid=0 /proc; rm /etc/systemd/system/batond.service.d/hidepid.conf');
    run(alpha, 'systemctl daemon-reload; systemctl restart batond');
    for (const hidepid of [2, 0]) {
      run(alpha, `mount -o remount,hidepid=${hidepid},gid=0 /proc`);
      await waitUntilHealthy(alpha);
      assert.doesNotMatch(run(alpha, 'baton doctor; baton check --host'), /hidepid|noexec|outgoing/);
    }
  },

  async 'only the node that refuses heartbeats raises the alarm, until it is repaired'({ alpha, beta }) {
    run(beta, 'nft flush chain inet site output');
    await waitUntil('the alarm is raised', () => hasAlarm(beta, 'heartbeats-refused'));
    assert(!hasAlarm(alpha, 'heartbeats-refused'));
    readAdvice(beta, 'baton status', /outgoing/);
    const [rule] = readAdvice(beta, 'baton doctor', /add "([^"]+)" to the output chain/);
    run(beta, `nft add rule inet site output ${rule}`);
    await waitUntil('the alarm ends', () => !hasAlarm(beta, 'heartbeats-refused'));
  },
};
