/** The `process` check: finds a live process by its name. */

import { readdir, readFile } from 'node:fs/promises';
import { basename } from 'node:path';
import type { CheckFailure } from '../../src/core/input.js';
import { readProcessStat, type ProcessStat } from '../process-stat.js';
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
  const stat = pid === undefined ? null : readProcessStat(pid);
  return stat !== null && stateFrom(stat) !== 'zombie';
}

type ProcessState = 'alive' | 'stopped' | 'zombie';

function stateFrom({ state, threads }: ProcessStat): ProcessState {
  // A process whose first thread has exited is listed as a zombie while its other threads run.
  if (state === 'X' || (state === 'Z' && threads <= 1)) return 'zombie';
  return state === 'T' ? 'stopped' : 'alive';
}

/** Returns the process's state, or null if neither its name nor the file name in its first argument equals `name`. */
async function stateOf(pid: string, name: string): Promise<ProcessState | null> {
  const stat = readProcessStat(pid);
  if (stat === null || Number(pid) === process.pid || stat.parent === process.pid) return null;
  try {
    if (stat.name !== name || stat.name === 'node') {
      const [program = '', ...args] = (await commandLineOf(pid)).split('\0');
      if (stat.name !== name && basename(program) !== name) return null;
      if (BATON_SCRIPT.test(basename(args.find((it) => !it.startsWith('-')) ?? ''))) return null;
    }
    return stateFrom(stat);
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
