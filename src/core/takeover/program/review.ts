/**
 * Evaluates the commands that have ended. A failed program is restarted on this node, or the node gives up its package
 * (rule R6).
 */

import { isHeld, nextHold } from '../../../base/avoidance.js';
import { backOffDelayMs } from '../../../base/back-off.js';
import { findPackage } from '../../../base/lookup.js';
import type { Ms } from '../../../base/time.js';
import type { LocalPackageState } from '../../environment.js';
import { compareVersions, formatStateVersion } from '../../membership/replication/cluster-state.js';
import { clearTakeoverAlarm, raiseTakeoverAlarm, recordDecision } from '../alarms.js';
import type { TakeoverContext } from '../context.js';
import { packageEpochIfAllowedToServe, isMonitoringSuspended } from '../floating/serving-permission.js';
import { discardProgramRunRecord, logProgramState } from './commands.js';
import { isConfirmedStopped } from './leftovers.js';
import { programStopDeferredUntil } from './lifecycle.js';
import { detectProgramFailure, clearProgramHealthReportState } from './monitoring.js';
import { commandResult } from './result.js';
import {
  hasStartedSuccessfully,
  hasProgramFailedOrExited,
  hasStopCompleted,
  isProgramStopping,
  startRunsOfMovingPrograms,
  findProgramOfRun,
  findRunForProgram,
  programStartRunsOldestFirst,
} from './stack.js';
import type { PackageProgramState, TrackedProgramRun } from './state.js';
import { markProgramsOfMovedAwayPackage, handleFinishedStopProbes } from './stop-verification.js';
import { netAwaitedByRoute } from './waiting-route.js';

/**
 * The back-off between restarts. The first restart is immediate, and each further one within the window is delayed
 * more.
 */
const PAUSE_FIRST: Ms = 100;
const PAUSE_LONGEST: Ms = 5000;

export function handleFinishedProgramCommands(context: TakeoverContext): void {
  for (const [name, programState] of Object.entries(context.state.programs)) {
    endFailure(context, name, programState);
    handleFinishedStopProbes(context, programState);
    markProgramsOfMovedAwayPackage(context, name, programState);
    for (const run of programStartRunsOldestFirst(programState)) reviewProgram(context, programState, run);
  }
}

function reviewProgram(context: TakeoverContext, programState: PackageProgramState, run: TrackedProgramRun): void {
  const monitor = findRunForProgram(programState, run, 'monitor');
  if (monitor?.isGone) discardProgramRunRecord(context, programState, monitor);
  if (run.hasFailed || isProgramStopping(programState, run)) return;
  if (isMonitoringSuspended(context, run.package)) return clearProgramHealthReportState(run);
  const isHere = packageEpochIfAllowedToServe(context, run.package) !== null;
  // Do not evaluate a program's failure while this node may not serve the package, unless the program also runs on
  // standby nodes. It is evaluated once the node may serve again, if the program is still there.
  if (!isHere && !isKeptWarm(context, run)) return;
  const text = hasProgramFailedOrExited(run)
    ? context.env.wording.runEnd(run)
    : detectProgramFailure(context, run, monitor);
  if (text === null) return;
  run.hasFailed = true;
  if (!isHere) {
    retryWarmProgram(context, programState, run, text);
  } else if (hasStartedSuccessfully(run) || netAwaitedByRoute(context, run) !== undefined) {
    restartOrGiveUp(context, programState, run, text);
  } else {
    giveUp(context, programState, run, commandResult(run) === 'everywhere' ? 'everywhere' : 'here', text);
  }
}

function isKeptWarm({ env }: TakeoverContext, run: TrackedProgramRun): boolean {
  return (
    findProgramOfRun(env.cluster, run)?.warm === true && !['starting', 'running'].includes(env.jobs[run.package]!.state)
  );
}

/**
 * Schedules a restart of a failed warm program (one that also runs on standby nodes). It serves no client on this node,
 * so it is retried indefinitely at a slow pace.
 */
function retryWarmProgram(
  context: TakeoverContext,
  programState: PackageProgramState,
  run: TrackedProgramRun,
  text: string,
): void {
  logProgramState(context, run, 'failed', 'failed', text);
  programState.startAt = context.now + PAUSE_LONGEST;
  programState.lastFailure = text;
}

function restartOrGiveUp(
  context: TakeoverContext,
  programState: PackageProgramState,
  run: TrackedProgramRun,
  text: string,
): void {
  const { env, now } = context;
  logProgramState(context, run, 'failed', 'failed', text);
  const program = findProgramOfRun(env.cluster, run);
  if (program === undefined) return;
  const recentRestarts = (programState.restarts[program.id] ?? []).filter((at) => now - at < program.restartWindowMs);
  if (recentRestarts.length >= program.restarts) {
    if (findPackage(env.cluster, run.package)?.onFailure === 'kill') {
      for (const each of startRunsOfMovingPrograms(env.cluster, programState)) each.isDoomed = true;
    }
    return giveUp(context, programState, run, 'here', text);
  }
  programState.restarts[program.id] = [...recentRestarts, now];
  programState.startAt =
    recentRestarts.length === 0 ? now : now + backOffDelayMs(recentRestarts.length - 1, PAUSE_FIRST, PAUSE_LONGEST);
  programState.cause = 'restart';
  programState.lastFailure = text;
  const evidence = { restart: `${recentRestarts.length + 1} of ${program.restarts}` };
  recordDecision(context, run.package, `${text}. baton restarts the program on this node`, 'restart', evidence);
}

