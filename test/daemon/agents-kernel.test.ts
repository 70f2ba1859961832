/** What resources do on a real host, and what is found out about them beforehand. */
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { parseMetadata } from '../../drivers/agent/metadata.js';
import { Watchdog } from '../../drivers/linux/watchdog.js';
import { parseCluster } from '../../src/config/parse.js';
import { digestOf, needsOf, textOf } from '../../src/daemon/equipment.js';
import { programReadiness } from '../../src/daemon/program-readiness.js';
import { mountedAtBoot } from '../../src/daemon/storage-readiness.js';
import { ocfEnvironment } from '../../src/package/ocf.js';
import { programsOf } from '../../src/package/programs.js';
import { agent, storageFile } from '../config/storage-file.js';
import { asRoot } from '../drivers/linux/inside.js';

const folder = mkdtempSync(join(tmpdir(), 'baton-agents-'));
afterAll(() => rmSync(folder, { recursive: true }));

const clusterOf = (resources: string) => parseCluster(storageFile(resources, 'exclusive: true'));
const packageOf = (resources: string) => clusterOf(resources).packages[0]!;

test.skipIf(!existsSync('/usr/lib/ocf/resource.d/heartbeat')).each([
  [agent('Dummy', `state: ${folder}/state`), /^$/],
  [agent('Dummy', 'state: /no/state'), /^error .*validate-all ended with exit code 2 ?.*not writable/],
  [
    agent('Filesystem', 'device: /dev/x, directory: /no, fstyp: ext4'),
    /mount point \/no .*missing.*fstyp.*fstype is required/s,
  ],
  [agent('Delay', 'startdelay: soon'), /warning .*startdelay should be a whole number/],
  [agent('exportfs', 'directory: /no/export'), /^error .*clientspec is required/],
  [agent('None'), /^error a command of db cannot be run: .*ENOENT$/],
])('check --host of %s (needs resource-agents)', async (resource, expected) => {
  const cluster = clusterOf(resource);
  const found = await programReadiness(cluster, cluster.nodes[0]!);
  expect(found.map(({ severity, text }) => `${severity} ${text}`).join('\n')).toMatch(expected);
});

test('the template for an agent starts, tests and stops, each twice without harm', () => {
  writeFileSync(join(folder, 'mine'), '#!/bin/sh\nexec sleep 30\n', { mode: 0o755 });
  const [program] = programsOf(packageOf(agent('mine', `command: ${folder}/mine, pidfile: ${folder}/pid`)));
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
  ])('%s comes and goes, each twice without harm (needs root)', (resource) => {
  const { commands } = programsOf(packageOf(`{ ${resource} }`))[0]!;
  const steps = ['monitor', 'start', 'start', 'monitor', 'halt', 'halt', 'monitor'] as const;
  const script = steps.map((does) => `(${commands[does]!.at(-1)}); printf $?`).join('\n');
  const said = execFileSync('unshare', [
    '--net',
    '--uts',
    'sh',
    '-c',
    `BATON_NODE=alpha; ip link set lo up\n${script}`,
  ]);
  expect(String(said)).toBe('7000007');
});

test('a mount at boot is found by its folder or its device, in fstab and among units', () => {
  const lines = [
    '# /dev/x /srv/db',
    '/dev/x /srv/db/ ext4 defaults',
    'LABEL=db /mnt ext4 nofail',
    '/dev/x /srv/db ext4 noauto',
  ];
  writeFileSync(join(folder, 'fstab'), lines.join('\n'));
  mkdirSync(join(folder, 'systemd/system/multi-user.target.wants'), { recursive: true });
  writeFileSync(join(folder, 'systemd/system/multi-user.target.wants/srv-db.mount'), 'Where=/srv/db\n');
  const found = mountedAtBoot(packageOf(agent('Filesystem', 'device: -L db, directory: /srv/db')), folder);
  expect(found.map(({ fix }) => fix.split(' of ')[0])).toEqual([
    'remove line 2',
    'remove line 3',
    'do: systemctl disable srv-db.mount',
  ]);
});

test('what a package needs, but for what lies on its own disk', async () => {
  const one = packageOf(
    '{ script: /usr/bin/ldd, mountPoint: /no }, { script: /no/run }, { service: [/sbin/runuser, -u, root, x] }',
  );
  const found = await Promise.all(needsOf(one).map(async (need) => `${textOf(need)} ${await digestOf(need)}`));
  expect(found.join()).toMatch(
    /^the command \S+ldd [\da-f]{12},the mount point \/no null,the command \S+ there,the user root 0:0$/,
  );
});

test('nothing is written to what is no watchdog', () => {
  const device = join(folder, 'watchdog');
  const told: unknown[] = [];
  const watchdog = new Watchdog({ device, timeoutMs: 1000 }, (trouble) => told.push(trouble));
  watchdog.perform({ kind: 'feed-watchdog', until: null });
  writeFileSync(device, '');
  watchdog.perform({ kind: 'feed-watchdog', until: null });
  watchdog.perform({ kind: 'disarm-watchdog' });
  expect(told).toEqual([expect.stringContaining('is not there'), `${device} is no watchdog`]);
  expect(readFileSync(device, 'utf8')).toBe('');
});
