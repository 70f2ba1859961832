/**
 * Checks that an exclusive package stays on its node while a real ext4 file system is still in use there after its
 * unmount.
 */

import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { describe, expect, test, vi } from 'vitest';
import { parseFault } from '../../drivers/scenario/fault.js';
import { whySharedDiskUnavailable, withSharedDisk, type SharedDiskFixture } from '../bench/shared-disk.js';
import { SITE_RESOURCE } from '../bench/web-site.js';

const noStorage = whySharedDiskUnavailable();
const NO_CLIENT = 'setInterval(() => console.log(Number(process.hrtime.bigint()) / 1e6), 50)';
const PRIVATE_MOUNTS = ['unshare', '--mount', '--propagation', 'private'];

const alarmOn = (disk: SharedDiskFixture, node: string, words: RegExp): Promise<void> =>
  vi.waitFor(
    async () => expect((await disk.lab.status(node))!.alarms.map(({ text }) => text).join('\n')).toMatch(words),
    { timeout: 30_000, interval: 100 },
  );

/** Starts a process on that node, which runs `prepare` and then sleeps. */
async function holder(disk: SharedDiskFixture, node: string, wrapper: string[], prepare = ':'): Promise<ChildProcess> {
  const child = disk.spawn(
    node,
    ...disk.nsenterCommand(node),
    ...wrapper,
    'sh',
    '-ec',
    `${prepare}; echo; exec sleep 1000`,
  );
  await once(child.stdout!, 'data');
  return child;
}

describe.skipIf(noStorage)(`a file system that is still in use after its unmount ${noStorage ?? ''}`, () => {
  test(
    'a package does not move until its disk device is free, even across a restart of batond',
    { tags: 'release' },
    () =>
      withSharedDisk(async (disk) => {
        const { folder, mountPoint } = disk;
        const mounting = (point: string, ...words: string[]): object => ({
          exec: { start: ['/bin/mount', ...words, point], stop: ['/bin/umount', point] },
          mountPoint: point,
        });
        disk.client = NO_CLIENT;
        disk.format('mkdir bound memory');
        // Neither the bind mount nor the file system without a device may wait for the disk.
        const others = [
          mounting(`${folder}/bound`, '--bind', mountPoint),
          mounting(`${folder}/memory`, '-t', 'tmpfs', 'x'),
        ];
        await disk.startCluster({ resources: [disk.filesystem(), ...others, SITE_RESOURCE] });

        const container = await holder(disk, 'alpha', PRIVATE_MOUNTS);
        const named = new RegExp(
          `Filesystem has stopped, but /dev/loop\\d+ .* ${container.pid} \\(sleep, mount namespace\\)`,
        );
        await expect(disk.move('beta')).rejects.toThrow();
        await alarmOn(disk, 'alpha', named);
        await disk.lab.injectFault(parseFault('restart alpha'));
        await alarmOn(disk, 'alpha', named);
        expect((await disk.lab.runCommand('alpha', ['package', 'clear', 'web'])).code).toBe(1);
        expect([disk.mountingNodes(), container.signalCode]).toEqual([[], null]);
        container.kill('SIGKILL');
        // The move was canceled, so the package starts again on the same node.
        await disk.waitUntilServedBy('alpha');
        await disk.move('beta');
        expect([disk.mountingNodes(), disk.doubles]).toEqual([['beta'], 0]);
      }),
  );

  test('forceHalt kills the processes that hold the device, but not while the host itself has a bind mount', () =>
    withSharedDisk(async (disk) => {
      const { folder, mountPoint } = disk;
      disk.client = NO_CLIENT;
      disk.format('mkdir extra; ln -s mnt link');
      const exec = { start: ['/bin/mount', `${folder}/disk`, mountPoint], stop: ['/bin/umount', '--lazy', mountPoint] };
      await disk.startCluster({ forceHalt: true, resources: [{ exec, mountPoint: `${folder}/link` }, SITE_RESOURCE] });
      const onAlpha = (script: string): string => disk.shell(`${disk.nsenterCommand('alpha').join(' ')} ${script}`);

      const writer = await holder(disk, 'alpha', [], `exec 3> ${mountPoint}/file`);
      const container = await holder(disk, 'alpha', PRIVATE_MOUNTS);
      const bystander = await holder(disk, 'alpha', []);
      const signals = (): unknown[] => [writer, container, bystander].map(({ signalCode }) => signalCode);
      onAlpha(`mount --bind ${mountPoint} ${folder}/extra`);
      await expect(disk.move('beta')).rejects.toThrow();
      await alarmOn(disk, 'alpha', /mount has stopped, but \/dev\/loop\d+ is still mounted at \S+\/extra/);
      expect([disk.mountingNodes(), signals()]).toEqual([[], [null, null, null]]);

      onAlpha(`umount ${folder}/extra`);
      await disk.waitUntilServedBy('alpha');
      expect(signals()).toEqual(['SIGKILL', 'SIGKILL', null]);
      expect(JSON.stringify(await disk.journal())).toContain(
        `forceHalt killed processes ${writer.pid} (sleep, open file)`,
      );
    }));
});
