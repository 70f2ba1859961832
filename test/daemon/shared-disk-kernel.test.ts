/**
 * Tests exclusive packages on the kernel, with a real ext4 on a loop device and Debian's agents, database and file
 * server.
 *
 * In CI, test/daemon/busy-device-kernel.test.ts and test/core/takeover/exclusive-slow.test.ts cover this feature.
 * @module-tag release
 */

import { createHash } from 'node:crypto';
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, test, vi } from 'vitest';
import { parseFault } from '../../drivers/scenario/fault.js';
import { whySharedDiskUnavailable, withSharedDisk, type SharedDiskFixture } from '../bench/shared-disk.js';
import { DATABASE_FAULTS, runDatabaseScenario, whyPostgresqlUnavailable } from '../bench/storage-scenarios.js';
import { SITE_RESOURCE } from '../bench/web-site.js';
import { waitUntil } from '../kit/wait.js';

const noStorage = whySharedDiskUnavailable();
const noNfs = whySharedDiskUnavailable({
  '/usr/bin/ganesha.nfsd': 'nfs-ganesha',
  '/etc/ganesha/vfs.conf': 'nfs-ganesha-vfs',
  '/usr/bin/nfs-cat': 'libnfs-utils',
  '/sbin/rpcbind': 'rpcbind',
});
/** A dummy client for packages that serve only the address. */
const NO_CLIENT = 'setInterval(() => console.log(Number(process.hrtime.bigint()) / 1e6), 50)';
const CUT_OFF = parseFault('split alpha|beta,gamma');

const baton = (disk: SharedDiskFixture, node: string, command: string) => disk.lab.runCommand(node, command.split(' '));
const waitForAlarm = (disk: SharedDiskFixture, node: string, words: RegExp) =>
  vi.waitFor(
    async () => expect((await disk.lab.status(node))!.alarms.map(({ text }) => text).join('\n')).toMatch(words),
    { timeout: 30_000, interval: 200 },
  );

describe.skipIf(whyPostgresqlUnavailable())(`PostgreSQL ${whyPostgresqlUnavailable() ?? ''}`, () => {
  test('PostgreSQL loses no committed row through a power loss, a planned move and a network partition', () =>
    withSharedDisk(async (disk) => {
      const { confirmed, lost } = await runDatabaseScenario(disk, DATABASE_FAULTS);
      expect(confirmed).toBeGreaterThan(20);
      expect([lost, disk.doubles, disk.lab.overlaps()]).toEqual([0, 0, []]);
    }));
});

test.skipIf(noNfs)(`an NFS client keeps reading a file through a planned move and a power cut ${noNfs ?? ''}`, () =>
  withSharedDisk(async (disk) => {
    disk.client = NO_CLIENT;
    disk.format('mkdir seed/export; head -c 24M /dev/urandom | tee seed/export/file | sha256sum > sum');
    const settings = disk.write(
      'ganesha.conf',
      `NFS_CORE_PARAM { Protocols = 3; MNT_Port = 20048; Enable_NLM = false; Enable_RQUOTA = false; }
       NFSV4 { Graceless = true; RecoveryRoot = ${disk.mountPoint}/state; }
       EXPORT { Export_Id = 1; Path = ${disk.mountPoint}/export; Access_Type = RO; Protocols = 3; SecType = sys; FSAL { Name = VFS; } }`,
    );
    // Both programs need files in /run, which all nodes of the lab share.
    const serve = `mount -t tmpfs none /run; mkdir /run/rpcbind; rpcbind; exec ganesha.nfsd -F -L STDOUT -p /run/pid -f ${settings}`;
    const listens = ['/bin/sh', '-c', 'until rpcinfo -T tcp 127.0.0.1 nfs 3; do sleep 0.1; done 2>/dev/null'];
    const server = {
      name: 'ganesha',
      service: { command: ['/usr/bin/unshare', '--mount', '/bin/sh', '-ec', serve], timeout: '2s' },
    };
    // The address comes last, because a client gives up when it is refused but retries when it gets no answer.
    await disk.startCluster({
      resources: [disk.filesystem(), server, { exec: { start: listens, stop: '/bin/true' } }, SITE_RESOURCE],
    });
    const reader = disk.spawn(
      'client',
      'nfs-cat',
      `nfs://${SITE_RESOURCE.address}${disk.mountPoint}/export/file?autoreconnect=-1`,
    );
    const faults = [
      () => disk.measure('beta', () => disk.move('beta')),
      () => disk.measure('alpha', () => disk.powerOff('beta')),
    ];
    const hash = createHash('sha256');
    let length = 0;
    let injected: Promise<unknown> = Promise.resolve();
    for await (const piece of reader.stdout as AsyncIterable<Buffer>) {
      hash.update(piece);
      length += piece.length;
      if (length < (3 - faults.length) * 6e6 || faults.length === 0) continue;
      await injected;
      injected = faults.shift()!();
      // The client continues reading while no node serves.
      await waitUntil('the address is dark', () => disk.lab.currentOwner(SITE_RESOURCE.address) === null);
    }
    await injected;
    expect(hash.digest('hex')).toBe(readFileSync(join(disk.folder, 'sum'), 'utf8').split(' ')[0]);
    expect([disk.mountingNodes(), disk.doubles]).toEqual([['alpha'], 0]);
  }),
);

