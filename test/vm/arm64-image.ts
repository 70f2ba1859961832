/** Builds the root file system of an arm64 guest: baton's package, and the Debian 13 packages that it depends on. */

import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { runTool } from '../../packaging/tools.js';
import { packageRoot } from '../../src/config/version.js';
import { writeCpioArchive } from './archive.js';
import { guestFile, Image } from './image.js';
import { fetchArm64Packages, type GuestKernel } from './kernel.js';

/** A package need not depend on these, and the guest's init and the test use them. */
const BASE_SYSTEM = 'bash, dash, coreutils, findutils, grep, mount, util-linux, kmod, liblzma5';
const MODULES = [
  ...['virtio_pci', 'virtio_console', 'virtio_rng', 'virtio_net', 'veth', 'bridge', 'crc32c_generic'],
  ...['nf_tables', 'nft_fib_inet', 'nft_fwd_netdev', 'nft_dup_netdev', 'nft_ct', 'nft_limit', 'inet_diag', 'tcp_diag'],
];
const HOME = 'usr/lib/baton/unpacked';
/** The test runs inside the package's directory, so that it imports the package's own modules. */
const TEST_FILES = [
  'kit/compiled.js',
  'kit/namespace.js',
  'kit/wait.js',
  'vm/guest/arm64.js',
  'platforms/failovers.js',
  'drivers/linux/inside.js',
];
const UNUSED = ['doc', 'man', 'locale', 'info', 'include'];

/** Writes the initramfs archive. The package is unpacked, and the guest has to run its scripts in /DEBIAN. */
export function buildArm64Image(target: string, kernel: GuestKernel, deb: string, scratch: string): void {
  const system = fetchArm64Packages(`${BASE_SYSTEM}, ${runTool('dpkg-deb', ['--field', deb, 'Depends']).trim()}`);
  const unpacked = join(scratch, 'unpacked');
  runTool('dpkg-deb', ['--raw-extract', deb, unpacked]);
  const image = new Image();
  for (const folder of ['proc', 'sys', 'dev', 'run', 'tmp', 'root', 'var/lib']) image.folder(folder);
  for (const folder of ['bin', 'sbin', 'lib']) image.link(folder, `usr/${folder}`);
  for (const folder of ['etc', 'usr']) image.tree(folder, join(system, folder), (name) => UNUSED.includes(name));
  for (const folder of ['DEBIAN', 'usr/bin', HOME]) image.tree(folder, join(unpacked, folder));
  image.modules(kernel, MODULES, 'usr');
  for (const path of TEST_FILES) {
    image.file(`${HOME}/dist/test/${path}`, fileURLToPath(new URL(`dist/test/${path}`, packageRoot())));
  }
  image.link('baton', HOME);
  image.link('var/run', '../run');
  image.link('usr/bin/modprobe', 'kmod');
  image.text('etc/passwd', 'root:x:0:0:root:/root:/bin/bash\n');
  image.text('etc/group', 'root:x:0:\n');
  image.text('init', guestFile('init'), 0o755);
  image.text('usr/bin/command-loop', guestFile('command-loop'), 0o755);
  writeCpioArchive(target, image.entries);
}
