/**
 * Builds the disks and files from which the hosts of the recipe lab boot.
 *
 *     /dev/vda   Debian 12 with the recipe's packages; each guest has its own copy
 *     /dev/vdb   this compiled tree and Node.js, mounted read-only on /srv/shared
 *     /dev/vdc…  the shared disks
 */

import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdirSync, readFileSync, realpathSync } from 'node:fs';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { packageRoot } from '../../../src/config/version.js';
import { writeCpioArchive } from '../archive.js';
import { addBaton, guestFile, Image } from '../image.js';
import { cached, fetchGuestTools, hostProgram, moduleFiles, type GuestKernel } from '../kernel.js';

/** These units take long to emulate, and no recipe depends on them. */
const MASKED = [
  ...['ssh.service', 'getty.target', 'timers.target', 'e2scrub_reap.service', 'systemd-logind.service'],
  ...['dev-hugepages.mount', 'sys-kernel-debug.mount', 'sys-kernel-tracing.mount', 'sys-fs-fuse-connections.mount'],
  ...['dev-mqueue.mount', 'sys-kernel-config.mount', 'modprobe@.service', 'logd.service', 'nfs-blkmap.service'],
  ...['systemd-update-utmp.service', 'systemd-update-utmp-runlevel.service', 'systemd-random-seed.service'],
  ...['systemd-journal-flush.service', 'systemd-binfmt.service', 'systemd-sysusers.service', 'systemd-pstore.service'],
];
/** These generators would run at each boot and each `systemctl daemon-reload`. */
const MASKED_GENERATORS = [
  ...['cryptsetup', 'debug', 'getty', 'gpt-auto', 'hibernate-resume', 'integritysetup', 'rc-local', 'run'],
  ...['system-update', 'sysv', 'veritysetup'],
];

/** On an emulated processor, V8's optimizing compilers would keep a guest busy for minutes after each start of batond. */
const V8_FLAGS = ['--no-opt', '--no-maglev'];

export interface HostIdentity {
  name: string;
  address: string;
  /** The units that never start on this host. */
  masked: readonly string[];
}

function makeFileSystem(folder: string, disk: string, size: string): void {
  execFileSync(hostProgram('mke2fs'), ['-q', '-t', 'ext4', '-E', 'lazy_itable_init=0', '-d', folder, disk, size]);
}

/** Returns the cached disk that holds this root file system and the kernel's modules. */
export function rootDisk(root: string, kernel: GuestKernel): string {
  const folder = cached(`${basename(root)}-${kernel.release}`, (target, scratch) => {
    const tree = join(scratch, 'tree');
    execFileSync('cp', ['-al', root, tree]);
    execFileSync('cp', ['-al', join(kernel.root, 'lib/modules'), join(tree, 'usr/lib')]);
    mkdirSync(target);
    makeFileSystem(tree, join(target, 'root.img'), '2G');
  });
  return join(folder, 'root.img');
}

/** Fills `folder` with baton and Node.js. */
export function writeBatonFiles(folder: string, v8Flags: readonly string[]): void {
  const image = new Image();
  addBaton(image);
  image.file('node', realpathSync(process.execPath));
  image.tree('examples', fileURLToPath(new URL('docs/samples', packageRoot())));
  image.writeTo(folder);
  // V8 accepts a code cache only under the flags with which it was made.
  const precompile = `(await import('${join(folder, 'baton/bin/bundle.mjs')}')).precompile()`;
  execFileSync(process.execPath, [...v8Flags, '--input-type=module', '--eval', precompile]);
}

/** Fills `folder` with baton and Node.js, and returns a disk with the same files. */
export function batonDisk(folder: string): string {
  writeBatonFiles(folder, V8_FLAGS);
  makeFileSystem(folder, `${folder}.img`, '500M');
  return `${folder}.img`;
}