/**
 * Marks the package as failed. This node no longer serves it until the coordinator places it here again, and reports
 * the failure in every heartbeat.
 */
function giveUp(
  context: TakeoverContext,
  programState: PackageProgramState,
  run: TrackedProgramRun,
  failure: NonNullable<LocalPackageState['failure']>,
  text: string,
): void {
  const { env, servingPermission, now } = context;
  const name = run.package;
  const job = env.jobs[name];
  const placement = servingPermission.clusterState?.placements[name];
  if (job === undefined || placement?.node !== env.self.name) return;
  job.epoch = placement.epoch;
  job.failure = failure;
  programState.cause = 'program-failed';
  programState.lastFailure = text;
  job.ban = nextHold(job.ban, now, findPackage(env.cluster, name)!.movesWindowMs);
  programState.resetsAtFailure = servingPermission.clusterState?.orders.packages[name]?.resets ?? 0;
  recordDecision(context, name, text, 'program-failed', {});
  raiseTakeoverAlarm(context, `program ${name}`, 'program-failed', {
    package: name,
    program: run.program,
    isStop: false,
    error: text,
  });
}

/**
 * Clears a package's failure when it is placed on this node again. The package's ban from this node also ends when its
 * time is up, or with `package reset-failed`.
 */
function endFailure(context: TakeoverContext, name: string, programState: PackageProgramState): void {
  const { env, servingPermission, now } = context;
  const job = env.jobs[name];
  if (job?.failure === undefined) return;
  const placement = servingPermission.clusterState?.placements[name];
  const hasNewPlacement = placement !== undefined && compareVersions(placement.epoch, job.epoch!) !== 0;
  const isBackHere = hasNewPlacement && placement.node === env.self.name;
  const isReset =
    (servingPermission.clusterState?.orders.packages[name]?.resets ?? 0) !== (programState.resetsAtFailure ?? 0);
  if (job.failure === 'here' ? !isBackHere && !isReset && isHeld(job.ban, now) : !hasNewPlacement) return;
  delete job.failure;
  programState.restarts = {};
  clearTakeoverAlarm(context, `program ${name}`);
}

/** Discards the command records of the programs that have stopped. */
export function forgetStoppedPrograms(context: TakeoverContext): void {
  for (const [name, programState] of Object.entries(context.state.programs)) {
    // Forget a stop command that was cut short because the process supervisor (keeper) died, so that it is run again.
    for (const run of programState.runs) {
      if (run.does !== 'start' && run.isGone && run.endedBy === 'loss') {
        discardProgramRunRecord(context, programState, run);
      }
    }
    for (const run of programStartRunsOldestFirst(programState).reverse()) {
      const awaitsVerdict =
        !isProgramStopping(programState, run) &&
        (context.now < programStopDeferredUntil(context, name) || isMonitoringSuspended(context, name));
      if (awaitsVerdict || !hasStopCompleted(programState, run) || !isConfirmedStopped(programState, run)) break;
      reviewHalt(context, programState, run);
      discardProgramRunRecord(context, programState, run);
    }
    // Discard the records of a program's other commands only after that of its start command. If the daemon died in
    // between, a start record alone would make the program look as if it were running.
    for (const run of programState.runs) {
      if (run.isGone && !findRunForProgram(programState, run, 'start')) {
        discardProgramRunRecord(context, programState, run);
      }
    }
  }
}

function reviewHalt(context: TakeoverContext, programState: PackageProgramState, run: TrackedProgramRun): void {
  const halt = findRunForProgram(programState, run, 'halt');
  if (halt === undefined || commandResult(halt) === 'done') return logProgramState(context, run, 'halted', 'done');
  const text = context.env.wording.runEnd(halt);
  logProgramState(context, run, 'halted', 'failed', text);
  if (run.isBegun && !halt.isBegun) {
    raiseTakeoverAlarm(context, `halt ${run.package}`, 'program-failed', {
      package: run.package,
      program: run.program,
      isStop: true,
      error: text,
    });
  }
  // Ignore the failed stop command of a program that was killed or died with the process supervisor (keeper), because
  // the command found nothing to stop.
  if (run.isDoomed || run.endedBy === 'loss') return;
  const placement = context.servingPermission.clusterState?.placements[run.package];
  if (
    commandResult(halt) === 'everywhere' &&
    placement !== undefined &&
    halt.decidesIn === formatStateVersion(placement.epoch)
  ) {
    giveUp(context, programState, halt, 'everywhere', text);
  }
}
