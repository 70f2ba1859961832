/** The command lines of rsync and ssh for a job, and what rsync's output means. */
import { join } from 'node:path';
import type { CopyJob } from '../config/copy-job.js';
import { quoted } from '../shell-word.js';
import { start } from './child.js';
import { KEPT, RECEIVER_LOCK } from './end-script.js';
import type { Change, Task } from './task.js';

/** `.~tmp~` is where rsync collects files until all have arrived. */
const NEVER_COPIED = [`/${KEPT}`, '/lost+found/', '.~tmp~/'];
/** Files that vanished while they were copied are no failure: a running program has removed them. */
const VANISHED = 24;

/** ssh takes the first value of an option, so those of the job win. */
export function sshOf({ ssh }: CopyJob): string[] {
  return [...ssh, '-o', 'BatchMode=yes', '-o', 'ConnectTimeout=10', '-o', 'ServerAliveInterval=10'];
}

/** The first rule that fits a name decides. */
export function filterOptions({ include, exclude }: Pick<CopyJob, 'include' | 'exclude'>): string[] {
  const leadingTo = (path: string): string[] => [...path.matchAll(/\//g)].map(({ index }) => path.slice(0, index + 1));
  const included = include.flatMap((path) => [...leadingTo(path), path, `${path}/**`]);
  return [
    ...[...NEVER_COPIED, ...exclude].map((pattern) => `- ${pattern}`),
    ...included.map((pattern) => `+ /${pattern}`),
    ...(include.length > 0 ? ['- *'] : []),
  ].map((rule) => `--filter=${rule}`);
}

/** Of a line in the form `%i %n`. Null: it tells of nothing, or only of a folder's time. */
export function changeOf(line: string): Change | null {
  const [, item, name = ''] = /^(\*deleting {2}|[<>ch.][fdLDS].{9}) (.+)$/s.exec(line) ?? [];
  if (item === undefined || /^\.d\.\.[tT]\.{6}$|^\.. +$/.test(item)) return null;
  if (item.startsWith('*')) return { kind: 'extra', name };
  if (item.endsWith('+')) return { kind: 'new', name };
  return { kind: item.startsWith('.') ? 'attributes' : 'changed', name };
}

export interface Transfer {
  /** The job's folder on this node. */
  from: string;
  host: string;
  /** Nothing is written, and extra files are named whether or not the job deletes them. */
  dryRun: boolean;
  /** Where the other node keeps what is replaced or deleted, below the job's folder. */
  keepIn?: string;
  progress?: (changes: number) => void;
}

function commandOf({ job, stateFolder }: Task, { host, dryRun, keepIn }: Transfer): string[] {
  // rsync parts this command into words by itself: within quotes a quote is doubled.
  const ssh = sshOf(job).map((word) => `'${word.replaceAll("'", "''")}'`);
  return [
    ...['rsync', '--archive', '--hard-links', '--acls', '--xattrs', '--sparse', '--one-file-system', '--mkpath'],
    // Times count to the nanosecond, else a file that is rewritten within its second would never go.
    ...['--modify-window=-1', '--delay-updates', '--timeout=60', '-s', '-8', '--out-format=%i %n'],
    `--rsh=${ssh.join(' ')}`,
    `--rsync-path=flock -n ${quoted(join(stateFolder, RECEIVER_LOCK))} rsync`,
    ...(dryRun ? ['--dry-run', '--delete'] : job.delete ? ['--delete-delay'] : []),
    ...(keepIn === undefined ? [] : ['--backup', `--backup-dir=${keepIn}`]),
    ...(job.bandwidth === undefined ? [] : [`--bwlimit=${job.bandwidth}`]),
    ...filterOptions(job),
    './',
    `${host.includes(':') ? `[${host}]` : host}:${job.path}/`,
  ];
}

/** Throws an Error with rsync's words. */
export async function rsync(task: Task, transfer: Transfer, signal: AbortSignal): Promise<Change[]> {
  const { input, lines, ended } = start(commandOf(task, transfer), signal, transfer.from);
  input.end();
  const changes: Change[] = [];
  for await (const line of lines) {
    const change = changeOf(line);
    if (change === null) continue;
    changes.push(change);
    transfer.progress?.(changes.length);
  }
  const { code, complaint } = await ended;
  signal.throwIfAborted();
  if (code !== 0 && code !== VANISHED) throw new Error(`rsync ended with ${code ?? 'a signal'}: ${complaint}`);
  return changes;
}
