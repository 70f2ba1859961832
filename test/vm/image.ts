/**
 * Builds the guest's root file system from this compiled tree, Node.js, the programs that baton and its lab run, and
 * the kernel modules.
 *
 *     /init            guest/init: mounts file systems, runs commands from the host
 *     /lib/modules     loaded on demand, as on a server
 *     /baton           bin, dist, build, node_modules, scenarios
 */

import { execFileSync } from 'node:child_process';
import {
  copyFileSync,
  mkdirSync,
  symlinkSync,
  writeFileSync,
  existsSync,
  lstatSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  realpathSync,
  statSync,
} from 'node:fs';
import { basename, dirname, join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { compileProber } from '../../drivers/namespaces/prober.js';
import { packageRoot } from '../../src/config/version.js';
import { writeCpioArchive, type CpioEntry } from './archive.js';
import { fetchGuestTools, hostProgram, moduleFiles, type GuestKernel } from './kernel.js';

const MODULES = [
  ...['virtio_pci', 'virtio_console', 'virtio_net', 'virtio_rng', 'softdog'],
  ...['bonding', 'team', 'team_mode_activebackup', 'team_mode_roundrobin', '8021q', 'veth', 'bridge', 'macvlan'],
  ...['dummy', 'ifb', 'tun', 'vrf', 'sch_netem', 'sch_tbf', 'sch_ingress', 'cls_u32', 'act_mirred', 'act_gact'],
  ...['nf_tables', 'nfnetlink', 'nft_fib', 'nft_fib_ipv4', 'nft_fib_ipv6', 'nft_fib_inet', 'nft_ct', 'nft_nat'],
  ...['nft_masq', 'nf_conntrack_netlink', 'br_netfilter', 'ip_vs', 'ip_vs_rr'],
  ...['nft_chain_nat', 'nft_limit', 'nft_reject_inet', 'nft_dup_netdev', 'nft_fwd_netdev'],
  ...['inet_diag', 'tcp_diag', 'udp_diag'],
];
/** These modules create a device on their own unless a parameter prevents it. */
const MODULE_OPTIONS = 'options bonding max_bonds=0\noptions dummy numdummies=0\noptions ifb numifbs=0\n';
const PROGRAMS = [
  'ip',
  'nft',
  'ping',
  'bash',
  'unshare',
  'nsenter',
  'tc',
  'ss',
  'mount',
  'umount',
  'modprobe',
  'socat',
  'chrt',
];
/** The commands for which the busybox version is sufficient. */
const APPLETS =
  'awk cat chmod cp cut date dmesg env false find grep head id kill ls ln mkdir mv nice poweroff ps rm sed seq setsid sh sleep sort stat sysctl tail test timeout touch tr true uname uniq wc';
/** The development packages that the compiled tests need in the guest: the real `expect`, without the rest of vitest. */
const EXPECT = ['@vitest/expect', '@vitest/utils', '@vitest/spy', '@vitest/pretty-format', 'chai', 'tinyrainbow'];
const LIBRARIES = 'usr/lib/x86_64-linux-gnu';

export class Image {
  readonly entries = new Map<string, CpioEntry>();

  text(path: string, text: string, mode = 0o644): void {
    this.entries.set(path, { text, mode });
  }

  link(path: string, to: string): void {
    this.entries.set(path, { link: to });
  }

  folder(path: string): void {
    this.entries.set(path, { folder: true });
  }

  file(path: string, from: string): void {
    this.entries.set(path, { file: from, mode: statSync(from).mode & 0o777 });
  }

  /** Adds a folder recursively, keeping symbolic links as links. */
  tree(path: string, from: string, skips: (name: string) => boolean = () => false): void {
    for (const name of readdirSync(from)) {
      if (skips(name)) continue;
      const [there, here] = [`${path}/${name}`, join(from, name)];
      const found = lstatSync(here);
      if (found.isDirectory()) this.tree(there, here, skips);
      else if (found.isSymbolicLink()) this.link(there, readlinkSync(here));
      else if (found.isFile()) this.file(there, here);
    }
  }

  /** Writes the entries into a folder of this host. */
  writeTo(folder: string): void {
    for (const [path, entry] of this.entries) {
      const target = join(folder, path);
      mkdirSync('folder' in entry ? target : dirname(target), { recursive: true });
      if ('link' in entry) symlinkSync(entry.link, target);
      else if ('text' in entry) writeFileSync(target, entry.text, { mode: entry.mode });
      else if ('file' in entry) copyFileSync(entry.file, target);
    }
  }

  /** Adds kernel modules, along with their dependencies. */
  modules(kernel: GuestKernel, names: readonly string[], below = ''): void {
    for (const path of moduleFiles(kernel, names)) this.file(join(below, relative(kernel.root, path)), path);
  }

  /** Adds a program from this host or from the unpacked packages, along with its shared libraries. */
  program(name: string, from: string, tools: string): void {
    this.file(`bin/${name}`, realpathSync(from));
    for (const library of librariesOf(from, tools)) {
      const place = library.includes('ld-linux') ? 'lib64' : 'lib/x86_64-linux-gnu';
      this.file(`${place}/${basename(library)}`, realpathSync(library));
    }
  }
}

/** Returns the text of a file in the folder `guest`. */
export const guestFile = (name: string): string =>
  readFileSync(new URL(`test/vm/guest/${name}`, packageRoot()), 'utf8');

/** Adds the files that only one test needs, so that the other guests stay small. */
export type ImageExtension = (image: Image, kernel: GuestKernel) => void;

function librariesOf(program: string, tools: string): string[] {
  const env = { ...process.env, LD_LIBRARY_PATH: join(tools, LIBRARIES) };
  const shown = execFileSync('ldd', [program], { encoding: 'utf8', env });
  const lacking = /^\s*(\S+) => not found/m.exec(shown)?.[1];
  if (lacking !== undefined) throw new Error(`${program} needs ${lacking}, which is neither here nor in the cache`);
  return [...shown.matchAll(/(\/\S+) \(0x/g)].map((match) => match[1]!);
}

/** Returns the paths of baton's installed runtime dependencies. */
function productionPackages(root: string): string[] {
  const { packages } = JSON.parse(readFileSync(join(root, 'package-lock.json'), 'utf8')) as {
    packages: Record<string, { dev?: boolean }>;
  };
  const paths = Object.keys(packages).filter((path) => path !== '' && !packages[path]!.dev);
  return paths.map((path) => join(root, path)).filter(existsSync);
}

export function addBaton(image: Image): void {
  const root = fileURLToPath(packageRoot()).replace(/\/$/, '');
  for (const folder of ['bin', 'scenarios', 'drivers/namespaces/prober']) {
    image.tree(`baton/${folder}`, join(root, folder));
  }
  for (const name of ['package.json', 'oclif.manifest.json']) image.file(`baton/${name}`, join(root, name));
  image.tree('baton/dist', join(root, 'dist'), (name) => name.endsWith('.map') || name.endsWith('.tsbuildinfo'));
  image.tree('baton/build', join(root, 'build'), (name) => name.startsWith('obj.') || name === '.deps');
  image.file('baton/src/config/reference.yaml', join(root, 'src/config/reference.yaml'));
  const expected = EXPECT.map((name) => join(root, 'node_modules', name)).filter(existsSync);
  for (const path of [...productionPackages(root), ...expected]) {
    image.tree(
      `baton/${relative(root, path)}`,
      path,
      (name) => name === 'node_modules' || /\.([cm]?ts|map|md)$/.test(name),
    );
  }
  addTests(image, root);
}

/** Compiled tests import `vitest` and start the JavaScript programs beside their sources, so the guest needs both. */
function addTests(image: Image, root: string): void {
  const guest = join(root, 'test/vm/guest');
  image.file('baton/node_modules/vitest/index.js', join(guest, 'vitest.js'));
  image.text('baton/node_modules/vitest/package.json', '{ "name": "vitest", "type": "module", "main": "index.js" }');
  image.file('baton/tests.js', join(guest, 'tests.js'));
  for (const name of ['datagrams.js', 'relay-traffic.js']) {
    image.file(`baton/dist/test/drivers/linux/inside/${name}`, join(root, 'test/drivers/linux/inside', name));
  }
}

function addPrograms(image: Image, tools: string): void {
  image.program('node', process.execPath, tools);
  for (const name of PROGRAMS) image.program(name, hostProgram(name), tools);
  for (const name of ['teamd', 'teamdctl']) image.program(name, join(tools, 'usr/bin', name), tools);
  image.program('ipvsadm', join(tools, 'sbin/ipvsadm'), tools);
  image.file('bin/busybox', join(tools, 'bin/busybox'));
  for (const name of APPLETS.split(' ')) if (!image.entries.has(`bin/${name}`)) image.link(`bin/${name}`, 'busybox');
  image.link('usr/bin', '../bin');
  image.link('usr/sbin', '../bin');
  image.link('sbin', 'bin');
}

/** Writes the initramfs archive that the virtual machine boots from. */
export async function buildGuestImage(target: string, kernel: GuestKernel, extend?: ImageExtension): Promise<void> {
  // The prober is compiled on the host, because the guest has no compiler.
  await compileProber();
  const image = new Image();
  for (const folder of ['proc', 'sys', 'dev', 'run', 'tmp', 'root', 'var/lib', 'var/log']) image.folder(folder);
  image.link('var/run', '../run');
  image.text('etc/passwd', 'root:x:0:0:root:/root:/bin/bash\n');
  image.text('etc/group', 'root:x:0:\n');
  image.text('etc/hosts', '127.0.0.1 localhost\n');
  image.text('init', guestFile('init'), 0o755);
  image.text('bin/command-loop', guestFile('command-loop'), 0o755);
  image.text('etc/modprobe.d/guest.conf', MODULE_OPTIONS);
  // In later kernels, counters are part of nf_tables.
  const modules = kernel.version === '5.10' ? [...MODULES, 'nft_counter'] : MODULES;
  image.modules(kernel, modules);
  addPrograms(image, fetchGuestTools());
  addBaton(image);
  extend?.(image, kernel);
  writeCpioArchive(target, image.entries);
}
