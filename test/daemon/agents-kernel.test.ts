/** Tests how resources behave on a real host, and the checks that run before they are used. */

import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parseMetadata } from '../../drivers/agent/metadata.js';
import { ArmedWatchdogs } from '../../drivers/linux/watchdog/armed-watchdogs.js';
import { Watchdog } from '../../drivers/linux/watchdog/watchdog.js';
import { programsInStartOrder } from '../../src/base/configured/package-programs.js';
import { parseCluster } from '../../src/config/parse.js';
import { ocfEnvironment } from '../../src/core/placement/ocf.js';
import { prerequisiteDigest, packagePrerequisites, describePrerequisite } from '../../src/host/prerequisites.js';
import { checkPackagePrograms } from '../../src/host/programs/program-readiness.js';
import { checkBootMounts } from '../../src/host/programs/storage-readiness.js';
import { ocfAgentResource, storageConfigText } from '../config/storage-file.js';
import { asRoot } from '../drivers/linux/inside.js';
import { directoryForSuite } from '../kit/scoped-directory.js';

const folder = directoryForSuite('agents');

const clusterOf = (resources: string) => parseCluster(storageConfigText(resources, 'exclusive: true'));
const packageOf = (resources: string) => clusterOf(resources).packages[0]!;

test.skipIf(!existsSync('/usr/lib/ocf/resource.d/heartbeat')).each([
  [ocfAgentResource('Dummy', `state: ${folder}/state`), /^$/],
  [ocfAgentResource('Dummy', 'state: /no/state'), /^error .*validate-all action exited with code 2 ?.*not writable/],
  [
    ocfAgentResource('Filesystem', 'device: /dev/x, directory: /no, fstyp: ext4'),
    /mount point \/no, .*does not exist.*fstyp.*required parameter fstype is missing/s,
  ],
  [ocfAgentResource('Delay', 'startdelay: soon'), /warning .*startdelay should be a whole number/],
  [ocfAgentResource('exportfs', 'directory: /no/export'), /^error .*required parameter clientspec is missing/],
  [ocfAgentResource('None'), /^error a command of package db cannot be run: .*ENOENT$/],
])('baton check --host validates the OCF resource %s (needs resource-agents)', async (resource, expected) => {
  const cluster = clusterOf(resource);
  const found = await checkPackagePrograms(cluster, cluster.nodes[0]!);
  expect(found.map(({ severity, text }) => `${severity} ${text}`).join('\n')).toMatch(expected);
});

test('the sample OCF agent starts, monitors and stops idempotently', () => {
  writeFileSync(join(folder, 'mine'), '#!/bin/sh\nexec sleep 30\n', { mode: 0o755 });
  const [program] = programsInStartOrder(
    packageOf(ocfAgentResource('mine', `command: ${folder}/mine, pidfile: ${folder}/pid`)),
  );
  const env = { ...process.env, ...ocfEnvironment('db', program!) };
  const actions = ['validate-all', 'monitor', 'start', 'start', 'monitor', 'stop', 'stop', 'monitor', 'promote'];
  const codes = actions.map((action) => spawnSync('docs/samples/agent', [action], { env, stdio: 'ignore' }).status);
  expect(codes).toEqual([0, 7, 0, 0, 0, 0, 0, 7, 3]);
  expect(parseMetadata(String(execFileSync('docs/samples/agent', ['meta-data'])))!.parameters).toHaveLength(2);
});

test
  .skipIf(!asRoot)
  .each([
    'hostname: baton-test',
    'route: 10.88.0.0/16 dev lo table 100 mtu 1400',
    'route: to 10.88.0.0/16 dev lo',
    'route: table 100 default dev lo',
    'route: "blackhole fd88::/64"',
    'rule: from 10.77.0.100 table 100',
  ])('the resource %s starts and stops idempotently (needs root)', (resource) => {
  const { commands } = programsInStartOrder(packageOf(`{ ${resource} }`))[0]!;
  const steps = ['monitor', 'start', 'start', 'monitor', 'halt', 'halt', 'monitor'] as const;
  const script = steps.map((does) => `(${commands[does]!.at(-1)}); printf $?`).join('\n');
  const output = execFileSync('unshare', [
    '--net',
    '--uts',
    'sh',
    '-c',
    `BATON_NODE=alpha; ip link set lo up\n${script}`,
  ]);
  expect(String(output)).toBe('7000007');
});

test('a file system that is mounted at boot is detected by directory or device, in fstab and in systemd units', () => {
  const lines = [
    '# /dev/x /srv/db',
    '/dev/x /srv/db/ ext4 defaults',
    'LABEL=db /mnt ext4 nofail',
    '/dev/x /srv/db ext4 noauto',
  ];
  writeFileSync(join(folder, 'fstab'), lines.join('\n'));
  mkdirSync(join(folder, 'systemd/system/multi-user.target.wants'), { recursive: true });
  writeFileSync(join(folder, 'systemd/system/multi-user.target.wants/srv-db.mount'), 'Where=/srv/db\n');
  const found = checkBootMounts(packageOf(ocfAgentResource('Filesystem', 'device: -L db, directory: /srv/db')), folder);
  expect(found.map(({ fix }) => fix.split(' of ')[0])).toEqual([
    'remove line 2',
    'remove line 3',
    'run: systemctl disable srv-db.mount',
  ]);
  writeFileSync(join(folder, 'fstab'), '/dev/mapper/my--vg-data /mnt ext4 nofail');
  const volume = packageOf(ocfAgentResource('Filesystem', 'device: /dev/my-vg/data, directory: /srv/other'));
  expect(checkBootMounts(volume, folder)).toHaveLength(1);
});

test("a package's prerequisites list its commands, mount points and users, but not files on its own disk", async () => {
  const pkg = packageOf(
    '{ script: /usr/bin/ldd, mountPoint: /no }, { script: /no/run }, { service: [/sbin/runuser, -u, root, x] }',
  );
  const found = await Promise.all(
    packagePrerequisites(pkg).map(async (need) => `${describePrerequisite(need)} ${await prerequisiteDigest(need)}`),
  );
  expect(found.join()).toMatch(
    /^the command \S+ldd [\da-f]{12},the mount point \/no null,the command \S+ there,the user root 0:0$/,
  );
});

test('the watchdog driver never writes to a file that is not a watchdog device', () => {
  const device = join(folder, 'watchdog');
  const errors: unknown[] = [];
  const watchdog = new Watchdog({ device, timeoutMs: 1000 }, new ArmedWatchdogs(folder, 'boot'), (problem) =>
    errors.push(problem),
  );
  watchdog.perform({ kind: 'feed-watchdog', until: null });
  writeFileSync(device, '');
  watchdog.perform({ kind: 'feed-watchdog', until: null });
  watchdog.perform({ kind: 'disarm-watchdog' });
  expect(errors).toEqual([expect.stringContaining('does not exist'), `${device} is not a watchdog device`]);
  expect(readFileSync(device, 'utf8')).toBe('');
});
