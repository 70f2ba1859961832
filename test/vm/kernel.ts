/**
 * Provides Debian's cloud kernels and the other packages that the guest needs and this host lacks. They are downloaded
 * once and unpacked, but never installed.
 */

import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, renameSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { createTempDirectory, removeDirectory } from '../kit/directory.js';

/** The Debian suite that ships each version of Linux. */
const SUITES = { '5.10': 'bullseye', '6.1': 'bookworm', '6.12': 'trixie' } as const;
export type KernelVersion = keyof typeof SUITES;

const META_PACKAGE = 'linux-image-cloud-amd64';
const KEYRING = '/usr/share/keyrings/debian-archive-keyring.gpg';
/** busybox, ipvsadm and teamd, with the libraries that a host without them may lack. */
const TOOL_PACKAGES = [
  ...['busybox-static', 'ipvsadm', 'libpopt0'],
  ...['libteam-utils', 'libteam5', 'libteamdctl0', 'libdaemon0', 'libjansson4', 'libdbus-1-3'],
  ...['libnl-3-200', 'libnl-genl-3-200', 'libnl-route-3-200', 'libnl-nf-3-200', 'libnl-cli-3-200'],
];

export interface GuestKernel {
  version: KernelVersion;
  /** The kernel release, such as `6.1.0-56-cloud-amd64`. */
  release: string;
  /** The path of the bootable kernel. */
  vmlinuz: string;
  /** The folder that contains `lib/modules`. */
  root: string;
  isArm64?: boolean;
}

/** Returns the path of a program of this host, or throws an error that says how to install it. */
export function hostProgram(name: string): string {
  const found = ['/usr/sbin', '/usr/bin', '/sbin', '/bin'].map((folder) => join(folder, name)).find(existsSync);
  if (found === undefined) {
    throw new Error(`The virtual machine tests need ${name}. On Debian, run: node bin/setup.mjs --kernel-tests`);
  }
  return found;
}

function output(program: string, args: readonly string[], cwd?: string): string {
  return execFileSync(hostProgram(program), args, { encoding: 'utf8', stdio: ['ignore', 'pipe', 'pipe'], cwd });
}

/** Returns a folder of the cache. A missing one is filled under another name, so that it is never seen half complete. */
export function cached(name: string, fill: (root: string, scratch: string) => void): string {
  const cache = join(process.env['XDG_CACHE_HOME'] ?? join(homedir(), '.cache'), 'baton', 'vm');
  const folder = join(cache, name);
  if (existsSync(folder)) return folder;
  mkdirSync(cache, { recursive: true });
  const scratch = createTempDirectory('unfinished', cache);
  try {
    const root = join(scratch, 'root');
    fill(root, scratch);
    // Another run may have finished first.
    if (!existsSync(folder)) renameSync(root, folder);
    return folder;
  } finally {
    removeDirectory(scratch);
  }
}

/** Returns apt options that select a suite of this host's Debian mirror, without changing the host's package lists. */
function openSuite(suite: string, scratch: string, architecture = 'amd64'): string[] {
  const targets = output('apt-get', ['indextargets', '--no-release-info', '--format', '$(REPO_URI)']);
  const mirror = targets.split('\n').find((address) => /\/debian(\.list)?\/$/.test(address));
  if (mirror === undefined) throw new Error("The virtual machine tests need a Debian mirror in apt's sources.");
  mkdirSync(join(scratch, 'lists/partial'), { recursive: true });
  writeFileSync(
    join(scratch, 'sources.list'),
    `deb [arch=${architecture} signed-by=${KEYRING}] ${mirror} ${suite} main\n`,
  );
  const options = Object.entries({
    'Dir::Etc::SourceList': join(scratch, 'sources.list'),
    'Dir::Etc::SourceParts': '/dev/null',
    'Dir::State::Lists': join(scratch, 'lists'),
    'Dir::State::status': '/dev/null',
    'Dir::Cache': scratch,
    'Acquire::Languages': 'none',
    'APT::Architecture': architecture,
    'APT::Architectures': architecture,
  }).flatMap(([name, value]) => ['-o', `${name}=${value}`]);
  output('apt-get', [...options, 'update', '--error-on=any']);
  return options;
}

