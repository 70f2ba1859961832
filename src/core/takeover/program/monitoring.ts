/**
 * Monitors running programs, both through their monitor commands and through the reports that the programs send
 * themselves.
 */

import type { PackageProgram } from '../../../base/cluster.js';
import type { Ms } from '../../../base/time.js';
import { clearTakeoverAlarm, raiseTakeoverAlarm } from '../alarms.js';
import type { TakeoverContext } from '../context.js';
import { runProgramCommand } from './commands.js';
import { dropNeedlessEarlyMonitor, reviewEarlyMonitor, scheduleFirstEarlyMonitor } from './crash.js';
import { hasMonitorPassed, monitorResult } from './result.js';
import { isRunInProgress, findRunForProgram, programStartRunsOldestFirst } from './stack.js';
import type { PackageProgramState, TrackedProgramRun } from './state.js';
import {
  failTrial,
  forgetOutdatedPass,
  noteMonitorStart,
  reviewTrialMonitor,
  scheduleTrialMonitor,
} from './trial-monitor.js';
import { netAwaitedByRoute } from './waiting-route.js';

/** A single monitor timeout does not count as a failure, because the host may only be busy. */
const MONITOR_TIMEOUTS_UNTIL_FAILED = 2;
/**
 * Monitors normally run one after another, so that a failure is attributed to the program that the others depend on. A monitor
 * that takes longer than this no longer holds up the others.
 */
export const MONITOR_QUEUE_WAIT_MAX_MS: Ms = 1000;

/** Runs the monitor command that has been due for the longest time. Call it only when all of `programs` are running. */
export function runDueMonitor(
  context: TakeoverContext,
  programState: PackageProgramState,
  programs: readonly PackageProgram[],
): void {
  const { now } = context;
  const busy = programState.runs.filter(isRunInProgress);
  if (busy.some(({ does }) => does !== 'monitor')) return;
  const stack = programStartRunsOldestFirst(programState);
  for (const run of stack) scheduleTrialMonitor(context, run, programs[run.rank]!);
  if (busy.length > 0 && now < (programState.monitorsWaitUntil ?? 0)) return;
  delete programState.monitorsWaitUntil;
  for (const run of stack) {
    const { commands, everyMs, reportsWithinMs, detectsCrash } = programs[run.rank]!;
    if (detectsCrash && run.monitorAt === undefined) scheduleFirstEarlyMonitor(context.env.cluster, run, now);
    dropNeedlessEarlyMonitor(run, programs[run.rank]!);
    if (commands.monitor !== undefined) run.monitorAt ??= now + everyMs;
    if (reportsWithinMs !== undefined) run.reportBy ??= now + reportsWithinMs;
  }
  const [first] = stack
    .filter((run) => nextMonitorAt(run) <= now && !findRunForProgram(programState, run, 'monitor'))
    .sort((a, b) => nextMonitorAt(a) - nextMonitorAt(b));
  if (first === undefined) return;
  const program = programs[first.rank]!;
  const { early } = first;
  programState.monitorsWaitUntil = now + MONITOR_QUEUE_WAIT_MAX_MS;
  const isExtra = early === undefined && now < first.monitorAt!;
  const level = early || isExtra ? 0 : nextCheckLevel(context, first, program);
  runProgramCommand(context, programState, first, 'monitor', level);
  noteMonitorStart(first, isExtra, now);
  if (isExtra) return;
  if (early === undefined) {
    first.monitorAt = now + program.everyMs;
  } else {
    early.askedAt = now;
    // This time applies only if the result is discarded.
    early.dueAt = now + MONITOR_QUEUE_WAIT_MAX_MS;
    delete early.isOutdated;
  }
}

export function nextMonitorAt({ early, monitorAt = Infinity, trial }: TrackedProgramRun): Ms {
  return early?.dueAt ?? Math.min(monitorAt, trial?.dueAt ?? Infinity);
}

