/**
 * Finds the block device that a program has mounted, and builds the command that later checks whether it is free (device.c).
 * This runs inside batond, so it reads only /proc, /sys, /dev and local symbolic links, and never opens a device or a mount point.
 */

import { readFileSync, readlinkSync, statSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { packageRoot } from '../../src/config/version.js';
import type { RunProgramAction } from '../../src/core/action.js';
import type { ProgramRun } from '../../src/core/input.js';

type Device = NonNullable<ProgramRun['device']>;
type Mount = NonNullable<RunProgramAction['mount']>;

/** A line of /proc/PID/mountinfo. `number` is `MAJOR:MINOR`, with major 0 for btrfs and for file systems without a device. */
interface TableEntry {
  number: string;
  point: string;
  type: string;
  source: string;
  /** The options of the mount, followed by those of its file system. */
  options: string[];
}

const LOCAL_TYPES = ['btrfs', 'overlay', 'rootfs', 'tmpfs', 'zfs'];
/** The maximum number of symbolic links that the kernel follows (path_resolution(7)). */
const LINKS_MAX = 40;

/**
 * Returns where the program mounts a file system, if it does. The name of a mount unit is its escaped mount point
 * (systemd.mount(5)).
 */
export function programMount({ mount, run, command }: RunProgramAction): Mount | undefined {
  const unit = run.kind === 'systemd' ? command?.findLast((field) => /\.(?:auto)?mount$/.test(field)) : undefined;
  if (mount !== undefined || unit === undefined) return mount;
  const escaped = unit.replace(/\.\w+$/, '').replaceAll('-', '/');
  const bytes = escaped.replace(/\\x([0-9a-f]{2})/gi, (_, hex: string) => String.fromCharCode(parseInt(hex, 16)));
  return { point: `/${Buffer.from(bytes, 'latin1').toString()}` };
}

/**
 * Returns the device that must be free once the program has stopped. The result is null if the mount has no device of
 * its own (NFS or a bind mount), and undefined if nothing is mounted. If `hasMounted` is set and the mount has
 * disappeared, the configured device is returned.
 */
export function findMountedDevice(mount: Mount, hasMounted: boolean): Device | null | undefined {
  const table = readTable('self');
  const point = resolveLinks(mount.point, table);
  const entry = table.findLast((it) => it.point === point && it.type !== 'autofs');
  const configured = devicePath(mount.device ?? '');
  if (entry === undefined) return hasMounted ? describeDevice(configured, deviceNumber(configured)) : undefined;
  // The table is in mount order. A file system that was first mounted elsewhere does not belong to this program.
  const same = table.filter(({ number }) => number === entry.number);
  const isOwn = configured.startsWith('/dev/') || same[0]!.point === point;
  if (!isOwn || same.some((it) => it.point === '/')) return null;
  return describeDevice(entry.source, entry.type === 'btrfs' ? deviceNumber(entry.source) : entry.number) ?? null;
}

/**
 * Returns the mount that contains the path for process 1, because commands share its mounts and not those of batond's sandbox.
 * If hidepid hides that process, the mounts of this one are used.
 */
export function findMountOf(path: string): TableEntry | undefined {
  const tableOfInit = readTable('1');
  const table = tableOfInit.length > 0 ? tableOfInit : readTable('self');
  const real = join(resolveLinks(path, table), '/');
  const above = table.filter(({ point }) => real.startsWith(join(point, '/')));
  return above.sort((a, b) => a.point.length - b.point.length).at(-1);
}

export function deviceReleaseCheckCommand({ path, number, diskseq }: Device, killsHolders: boolean): string[] {
  const program = fileURLToPath(new URL('build/Release/baton-device', packageRoot()));
  return [program, path, number, diskseq, ...(killsHolders ? [String(process.pid)] : [])];
}

/** Turns `UUID=…`, `-U …`, `LABEL=…` and `-L …` into the links that udev creates. */
export function devicePath(name: string): string {
  return name.replace(/^(?:UUID=|-U *)/, '/dev/disk/by-uuid/').replace(/^(?:LABEL=|-L *)/, '/dev/disk/by-label/');
}

function describeDevice(path: string, number: string | undefined): Device | undefined {
  if (number === undefined || number.startsWith('0:')) return undefined;
  // A partition has the sequence number of its disk. Kernels before 5.15 have none.
  const read = (file: string): string | undefined =>
    attempt(() => readFileSync(`/sys/dev/block/${number}/${file}`, 'utf8'));
  return { path, number, diskseq: (read('diskseq') ?? read('../diskseq') ?? '').trim() };
}

function deviceNumber(path: string): string | undefined {
  const found = path.startsWith('/dev/') ? attempt(() => statSync(path, { bigint: true })) : undefined;
  if (!found?.isBlockDevice()) return undefined;
  const { rdev } = found;
  return `${(rdev >> 8n) & 0xfffn}:${(rdev & 0xffn) | ((rdev >> 12n) & 0xfff00n)}`;
}

function readTable(pid: '1' | 'self'): TableEntry[] {
  const unescape = (field: string): string =>
    field.replace(/\\([0-7]{3})/g, (_, octal: string) => String.fromCharCode(parseInt(octal, 8)));
  return (attempt(() => readFileSync(`/proc/${pid}/mountinfo`, 'utf8')) ?? '').split('\n').flatMap((line) => {
    const [, number, point = '', ofMount = '', type = '', source = '', ofFileSystem = ''] =
      /^\S+ \S+ (\S+) \S+ (\S+) (\S+).*? - (\S+) (\S*) ?(\S*)/.exec(line) ?? [];
    const options = `${ofMount},${ofFileSystem}`.split(',');
    return number === undefined ? [] : { number, point: unescape(point), type, source: unescape(source), options };
  });
}

/** Like realpath(3), but it touches neither a mount point nor a network file system, either of which may hang. */
function resolveLinks(path: string, table: readonly TableEntry[], links = 0): string {
  const whole = resolve(path);
  if (links > LINKS_MAX || table.some(({ point }) => point === whole)) return whole;
  const names = whole.split('/').slice(1);
  let at = '/';
  let isLocal = true;
  for (const [i, name] of names.entries()) {
    at = join(at, name);
    const mounted = table.findLast(({ point }) => point === at);
    if (mounted) isLocal = !mounted.number.startsWith('0:') || LOCAL_TYPES.includes(mounted.type);
    const target = !mounted && isLocal ? attempt(() => readlinkSync(at)) : undefined;
    if (target) return resolveLinks(resolve(dirname(at), target, ...names.slice(i + 1)), table, links + 1);
  }
  return whole;
}

function attempt<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}