describe.skipIf(noStorage)(`shared storage is never mounted on two nodes ${noStorage ?? ''}`, () => {
  const withFormattedDisk = (testBody: (disk: SharedDiskFixture) => Promise<void>) => () =>
    withSharedDisk(async (disk) => {
      disk.client = NO_CLIENT;
      disk.format();
      await testBody(disk);
    });
  const hanging = { exec: { start: '/bin/true', stop: ['/bin/sleep', '100'] } };

  test(
    'failover waits while a partitioned node hangs in its stop and fencing fails, and the later power cut loses only unsynced data',
    withFormattedDisk(async (disk) => {
      await disk.startCluster({ resources: [disk.filesystem(), SITE_RESOURCE, hanging] });
      const fails = disk.write('fence-fails', '');
      await disk.lab.injectFault(CUT_OFF);
      await waitForAlarm(
        disk,
        'beta',
        /alpha may still be using the shared storage, so failover waits until alpha is fenced by .*baton node fenced alpha/,
      );
      expect(disk.mountingNodes()).toEqual(['alpha']);
      const at = (node: string, script: string) =>
        disk.shell(`${disk.nsenterCommand(node).join(' ')} sh -c 'cd ${disk.mountPoint}; ${script}'`);
      at('alpha', 'echo synced > file; sync file; echo cached >> file');
      rmSync(fails);
      await disk.waitUntilServedBy('beta');
      expect([at('beta', 'cat file'), disk.doubles]).toEqual(['synced\n', 0]);
    }),
  );

  test(
    'if fencing only disables switch ports, failover waits for the operator when a daemon freezes just before it mounts the storage',
    withFormattedDisk(async (disk) => {
      const [begun, go] = [join(disk.folder, 'begun'), join(disk.folder, 'go')];
      const start = [
        '/bin/sh',
        '-c',
        `[ $BATON_NODE = alpha ] && exit; touch ${begun}; until [ -e ${go} ]; do sleep 0.05; done; mount ${disk.folder}/disk ${disk.mountPoint}`,
      ];
      await disk.startCluster(
        { resources: [{ exec: { start, stop: '/bin/true' } }, disk.filesystem(), SITE_RESOURCE] },
        'ports',
      );
      void disk.move('beta').catch(() => undefined);
      await waitUntil('beta is about to mount', () => existsSync(begun));
      await disk.lab.injectFault(parseFault('freeze beta'));
      await waitForAlarm(
        disk,
        'alpha',
        /beta may still .* no fence agent can cut its power or its storage access\. If you are certain that beta is powered off, run: baton node fenced beta/,
      );
      disk.write('go', '');
      await waitUntil('beta has mounted, long after its lease', () => disk.mountingNodes().join() === 'beta');
      await disk.powerOff('beta');
      expect((await baton(disk, 'gamma', 'node fenced beta')).code).toBe(0);
      expect([disk.mountingNodes(), disk.doubles]).toEqual([['alpha'], 0]);
    }),
  );

  test(
    'a leftover mount that baton did not create blocks the package until it is unmounted',
    withFormattedDisk(async (disk) => {
      await disk.startCluster({
        resources: [{ service: ['/bin/sleep', '1000'], warm: true }, disk.filesystem(), SITE_RESOURCE],
      });
      await baton(disk, 'gamma', 'node halt alpha');
      await baton(disk, 'gamma', 'package disable web');
      await baton(disk, 'gamma', 'node halt beta');
      await baton(disk, 'gamma', 'node run alpha');
      await baton(disk, 'gamma', 'node run beta');
      await waitUntil('alpha is warm', async () => (await disk.processes('alpha', 'sleep')).length === 1);
      disk.shell(`${disk.nsenterCommand('alpha').join(' ')} mount ${disk.folder}/disk ${disk.mountPoint}`);
      await disk.lab.injectFault(parseFault('restart alpha'));
      await waitForAlarm(disk, 'alpha', /Filesystem is active, but baton did not start it/);
      expect((await baton(disk, 'alpha', 'package clear web')).code).toBe(1);
      await baton(disk, 'gamma', 'package enable web');
      await waitForAlarm(disk, 'beta', /web did not stop completely on alpha\. .*baton package clear web/);
      disk.shell(`${disk.nsenterCommand('alpha').join(' ')} umount ${disk.mountPoint}`);
      await waitUntil('it runs again', () => disk.lab.currentOwner(SITE_RESOURCE.address) !== null);
      expect(disk.doubles).toBe(0);
    }),
  );

  test(
    'forceHalt kills a process that uses the file system, and in maintenance mode the package keeps running without daemons',
    withFormattedDisk(async (disk) => {
      const { mountPoint } = disk;
      const exec = {
        start: ['/bin/mount', `${disk.folder}/disk`, mountPoint],
        stop: ['/bin/umount', mountPoint],
        monitor: ['/bin/mountpoint', mountPoint],
      };
      await disk.startCluster({
        forceHalt: true,
        resources: [{ exec, mountPoint }, SITE_RESOURCE, { service: ['/bin/sleep', '1000'] }],
      });
      const user = disk.spawn(
        'alpha',
        ...disk.nsenterCommand('alpha'),
        'sh',
        '-c',
        `cd ${mountPoint}; exec sleep 1000`,
      );
      await waitUntil('it is in use', async () => (await disk.processes('alpha', 'sleep')).length === 2);
      await disk.move('beta');
      expect([user.signalCode, disk.mountingNodes()]).toEqual(['SIGKILL', ['beta']]);

      const service = await disk.processes('beta', 'sleep');
      expect((await baton(disk, 'alpha', 'cluster halt --keep-packages')).code).toBe(0);
      const stops = ['beta', 'alpha', 'gamma'].map((node) => parseFault(`stop ${node}`));
      for (const stop of stops) await disk.lab.injectFault(stop);
      await sleep(2000);
      expect(disk.lab.currentOwner(SITE_RESOURCE.address)).toBe('beta');
      expect(disk.shell(`ip -n ${disk.lab.namespaceOf('beta')} address`)).toMatch(/valid_lft \d{8}sec/);
      await Promise.all(stops.map((stop) => disk.lab.clearFault(stop)));
      await waitUntil('the cluster runs', async () => (await baton(disk, 'alpha', 'cluster run')).code === 0);
      expect(await disk.processes('beta', 'sleep')).toEqual(service);
      await waitUntil('all nodes are ready', async () => (await baton(disk, 'gamma', 'check --cluster')).code === 0);
      await disk.lab.injectFault(parseFault('kill beta'));
      await disk.waitUntilServedBy('alpha');
      expect([disk.doubles, disk.lab.overlaps()]).toEqual([0, []]);
    }),
  );
});
