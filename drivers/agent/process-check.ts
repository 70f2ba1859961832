/** The `process` check: finds a live process by its name. */

import { readFileSync } from 'node:fs';
import { readdir, readFile } from 'node:fs/promises';
import { basename } from 'node:path';
import type { CheckFailure } from '../../src/core/input.js';
import { findProcessHiding } from './process-hiding.js';

/**
 * Matches the script name of the `baton` command as the distribution package or npm installs it. The process that runs
 * it is named `node`.
 */
const BATON_SCRIPT = /^baton(?:\.js)?$/;

/** The pid that last matched each name. It is tried first, and its name is verified again, because pids are reused. */
const lastSeen = new Map<string, string>();
/** Reads of /proc/PID/cmdline that have not returned. Such a read hangs with the process, and occupies a thread while it does. */
const pendingReads = new Map<string, Promise<string>>();

/** Returns why the check fails, or null if it passes. */
export async function whyProcessCheckFails(name: string, signal: AbortSignal): Promise<CheckFailure | null> {
  const known = lastSeen.get(name);
  if (known !== undefined && (await stateOf(known, name)) === 'alive') return null;
  let failure: CheckFailure = { code: 'no-process' };
  for (const pid of await readdir('/proc')) {
    signal.throwIfAborted();
    const state = /^\d+$/.test(pid) ? await stateOf(pid, name) : null;
    if (state === null) continue;
    if (state === 'alive') {
      lastSeen.set(name, pid);
      return null;
    }
    if (failure.code !== 'process-stopped') failure = { code: `process-${state}`, pid: Number(pid) };
  }
  return failure.code === 'no-process' && findProcessHiding() !== null ? { code: 'process-not-visible' } : failure;
}

/** Returns whether the process that last passed the check has not exited. */
export function isLastMatchPresent(name: string): boolean {
  const pid = lastSeen.get(name);
  try {
    return pid !== undefined && readStat(pid).state !== 'zombie';
  } catch {
    return false;
  }
}

type ProcessState = 'alive' | 'stopped' | 'zombie';

/** Throws if the process does not exist. */
function readStat(pid: string): { ownName: string; parent: number; state: ProcessState } {
  const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
  const nameEnd = stat.lastIndexOf(')');
  // Split /proc/PID/stat after the process name, which yields the third and later fields of proc_pid_stat(5).
  const fields = stat.slice(nameEnd + 2).split(' ', 18);
  const [letter, parent] = fields;
  // A process whose first thread has exited is listed as a zombie while its other threads run.
  const hasExited = letter === 'X' || (letter === 'Z' && Number(fields[17]) <= 1);
  const state = hasExited ? 'zombie' : letter === 'T' ? 'stopped' : 'alive';
  return { ownName: stat.slice(stat.indexOf('(') + 1, nameEnd), parent: Number(parent), state };
}

/** Returns the process's state, or null if neither its name nor the file name in its first argument equals `name`. */
async function stateOf(pid: string, name: string): Promise<ProcessState | null> {
  try {
    const { ownName, parent, state } = readStat(pid);
    if (Number(pid) === process.pid || parent === process.pid) return null;
    if (ownName !== name || ownName === 'node') {
      const [program = '', ...args] = (await commandLineOf(pid)).split('\0');
      if (ownName !== name && basename(program) !== name) return null;
      if (BATON_SCRIPT.test(basename(args.find((it) => !it.startsWith('-')) ?? ''))) return null;
    }
    return state;
  } catch {
    return null;
  }
}

function commandLineOf(pid: string): Promise<string> {
  const read =
    pendingReads.get(pid) ?? readFile(`/proc/${pid}/cmdline`, 'utf8').finally(() => pendingReads.delete(pid));
  pendingReads.set(pid, read);
  return read;
}