function addService(image: Image, name: string, lines: readonly string[]): void {
  image.text(`etc/systemd/system/${name}.service`, `[Unit]\n${lines.join('\n')}\n`);
  image.link(`etc/systemd/system/multi-user.target.wants/${name}.service`, `../${name}.service`);
}

/** Returns the files that give a host its name and address, and that install baton without enabling it. */
export function hostFiles({ name, address, masked }: HostIdentity, addresses: Record<string, string>): Image {
  const image = new Image();
  const hosts = Object.entries({ localhost: '127.0.0.1', ...addresses });
  image.text('etc/hostname', `${name}\n`);
  image.text('etc/machine-id', `${randomBytes(16).toString('hex')}\n`);
  image.text('etc/hosts', hosts.map(([host, ip]) => `${ip} ${host}\n`).join(''));
  image.text('etc/resolv.conf', '');
  image.link('etc/systemd/network/99-default.link', '/dev/null');
  for (const unit of [...MASKED, ...masked]) image.link(`etc/systemd/system/${unit}`, '/dev/null');
  for (const generator of MASKED_GENERATORS) {
    image.link(`etc/systemd/system-generators/systemd-${generator}-generator`, '/dev/null');
  }
  // At boot, udev needs to process only the disks.
  image.text(
    'etc/systemd/system/systemd-udev-trigger.service.d/lab.conf',
    '[Service]\nExecStart=\nExecStart=udevadm trigger --action=add --subsystem-match=block\n',
  );
  addService(image, 'lab-network', [
    'Before=network.target network-online.target\nWants=network.target\n[Service]\nType=oneshot\nRemainAfterExit=yes',
    `ExecStart=ip address add ${address}/24 dev eth0\nExecStart=ip link set eth0 up\nExecStart=-ip link set eth1 up`,
  ]);
  for (const unit of ['batond.service', 'baton-gate.service']) {
    image.text(`usr/lib/systemd/system/${unit}`, readFileSync(new URL(`docs/${unit}`, packageRoot()), 'utf8'));
  }
  image.text('usr/local/bin/node', `#!/bin/sh\nexec /srv/shared/node ${V8_FLAGS.join(' ')} "$@"\n`, 0o755);
  image.link('usr/local/bin/baton', '/srv/shared/baton/bin/baton.js');
  image.link('usr/share/doc/baton/examples', '/srv/shared/examples');
  image.text('usr/local/sbin/power-switch', guestFile('power-switch'), 0o755);
  image.folder('etc/baton');
  return image;
}

/** Writes an initramfs that copies `files` to the root disk at the first boot, and then starts systemd. */
export function writeInitramfs(target: string, kernel: GuestKernel, files: Image): void {
  const modules = moduleFiles(kernel, ['virtio_pci', 'virtio_blk', 'virtio_console', 'virtio_net', 'virtio_rng']);
  const drivers = [...new Set(modules.filter((path) => path.endsWith('.ko')))];
  files.text('usr/local/sbin/command-loop', guestFile('command-loop'), 0o755);
  addService(files, 'lab-commands', ['After=multi-user.target\n[Service]\nUser=root\nExecStart=command-loop']);
  const image = new Image();
  for (const [path, entry] of files.entries) image.entries.set(`files/${path}`, entry);
  for (const path of drivers) image.file(basename(path), path);
  image.file('bin/busybox', join(fetchGuestTools(), 'bin/busybox'));
  const script = [
    '#!/bin/busybox sh\n/bin/busybox --install -s /bin',
    ...drivers.map((path) => `insmod /${basename(path)}`),
    'mkdir -p /dev /new; mount -t devtmpfs dev /dev; mount -t ext4 -o noatime /dev/vda /new',
    '[ -d /new/srv/shared ] || { cp -a /files/. /new; mkdir /new/srv/shared; sync; }',
    'mount -t ext4 -o ro /dev/vdb /new/srv/shared',
    'exec switch_root /new /lib/systemd/systemd',
  ];
  image.text('init', script.join('\n'), 0o755);
  writeCpioArchive(target, image.entries);
}
