/**
 * Schedules the early monitors with which a crashed program is noticed before its regular monitor is due. As for a health
 * check, the driver watches the program's processes after each pass. An exit only makes the monitor run, and the monitor decides.
 *
 *   started or adopted ──▶ early monitors ──pass──▶ watched ──a process exits──▶ early monitors ──▶ watched or failed
 */

import { batchIntervalMs } from '../../../base/batching.js';
import type { Cluster, PackageProgram } from '../../../base/cluster.js';
import type { Ms } from '../../../base/time.js';
import { RESTART_GRACE_MS, crashRetryMs } from '../../health/checks/check-crash.js';
import type { TakeoverContext } from '../context.js';
import { hasMonitorPassed, monitorResult } from './result.js';
import { findProgramOfRun } from './stack.js';
import type { TrackedProgramRun } from './state.js';

/** Early monitors slow down to this interval during a long start or restart. */
const SLOWEST_RETRY_MS: Ms = 750;

/** Schedules the monitor whose pass starts the watch. In a large cluster, it leaves the CPU to the other packages' starts. */
export function scheduleFirstEarlyMonitor(cluster: Cluster, run: TrackedProgramRun, now: Ms): void {
  run.early ??= { since: now, dueAt: now + crashRetryMs(cluster) + 40 * batchIntervalMs(cluster) };
}

/** Schedules an immediate monitor for the programs with these start command IDs, and invalidates any monitor in progress. */
export function monitorVanishedPrograms({ env, state, now }: TakeoverContext, ids: readonly string[]): void {
  const vanished = new Set(ids);
  for (const { runs } of Object.values(state.programs)) {
    for (const run of runs) {
      if (vanished.has(run.id) && findProgramOfRun(env.cluster, run)?.detectsCrash) {
        run.early = { since: now, dueAt: now, isOutdated: true };
      }
    }
  }
}

/** Cancels the early monitors of a program that has no process to watch, such as a file system. */
export function dropNeedlessEarlyMonitor(run: TrackedProgramRun, program: PackageProgram): void {
  const hasNoKnownProcess = run.kind !== 'systemd' && run.isGone && !run.hasPassed;
  if (!program.detectsCrash || hasNoKnownProcess) delete run.early;
}

/** The start of a unit or an OCF agent ends when the program is ready, but that of an `exec` program may end earlier. */
function isKnownToBeReady(run: TrackedProgramRun): boolean {
  return run.kind !== 'exec' || run.hasPassed === true;
}

/** Schedules or ends the early monitors after a monitor has ended, and returns whether its result counts. */
export function reviewEarlyMonitor(
  { env: { cluster }, now }: TakeoverContext,
  run: TrackedProgramRun,
  monitor: TrackedProgramRun,
): boolean {
  const program = findProgramOfRun(cluster, run);
  if (!program?.detectsCrash) return true;
  if (run.early?.isOutdated) return false;
  if (hasMonitorPassed(monitor)) {
    run.hasPassed = true;
    delete run.early;
  }
  if (monitor.unitState === 'changing') run.early ??= { since: now, dueAt: now };
  const { early } = run;
  if (early === undefined) return true;
  const askedAt = early.askedAt ?? now;
  early.dueAt = now + Math.max(crashRetryMs(cluster), Math.min((now - early.since) / 4, SLOWEST_RETRY_MS));
  if (!isKnownToBeReady(run)) return askedAt >= early.since + program.everyMs;
  if (monitorResult(monitor) !== 'ill') {
    delete early.goneSince;
    return true;
  }
  // systemd knows whether the unit has crashed. Any other program may be between an administrator's stop and start.
  if (run.kind === 'systemd' && monitor.unitState !== 'stopped') return true;
  early.goneSince ??= askedAt;
  early.dueAt = early.goneSince + RESTART_GRACE_MS;
  return askedAt >= early.dueAt;
}
