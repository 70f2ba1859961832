/**
 * Runs the shipped unit on a Debian guest with auditd and swap, which no namespace can have for itself. The standby node
 * and the client are namespaces of the same guest. For comparison, keepalived serves a second address with the same timeout.
 *
 * Proves: docs/samples/audit.rules
 */

import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { debianRoot } from '../deb/root.js';
import { assertThat, type VmCase, type VmFixture } from './case.js';
import { fetchGuestKernel } from './kernel.js';
import type { VirtualMachine } from './machine.js';
import { batonDisk, hostFiles, rootDisk, writeInitramfs } from './recipe/disks.js';

const CLUSTER = `cluster: shop
key: /etc/baton/cluster.key
quorum: none
nets: { public: { heartbeat: public } }
nodes:
  alpha: { public: { primary: eth0, address: 10.77.0.1/24 } }
  beta: { public: { primary: eth0, address: 10.77.0.2/24 } }
packages: { web: { nodes: [alpha, beta], resources: [{ address: 10.77.0.100, net: public }] } }
`;

const keepalivedFile = (priority: number): string => `vrrp_instance peer {
  version 3
  interface eth0
  virtual_router_id 51
  priority ${priority}
  advert_int 0.28
  virtual_ipaddress {
    10.77.0.101/24
  }
}
`;

const START = `
ip netns add client; ip netns add beta
ip -n client link add lan up type bridge; ip -n client address add 10.77.0.254/24 dev lan
ip -n client link add alpha up master lan type veth peer eth0 netns 1
ip -n client link add beta up master lan type veth peer eth0 netns beta
ip link set eth0 up; ip -n beta link set eth0 up
mkswap -q /dev/vdc; swapon /dev/vdc
# The guest's clock skips ahead while it waits for a disk, which would make every vote late.
mkdir /var/lib/baton; mount -t tmpfs state /var/lib/baton
systemctl start batond
# This is batond's share of a slow and busy disk.
systemctl set-property batond 'IOReadIOPSMax=/dev/vdc 100'
systemd-run -q -p MemorySwapMax=0 ip netns exec beta baton daemon --node beta --run-dir /run/beta --state-dir /run/beta-state
sleep 20; ip address | grep -q 10.77.0.100 || baton package move web --to alpha
cp /etc/alpha.conf /etc/keepalived/keepalived.conf; systemctl start keepalived
systemctl set-property keepalived 'IOReadIOPSMax=/dev/vdc 100'; sleep 2
systemd-run -q -u standby -p MemorySwapMax=0 ip netns exec beta keepalived -nlG -f /etc/beta.conf -p /run/beta.pid -r /run/beta-vrrp.pid
sleep 3; systemctl -q is-active standby; ip address | grep -q 10.77.0.101`;

const COUNT_RECORDS = `sleep 1; before=$(wc -l < /var/log/audit/audit.log); sleep 5
echo $(($(wc -l < /var/log/audit/audit.log) - before))`;

/** The job uses more memory than the guest has. */
const PRESSURE = `
for host in 100 101; do
  systemd-run -q --scope -p MemorySwapMax=0 ip netns exec client chrt -f 20 ping -q -i 0.05 10.77.0.$host > /run/ping-$host &
done; sleep 2
node -e 'const memory = Buffer.alloc(600e6); for (let pass = 1; pass < 4; pass++) for (let at = 0; at < memory.length; at += 4096) memory[at] = pass'
sleep 2; kill -INT $(jobs -p); wait; cat /run/ping-100
grep VmSwap /proc/$(systemctl show --value -p MainPID batond)/status || echo batond is restarting
grep pswpout /proc/vmstat; ip -o address`;

function bootDebian(fixture: VmFixture): Promise<VirtualMachine> {
  const kernel = fetchGuestKernel('6.1');
  const path = (name: string): string => join(fixture.folder, name);
  const files = hostFiles({ name: 'alpha', address: '10.77.0.1', masked: [] }, {});
  files.text('etc/baton/cluster.yaml', CLUSTER);
  files.text('etc/baton/cluster.key', 'ba'.repeat(32), 0o600);
  files.text('etc/alpha.conf', keepalivedFile(150));
  files.text('etc/beta.conf', keepalivedFile(100));
  for (const [name, script] of Object.entries({ start: START, 'count-records': COUNT_RECORDS, pressure: PRESSURE })) {
    files.text(`usr/local/bin/${name}`, `#!/bin/bash -e\n${script}\n`, 0o755);
  }
  writeInitramfs(path('debian.cpio'), kernel, files);
  const root = rootDisk(debianRoot('bookworm', ['udev', 'kmod', 'procps', 'auditd', 'keepalived']), kernel);
  execFileSync('cp', ['--sparse=always', root, path('root.img')]);
  execFileSync('truncate', ['--size', '1G', path('swap.img')]);
  const disks = [path('root.img'), batonDisk(path('baton')), path('swap.img')];
  return fixture.boot('alpha', { image: path('debian.cpio'), disks, memoryMb: 640 });
}