function unpack(aptOptions: readonly string[], packages: readonly string[], root: string, scratch: string): void {
  output('apt-get', [...aptOptions, 'download', ...packages], scratch);
  for (const file of readdirSync(scratch).filter((name) => name.endsWith('.deb'))) {
    output('dpkg-deb', ['-x', join(scratch, file), root]);
  }
}

const digestOf = (text: string): string => createHash('sha256').update(text).digest('hex').slice(0, 8);

/** Returns the folder with the unpacked packages. Those of Debian 12 run with any newer C library. */
export function fetchDebianPackages(packages: readonly string[], suite = 'bookworm'): string {
  const name = `${suite === 'bookworm' ? 'tools' : suite}-${digestOf(packages.join())}`;
  return cached(name, (root, scratch) => unpack(openSuite(suite, scratch), packages, root, scratch));
}

/** Returns a folder with all of Debian 13's arm64 packages that are needed to satisfy this `Depends` field. */
export function fetchArm64Packages(depends: string): string {
  return cached(`arm64-${digestOf(depends)}`, (root, scratch) => {
    const options = openSuite('trixie', scratch, 'arm64');
    const plan = output('apt-get', [...options, 'satisfy', '--simulate', '--no-install-recommends', depends]);
    unpack(options, plan.match(/(?<=^Inst )\S+/gm) ?? [], root, scratch);
  });
}

export const fetchGuestTools = (): string => fetchDebianPackages(TOOL_PACKAGES);

/** Returns the arguments with which env(1) runs Debian 11's nft 0.9.8, which lists sets as Ubuntu 22.04's 1.0.2 does. */
export function fetchOldNft(): string[] {
  const root = cached('nft-0.9.8', (target, scratch) =>
    unpack(openSuite('bullseye', scratch), ['nftables', 'libnftables1', 'libnftnl11'], target, scratch),
  );
  return [`LD_LIBRARY_PATH=${join(root, 'usr/lib/x86_64-linux-gnu')}`, join(root, 'usr/sbin/nft')];
}

const releaseIn = (root: string): string => readdirSync(join(root, 'lib/modules'))[0]!;

/** Downloads and unpacks a kernel unless it is cached. On failure, it throws an error with apt's output. */
export function fetchGuestKernel(version: KernelVersion): GuestKernel {
  return fetchKernel(`linux-${version}`, version, META_PACKAGE, 'amd64');
}

export function fetchArm64Kernel(): GuestKernel {
  return { ...fetchKernel('linux-6.12-arm64-16k', '6.12', 'linux-image-arm64-16k', 'arm64'), isArm64: true };
}

function fetchKernel(folder: string, version: KernelVersion, metaPackage: string, architecture: string): GuestKernel {
  const root = cached(folder, (target, scratch) => {
    const options = openSuite(SUITES[version], scratch, architecture);
    const name = /linux-image-\d\S+/.exec(output('apt-cache', [...options, 'depends', metaPackage]))?.[0];
    if (name === undefined) throw new Error(`${metaPackage} of ${SUITES[version]} depends on no kernel.`);
    unpack(options, [name], target, scratch);
    // Debian 13 ships the modules under /usr, where depmod does not look.
    if (!existsSync(join(target, 'lib'))) renameSync(join(target, 'usr/lib'), join(target, 'lib'));
    output('depmod', ['--basedir', target, releaseIn(target)]);
  });
  const release = releaseIn(root);
  return { version, release, vmlinuz: join(root, 'boot', `vmlinuz-${release}`), root };
}

/** Returns the files that modprobe needs to load these modules: the modules, their dependencies and the indexes. */
export function moduleFiles({ root, release }: GuestKernel, modules: readonly string[]): string[] {
  const options = ['--config', '/dev/null', '--dirname', root, '--set-version', release];
  const commands = output('modprobe', [...options, '--show-depends', '--all', ...modules]);
  const folder = join(root, 'lib/modules', release);
  const indexes = readdirSync(folder).filter((name) => name.startsWith('modules.'));
  return [
    ...[...commands.matchAll(/^insmod (.+\.ko\S*)/gm)].map((match) => match[1]!),
    ...indexes.map((name) => join(folder, name)),
  ];
}
