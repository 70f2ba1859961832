/**
 * Runs the monitor of a new or changed program during the probation period of a configuration, which would otherwise end
 * before the first regular monitor. A program may need time to become ready, so these extra monitors can only pass it. It
 * fails the probation period when its time is up, or when a regular monitor fails.
 */

import type { PackageProgram } from '../../../base/cluster.js';
import { isDeepEqual } from '../../../base/equality.js';
import type { Ms } from '../../../base/time.js';
import type { NodeEnvironment } from '../../environment.js';
import type { TakeoverContext } from '../context.js';
import { hasMonitorPassed, monitorResult } from './result.js';
import { programsOfPackage } from './stack.js';
import type { ProgramStatesByPackage, TrackedProgramRun } from './state.js';

const RETRY_MS: Ms = 1000;
/** A single monitor timeout may only mean that the host is busy. */
const TIMEOUTS_UNTIL_FAILED = 2;

const isOnProbation = ({ file }: NodeEnvironment): boolean => file.fallback !== undefined;

export function scheduleTrialMonitor(
  { env, state, now }: TakeoverContext,
  run: TrackedProgramRun,
  program: PackageProgram,
): void {
  const { commands, everyMs, startTimeoutMs, timeoutMs } = program;
  const isWatched = isOnProbation(env) && !state.programs[run.package]!.isUnchanged;
  if (!isWatched || commands.monitor === undefined || run.monitoring === 'passed') {
    delete run.trial;
  } else {
    run.trial ??= { dueAt: now + RETRY_MS, until: now + Math.min(everyMs, startTimeoutMs ?? timeoutMs), timeouts: 0 };
  }
}

/** `isExtra` means that neither a regular nor an early monitor was due. */
export function noteMonitorStart(run: TrackedProgramRun, isExtra: boolean, now: Ms): void {
  run.monitoring ??= 'asked';
  if (isExtra) run.isMonitorExtra = true;
  else delete run.isMonitorExtra;
  if (run.trial) run.trial.dueAt = now + RETRY_MS;
}

/** Evaluates a monitor that has ended. `isExcused` means that the program waits for its network. */
export function reviewTrialMonitor(
  context: TakeoverContext,
  run: TrackedProgramRun,
  monitor: TrackedProgramRun,
  isExcused: boolean,
): void {
  const { trial } = run;
  // The monitor began under the previous configuration.
  if (run.monitoring !== 'asked') return;
  const result = monitorResult(monitor);
  const isOverdue = trial !== undefined && context.now >= trial.until;
  if (hasMonitorPassed(monitor) || isExcused || (isOverdue && result !== 'ill' && result !== 'silent')) {
    run.monitoring = 'passed';
    delete run.trial;
  } else if (isOverdue && (result === 'ill' || ++trial.timeouts >= TIMEOUTS_UNTIL_FAILED)) {
    failTrial(context, run);
  }
}

/** The failure outlasts the run, because the program may be restarted or its package moved before the coordinator hears of it. */
export function failTrial({ state }: TakeoverContext, run: TrackedProgramRun): void {
  if (run.trial === undefined) return;
  state.programs[run.package]!.hasFailedTrial = true;
  delete run.trial;
}

/** A monitor that has passed says nothing about another command. */
export function forgetOutdatedPass(run: TrackedProgramRun, before: PackageProgram, after: PackageProgram): void {
  if (!isDeepEqual([before.commands.monitor, before.ocf], [after.commands.monitor, after.ocf])) delete run.monitoring;
}

/** Returns what the first monitors of these packages mean for the probation period, or undefined if nothing is outstanding. */
export function firstMonitorsOf(
  env: NodeEnvironment,
  states: ProgramStatesByPackage,
  packages: readonly string[],
): 'pending' | 'failed' | undefined {
  if (packages.some((name) => states[name]?.hasFailedTrial)) return 'failed';
  const isPending = (name: string): boolean => {
    const [job, runs = []] = [env.jobs[name], states[name]?.runs];
    if (states[name]?.isUnchanged || (job?.state !== 'starting' && job?.state !== 'running')) return false;
    const awaitsStart = ({ id, commands }: PackageProgram): boolean =>
      commands.monitor !== undefined && !runs.some((run) => run.program === id && run.monitoring === 'passed');
    return (
      runs.some(({ trial }) => trial !== undefined) ||
      (job.isBusy === true && programsOfPackage(env.cluster, name).some(awaitsStart))
    );
  };
  return packages.some(isPending) ? 'pending' : undefined;
}

/** Each configuration has a probation period of its own, which watches only the packages whose programs it changes. */
export function resetTrials(states: ProgramStatesByPackage, isChanged: (name: string) => boolean): void {
  for (const [name, programState] of Object.entries(states)) {
    if (isChanged(name)) delete programState.isUnchanged;
    else programState.isUnchanged = true;
    delete programState.hasFailedTrial;
    for (const run of programState.runs) delete run.trial;
  }
}