const doctorFinds = async (guest: VirtualMachine, what: string): Promise<boolean> =>
  (await guest.run('baton doctor --json')).text.includes(`"${what}"`);

async function testAuditRule(guest: VirtualMachine, fixture: VmFixture): Promise<void> {
  const idle = Number(await guest.runOrThrow('count-records'));
  assertThat(idle === 0 && !(await doctorFinds(guest, 'audit-log')), `an idle node writes ${idle} records`);
  // Without lo, the lease is renewed with transactions.
  await guest.runOrThrow('ip link set lo down');
  const before = Number(await guest.runOrThrow('count-records'));
  assertThat(before > 0 && (await doctorFinds(guest, 'audit-log')), `doctor does not report ${before} records`);
  await guest.runOrThrow(
    'sed "s|exe=.*|exe=/srv/shared/node|" /srv/shared/examples/audit.rules > /etc/audit/rules.d/baton.rules && augenrules --load',
  );
  const after = Number(await guest.runOrThrow('count-records'));
  fixture.report(`audit records in 5 s with lo down: ${before} without the rule, and ${after} with it`);
  assertThat(after === 0 && !(await doctorFinds(guest, 'audit-log')), 'the rule does not settle the problem');
  await guest.runOrThrow('nft add table inet other && sleep 2 && grep -q table=other /var/log/audit/audit.log');
  await guest.runOrThrow('ip link set lo up');
}

async function applyPressure(guest: VirtualMachine) {
  const text = await guest.runOrThrow('pressure');
  const figure = (pattern: RegExp): number => Number(pattern.exec(text)?.[1]);
  const sent = figure(/(\d+) packets transmitted/);
  assertThat(sent > 0 && figure(/pswpout (\d+)/) > 0, `the guest did not swap under a client's pings:\n${text}`);
  const hasAddress = text.includes(' 10.77.0.100/');
  return { sent, lost: sent - figure(/(\d+) received/), swappedKib: figure(/VmSwap:\s*(\d+)/), hasAddress };
}

async function describeKeepalived(guest: VirtualMachine): Promise<string> {
  const pings = await guest.runOrThrow('grep transmitted /run/ping-101');
  const takeovers = await guest.run("journalctl -u standby | grep -c 'Entering MASTER'");
  return `keepalived beside it: ${pings.trim()}; ${takeovers.text.trim()} takeovers so far`;
}

export const HOST_POLICY_CASE: VmCase = {
  name: 'audit-and-swap',
  title: 'the sample rule keeps batond out of the audit log, and its unit keeps it out of swap',
  run: async (fixture) => {
    const guest = await bootDebian(fixture);
    await guest.runOrThrow('start');
    await testAuditRule(guest, fixture);
    const shipped = await applyPressure(guest);
    fixture.report(`with the shipped unit: ${JSON.stringify(shipped)}`);
    fixture.report(await describeKeepalived(guest));
    assertThat(shipped.hasAddress && shipped.lost === 0 && shipped.swappedKib === 0, 'the pressure affected batond');
    await guest.runOrThrow('systemctl set-property batond MemorySwapMax=infinity');
    fixture.report(`with swap allowed: ${JSON.stringify(await applyPressure(guest))}`);
    fixture.report(await describeKeepalived(guest));
    // The pressure may have made batond restart, so a part of its memory is swapped out again.
    await guest.run("systemctl set-property batond 'IOReadIOPSMax=/dev/vdc 1000000'; systemctl start batond");
    await guest.run('echo 100M > /sys/fs/cgroup/system.slice/batond.service/memory.reclaim; baton status');
    assertThat(await doctorFinds(guest, 'swapped-out'), 'doctor does not report the pages in swap');
  },
};
