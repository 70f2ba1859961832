/** Exclusive packages on the kernel: a real ext4 on a loop device, and the agents, database and file server of Debian. */
import { createHash } from 'node:crypto';
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, test, vi } from 'vitest';
import { parseFault } from '../../src/drill/fault.js';
import { storageRefusal, withDisk, type SharedDisk } from '../bench/shared-disk.js';
import { BLOWS, databaseStory, noPostgresql } from '../bench/storage-stories.js';
import { SITE } from '../bench/web-site.js';
import { until } from './systemd.js';

const noStorage = storageRefusal();
const noNfs = storageRefusal({
  '/usr/bin/ganesha.nfsd': 'nfs-ganesha',
  '/etc/ganesha/vfs.conf': 'nfs-ganesha-vfs',
  '/usr/bin/nfs-cat': 'libnfs-utils',
  '/sbin/rpcbind': 'rpcbind',
});
/** Where nothing is served but the address. */
const NO_CLIENT = 'setInterval(() => console.log(Number(process.hrtime.bigint()) / 1e6), 50)';
const CUT_OFF = parseFault('split alpha|beta,gamma');

const baton = (disk: SharedDisk, node: string, command: string) => disk.lab.operate(node, command.split(' '));
const says = (disk: SharedDisk, node: string, words: RegExp) =>
  vi.waitFor(
    async () => expect((await disk.lab.status(node))!.alarms.map(({ text }) => text).join('\n')).toMatch(words),
    { timeout: 30_000, interval: 200 },
  );

describe.skipIf(noPostgresql())(`PostgreSQL ${noPostgresql() ?? ''}`, () => {
  test('without power, moved, and cut off: no committed row is lost', () =>
    withDisk(async (disk) => {
      const { confirmed, lost } = await databaseStory(disk, BLOWS);
      expect(confirmed).toBeGreaterThan(20);
      expect([lost, disk.doubles, disk.lab.overlaps()]).toEqual([0, 0, []]);
    }));
});

test.skipIf(noNfs)(`NFS: one client reads one file on through a move and a power cut ${noNfs ?? ''}`, () =>
  withDisk(async (disk) => {
    disk.client = NO_CLIENT;
    disk.format('mkdir seed/export; head -c 24M /dev/urandom | tee seed/export/file | sha256sum > sum');
    const settings = disk.write(
      'ganesha.conf',
      `NFS_CORE_PARAM { Protocols = 3; MNT_Port = 20048; Enable_NLM = false; Enable_RQUOTA = false; }
       NFSV4 { Graceless = true; RecoveryRoot = ${disk.mountPoint}/state; }
       EXPORT { Export_Id = 1; Path = ${disk.mountPoint}/export; Access_Type = RO; Protocols = 3; SecType = sys; FSAL { Name = VFS; } }`,
    );
    // Both want files in /run, which all nodes of the lab share.
    const serve = `mount -t tmpfs none /run; mkdir /run/rpcbind; rpcbind; exec ganesha.nfsd -F -L STDOUT -p /run/pid -f ${settings}`;
    const listens = ['/bin/sh', '-c', 'until rpcinfo -T tcp 127.0.0.1 nfs 3; do sleep 0.1; done 2>/dev/null'];
    const server = {
      name: 'ganesha',
      service: { command: ['/usr/bin/unshare', '--mount', '/bin/sh', '-ec', serve], timeout: '2s' },
    };
    // The address comes last: a client that is refused gives up, and one that hears nothing tries again.
    await disk.raise({ resources: [disk.filesystem(), server, { exec: { start: listens, stop: '/bin/true' } }, SITE] });
    const reader = disk.spawn(
      'client',
      'nfs-cat',
      `nfs://${SITE.address}${disk.mountPoint}/export/file?autoreconnect=-1`,
    );
    const blows = [
      () => disk.measure('beta', () => disk.move('beta')),
      () => disk.measure('alpha', () => disk.powerOff('beta')),
    ];
    const hash = createHash('sha256');
    let length = 0;
    let struck: Promise<unknown> = Promise.resolve();
    for await (const piece of reader.stdout as AsyncIterable<Buffer>) {
      hash.update(piece);
      length += piece.length;
      if (length < (3 - blows.length) * 6e6 || blows.length === 0) continue;
      await struck;
      struck = blows.shift()!();
      // It reads on while no node serves.
      await until('the address is dark', () => disk.lab.holder(SITE.address) === null);
    }
    await struck;
    expect(hash.digest('hex')).toBe(readFileSync(join(disk.folder, 'sum'), 'utf8').split(' ')[0]);
    expect([disk.users(), disk.doubles]).toEqual([['alpha'], 0]);
  }),
);

