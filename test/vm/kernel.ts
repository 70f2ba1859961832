/**
 * Provides Debian's cloud kernel and the other packages that the guest needs and this host lacks. They are downloaded
 * once and unpacked, but never installed.
 */
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { homedir } from 'node:os';
import { basename, join } from 'node:path';

const META_PACKAGE = 'linux-image-cloud-amd64';
/** The packages for teamd, including the libraries that a host without teamd lacks. */
const TEAM_PACKAGES = [
  'libteam-utils',
  'libteam5',
  'libteamdctl0',
  'libdaemon0',
  'libjansson4',
  'libnl-3-200',
  'libnl-genl-3-200',
  'libnl-route-3-200',
  'libnl-nf-3-200',
  'libnl-cli-3-200',
  'libdbus-1-3',
];
/** The packages for ipvsadm, including a library that a host without ipvsadm may lack. */
const IPVS_PACKAGES = ['ipvsadm', 'libpopt0'];
const BUSYBOX = 'busybox-static';

export interface GuestPackages {
  /** The path of the bootable kernel. */
  vmlinuz: string;
  /** The kernel release, such as `6.1.0-56-cloud-amd64`. */
  release: string;
  /** The folder that contains the kernel modules. */
  modules: string;
  /** The root folder of the unpacked packages. */
  root: string;
}

function cacheFolder(): string {
  return join(process.env['XDG_CACHE_HOME'] ?? join(homedir(), '.cache'), 'baton', 'vm');
}

/**
 * Returns the folder for the unpacked packages. Its name depends on the package list, so a changed list gets a new
 * folder.
 */
function rootFolder(): string {
  const list = [META_PACKAGE, BUSYBOX, ...TEAM_PACKAGES, ...IPVS_PACKAGES].join();
  return join(cacheFolder(), `root-${createHash('sha256').update(list).digest('hex').slice(0, 8)}`);
}

function output(program: string, args: string[], cwd?: string): string {
  return execFileSync(program, args, { encoding: 'utf8', stdio: ['ignore', 'pipe', 'pipe'], ...(cwd ? { cwd } : {}) });
}

/** Returns the name of the package that contains the kernel itself, or null if apt knows none. */
function kernelPackage(): string | null {
  try {
    return /Depends: (linux-image-\S+)/.exec(output('apt-cache', ['depends', META_PACKAGE]))?.[1] ?? null;
  } catch {
    return null;
  }
}

/** Returns the reason why no virtual machine can run on this host, or null if one can. */
export function vmSkipReason(): string | null {
  if (process.getuid?.() !== 0) return 'it needs root: its network is a namespace with tap devices';
  try {
    output('qemu-system-x86_64', ['--version']);
  } catch {
    return 'qemu-system-x86_64 is missing: apt-get install qemu-system-x86';
  }
  if (cachedPackages() !== null) return null;
  if (kernelPackage() === null) return `apt knows no ${META_PACKAGE}: apt-get update, on Debian for amd64`;
  return null;
}

/** Returns the packages that an earlier run downloaded, or null if there are none. */
function cachedPackages(): GuestPackages | null {
  const root = rootFolder();
  if (!existsSync(root)) return null;
  const image = readdirSync(join(root, 'boot')).find((name) => name.startsWith('vmlinuz-'));
  if (image === undefined) return null;
  const release = image.slice('vmlinuz-'.length);
  return { vmlinuz: join(root, 'boot', image), release, modules: join(root, 'lib/modules', release), root };
}

/** Downloads and unpacks the packages unless they are cached. On failure, it throws an error with apt's output. */
export function fetchGuestPackages(): GuestPackages {
  const known = cachedPackages();
  if (known) return known;
  const folder = cacheFolder();
  const unfinished = join(folder, `unfinished-${process.pid}`);
  const root = join(unfinished, 'root');
  mkdirSync(root, { recursive: true });
  try {
    const wanted = [kernelPackage()!, BUSYBOX, ...TEAM_PACKAGES, ...IPVS_PACKAGES];
    output('apt-get', ['download', ...wanted], unfinished);
    for (const file of readdirSync(unfinished).filter((name) => name.endsWith('.deb')))
      output('dpkg-deb', ['-x', join(unfinished, file), root]);
    renameSync(root, rootFolder());
  } catch (error) {
    throw new Error(`the guest's packages cannot be fetched: ${(error as Error).message}`);
  } finally {
    rmSync(unfinished, { recursive: true, force: true });
  }
  return cachedPackages()!;
}

/** Maps each module name to the path of its file under that folder. */
function moduleFiles(folder: string): Map<string, string> {
  const files = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((name) => name.endsWith('.ko'));
  return new Map(files.map((name) => [basename(name, '.ko').replaceAll('-', '_'), join(folder, name)]));
}

/** Returns the dependencies that a module file lists in its .modinfo section. */
export function readModuleDependencies(module: Buffer): string[] {
  const key = '\0depends=';
  const from = module.indexOf(key);
  if (from < 0) return [];
  const text = module.toString('latin1', from + key.length, module.indexOf(0, from + key.length));
  return text === '' ? [] : text.split(',').map((name) => name.replaceAll('-', '_'));
}

/**
 * Returns the modules and all their dependencies, each after the modules that it needs. An error from `dependenciesOf`,
 * such as for a missing module, is passed on.
 */
export function inModuleLoadOrder(wanted: readonly string[], dependenciesOf: (name: string) => string[]): string[] {
  const order: string[] = [];
  const visit = (name: string): void => {
    if (order.includes(name)) return;
    for (const needed of dependenciesOf(name)) visit(needed);
    if (!order.includes(name)) order.push(name);
  };
  for (const name of wanted) visit(name);
  return order;
}

/** Returns the paths of these modules and all their dependencies, in load order. */
export function modulePaths({ modules, release }: GuestPackages, wanted: readonly string[]): string[] {
  const files = moduleFiles(modules);
  const pathOf = (name: string): string => {
    const path = files.get(name);
    if (path === undefined) throw new Error(`the kernel ${release} has no module ${name}`);
    return path;
  };
  return inModuleLoadOrder(wanted, (name) => readModuleDependencies(readFileSync(pathOf(name)))).map(pathOf);
}