/** Returns the deepest OCF check level that is due. */
function nextCheckLevel({ now }: TakeoverContext, run: TrackedProgramRun, { ocf }: PackageProgram): number {
  const deepestFirst = Object.entries(ocf?.depths ?? {}).reverse();
  for (const [depth, everyMs] of deepestFirst) {
    const deepAt = (run.deepAt ??= {});
    if (now < (deepAt[depth] ??= now + everyMs)) continue;
    run.depth = Number(depth);
    deepAt[depth] = now + everyMs;
    return run.depth;
  }
  // A deep check that timed out is repeated at the same level, because a successful shallow check in between would hide
  // the hang.
  if (!run.silences) delete run.depth;
  return run.depth ?? 0;
}

/**
 * Returns a description of how the program has failed, or null if it has not failed. `monitor` is the monitor command
 * that has just ended, if there is one.
 */
export function detectProgramFailure(
  context: TakeoverContext,
  run: TrackedProgramRun,
  monitor: TrackedProgramRun | undefined,
): string | null {
  const { env, now } = context;
  if (run.reportedFailure !== undefined) return run.reportedFailure;
  if (now >= (run.reportBy ?? Infinity)) {
    return `${run.name} did not send a report within the time set by reportsWithin`;
  }
  if (!monitor?.isGone || monitor.endedBy === 'order') return null;
  const finding = monitorResult(monitor);
  const awaited = finding === 'ill' ? netAwaitedByRoute(context, run) : undefined;
  reviewTrialMonitor(context, run, monitor, awaited !== undefined);
  if ((run.isMonitorExtra && !hasMonitorPassed(monitor)) || !reviewEarlyMonitor(context, run, monitor)) return null;
  run.silences = finding === 'silent' ? (run.silences ?? 0) + 1 : 0;
  if (awaited !== undefined) {
    setDegradedReason(run, 'monitor', `${run.name} is added when network ${awaited} returns`);
    return null;
  }
  setDegradedReason(run, 'monitor', finding === 'degraded' ? env.wording.runEnd(monitor) : null);
  if (finding !== 'ill' && run.silences < MONITOR_TIMEOUTS_UNTIL_FAILED) return null;
  failTrial(context, run);
  return env.wording.runEnd(monitor);
}

/**
 * Clears the program's report deadline and any failure that it reported. Neither counts while baton is not monitoring
 * the program.
 */
export function clearProgramHealthReportState(run: TrackedProgramRun): void {
  delete run.reportBy;
  delete run.reportedFailure;
  delete run.trial;
}

/** Drops the deadlines and findings that a change of the program's configuration has outdated. */
export function adoptMonitoringSettings(run: TrackedProgramRun, before: PackageProgram, after: PackageProgram): void {
  forgetOutdatedPass(run, before, after);
  if (after.reportsWithinMs !== before.reportsWithinMs) delete run.reportBy;
  if (after.reportsWithinMs === undefined) setDegradedReason(run, 'report', null);
  const hasNewSchedule = after.everyMs !== before.everyMs || after.detectsCrash !== before.detectsCrash;
  if (after.commands.monitor === undefined || hasNewSchedule) delete run.monitorAt;
  if (after.commands.monitor === undefined) setDegradedReason(run, 'monitor', null);
}

export function setDegradedReason(run: TrackedProgramRun, by: 'monitor' | 'report', text: string | null): void {
  if (text !== null) (run.degraded ??= {})[by] = text;
  else delete run.degraded?.[by];
}

export function degradedReason({ degraded }: TrackedProgramRun): string | undefined {
  return degraded?.report ?? degraded?.monitor;
}

export function updateDegradedAlarm(context: TakeoverContext, name: string, programState: PackageProgramState): void {
  const texts = programState.runs.flatMap((run) => degradedReason(run) ?? []);
  if (texts.length === 0) clearTakeoverAlarm(context, `degraded ${name}`);
  else raiseTakeoverAlarm(context, `degraded ${name}`, 'program-degraded', { package: name, reports: texts });
}
