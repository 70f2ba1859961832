/** Finds the keepalived processes on this host, and what they manage. */

import { readlinkSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { readProcessStat } from '../../drivers/process-stat.js';
import { listDirectoryOrEmpty, readFileOrNull } from './host-files.js';

export interface KeepalivedProcess {
  pid: number;
  parentPid: number;
  args: string[];
}

export const KEEPALIVED_CONFIG = '/etc/keepalived/keepalived.conf';
export const INCLUDE_DEPTH_MAX = 8;

function readLinkOrNull(path: string): string | null {
  try {
    return readlinkSync(path);
  } catch {
    return null;
  }
}

/** Returns whether the process is in this network namespace. It also returns true if that cannot be read. */
export function sharesNetworkNamespace(pid: number): boolean {
  return [null, readLinkOrNull('/proc/self/ns/net')].includes(readLinkOrNull(`/proc/${pid}/ns/net`));
}

/** Lists the living keepalived processes in this network namespace. */
export function listKeepalivedProcesses(): KeepalivedProcess[] {
  return listDirectoryOrEmpty('/proc').flatMap((entry) => {
    const stat = /^\d+$/.test(entry) ? readProcessStat(entry) : null;
    if (stat?.name !== 'keepalived' || 'ZX'.includes(stat.state) || !sharesNetworkNamespace(Number(entry))) return [];
    const args = readFileOrNull(`/proc/${entry}/cmdline`)?.split('\0').filter(Boolean) ?? [];
    return { pid: Number(entry), parentPid: stat.parent, args };
  });
}

/** Returns the path of the configuration file that the process reads. */
export function keepalivedConfigPath({ pid, args }: KeepalivedProcess): string {
  const named = /(?:^|\0)(?:-[a-zA-Z]*?f\0?|--use-file[=\0])([^\0]+)/.exec(args.join('\0'))?.[1];
  return resolve(readLinkOrNull(`/proc/${pid}/cwd`) ?? '/', named ?? KEEPALIVED_CONFIG);
}

/** Expands `*` and `?` in an absolute path. Brace and bracket expressions match anything. */
export function expandPattern(pattern: string): string[] {
  const expand = (folders: string[], part: string): string[] => {
    if (!/[*?[{]/.test(part)) return folders.map((folder) => `${folder}/${part}`);
    const source = part.replace(/[.+^$()|\\]/g, '\\$&').replace(/\[.*?\]|\{.*?\}|[*?[{]/g, '.*');
    const matching = (folder: string): string[] =>
      listDirectoryOrEmpty(`${folder}/`).filter((name) => new RegExp(`^${source}$`).test(name));
    return folders.flatMap((folder) => matching(folder).map((name) => `${folder}/${name}`));
  };
  return pattern.split('/').slice(1).reduce(expand, ['']);
}

/** Returns the file and those that it includes, without comments. Returns null if the file cannot be read. */
export function readKeepalivedConfig(path: string, depth = 0): string | null {
  const text = readFileOrNull(path)?.replace(/[#!].*/g, '');
  if (text === undefined) return null;
  const patterns = depth < INCLUDE_DEPTH_MAX ? [...text.matchAll(/(?:^|\s)include[a-z]?\s+"?([^\s"]+)/g)] : [];
  const included = patterns.flatMap(([, pattern]) => expandPattern(resolve(dirname(path), pattern!)));
  return [text, ...included.map((it) => readKeepalivedConfig(it, depth + 1) ?? '')].join('\n');
}

/** Returns whether the file, or one that it includes, has the keyword. Returns null if the file cannot be read. */
export function keepalivedConfigHas(path: string, keyword: string): boolean | null {
  const text = readKeepalivedConfig(path);
  return text === null ? null : new RegExp(`(?:^|\\s)${keyword}\\s`).test(text);
}

/** Returns the longest time that a keepalived without a peer needs from its start until it is master. */
export function longestTimeToMasterMs(path: string): number {
  const text = readKeepalivedConfig(path) ?? '';
  const largest = (keyword: string, least: number): number =>
    [...text.matchAll(new RegExp(`${keyword}\\s+(\\d+(?:\\.\\d+)?)`, 'g'))].reduce(
      (most, [, it]) => Math.max(most, Number(it)),
      least,
    );
  // The skew time adds up to one more interval.
  return 1000 * (largest('vrrp_startup_delay', 0) + (largest('down_timer_adverts', 3) + 1) * largest('advert_int', 1));
}

/** Returns whether the process may move addresses. A keepalived that only manages IPVS does not. */
export function runsVrrp(process: KeepalivedProcess): boolean {
  if (process.args.some((arg) => arg === '--check' || /^-[a-eg-zA-Z]*C[a-zA-Z]*$/.test(arg))) return false;
  return keepalivedConfigHas(keepalivedConfigPath(process), 'vrrp_instance') ?? true;
}