describe.skipIf(noStorage)(`the storage never has two users ${noStorage ?? ''}`, () => {
  const story = (tell: (disk: SharedDisk) => Promise<void>) => () =>
    withDisk(async (disk) => {
      disk.client = NO_CLIENT;
      disk.format();
      await tell(disk);
    });
  const hanging = { exec: { start: '/bin/true', stop: ['/bin/sleep', '100'] } };

  test(
    'a cut-off holder whose halt hangs, and a fence agent that fails; its power cut loses what was not synced',
    story(async (disk) => {
      await disk.raise({ resources: [disk.filesystem(), SITE, hanging] });
      const fails = disk.write('fence-fails', '');
      await disk.lab.inflict(CUT_OFF);
      await says(
        disk,
        'beta',
        /alpha may still use its storage: it waits until alpha is shut by .*baton node fenced alpha/,
      );
      expect(disk.users()).toEqual(['alpha']);
      const at = (node: string, script: string) =>
        disk.shell(`${disk.within(node).join(' ')} sh -c 'cd ${disk.mountPoint}; ${script}'`);
      at('alpha', 'echo synced > file; sync file; echo cached >> file');
      rmSync(fails);
      await disk.served('beta');
      expect([at('beta', 'cat file'), disk.doubles]).toEqual(['synced\n', 0]);
    }),
  );

  test(
    'a fence that closes ports only, and a daemon that is frozen between its look and the mount',
    story(async (disk) => {
      const [begun, go] = [join(disk.folder, 'begun'), join(disk.folder, 'go')];
      const start = [
        '/bin/sh',
        '-c',
        `[ $BATON_NODE = alpha ] && exit; touch ${begun}; until [ -e ${go} ]; do sleep 0.05; done; mount ${disk.folder}/disk ${disk.mountPoint}`,
      ];
      await disk.raise({ resources: [{ exec: { start, stop: '/bin/true' } }, disk.filesystem(), SITE] }, 'ports');
      void disk.move('beta').catch(() => undefined);
      await until('beta is about to mount', () => existsSync(begun));
      await disk.lab.inflict(parseFault('freeze beta'));
      await says(
        disk,
        'alpha',
        /no agent cuts beta from power or storage; only if beta is surely off: baton node fenced beta/,
      );
      disk.write('go', '');
      await until('beta has mounted, long after its lease', () => disk.users().join() === 'beta');
      await disk.powerOff('beta');
      expect((await baton(disk, 'gamma', 'node fenced beta')).code).toBe(0);
      expect([disk.users(), disk.doubles]).toEqual([['alpha'], 0]);
    }),
  );

  test(
    'a node that comes back with an old mount of which it has no record',
    story(async (disk) => {
      await disk.raise({ resources: [{ service: ['/bin/sleep', '1000'], warm: true }, disk.filesystem(), SITE] });
      await baton(disk, 'gamma', 'node halt alpha');
      await baton(disk, 'gamma', 'package disable web');
      await baton(disk, 'gamma', 'node halt beta');
      await baton(disk, 'gamma', 'node run alpha');
      await baton(disk, 'gamma', 'node run beta');
      await until('alpha is warm', async () => (await disk.processes('alpha', 'sleep')).length === 1);
      disk.shell(`${disk.within('alpha').join(' ')} mount ${disk.folder}/disk ${disk.mountPoint}`);
      await disk.lab.inflict(parseFault('restart alpha'));
      await says(disk, 'alpha', /Filesystem is there, and baton did not start it/);
      expect((await baton(disk, 'alpha', 'package clear web')).code).toBe(1);
      await baton(disk, 'gamma', 'package enable web');
      await says(disk, 'beta', /web is unclean on alpha: .*baton package clear web/);
      disk.shell(`${disk.within('alpha').join(' ')} umount ${disk.mountPoint}`);
      await until('it runs again', () => disk.lab.holder(SITE.address) !== null);
      expect(disk.doubles).toBe(0);
    }),
  );

  test(
    'forceHalt ends a user of the file system; in maintenance all stays while no daemon runs',
    story(async (disk) => {
      const { mountPoint } = disk;
      const exec = {
        start: ['/bin/mount', `${disk.folder}/disk`, mountPoint],
        stop: ['/bin/umount', mountPoint],
        monitor: ['/bin/mountpoint', mountPoint],
      };
      await disk.raise({
        forceHalt: true,
        resources: [{ exec, mountPoint }, SITE, { service: ['/bin/sleep', '1000'] }],
      });
      const user = disk.spawn('alpha', ...disk.within('alpha'), 'sh', '-c', `cd ${mountPoint}; exec sleep 1000`);
      await until('it is in use', async () => (await disk.processes('alpha', 'sleep')).length === 2);
      await disk.move('beta');
      expect([user.signalCode, disk.users()]).toEqual(['SIGKILL', ['beta']]);

      const service = await disk.processes('beta', 'sleep');
      expect((await baton(disk, 'alpha', 'cluster halt --keep-packages')).code).toBe(0);
      const stops = ['beta', 'alpha', 'gamma'].map((node) => parseFault(`stop ${node}`));
      for (const stop of stops) await disk.lab.inflict(stop);
      await sleep(2000);
      expect(disk.lab.holder(SITE.address)).toBe('beta');
      expect(disk.shell(`ip -n ${disk.lab.namespaceOf('beta')} address`)).toMatch(/valid_lft \d{8}sec/);
      await Promise.all(stops.map((stop) => disk.lab.heal(stop)));
      await until('the cluster runs', async () => (await baton(disk, 'alpha', 'cluster run')).code === 0);
      expect(await disk.processes('beta', 'sleep')).toEqual(service);
      await until('all nodes are ready', async () => (await baton(disk, 'gamma', 'check --cluster')).code === 0);
      await disk.lab.inflict(parseFault('kill beta'));
      await disk.served('alpha');
      expect([disk.doubles, disk.lab.overlaps()]).toEqual([0, []]);
    }),
  );
});
