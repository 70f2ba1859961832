/**
 * Derives the stack of a package's started programs from the records of their commands. The next program goes on top,
 * and only the top one is stopped. No plan is stored, so a restarted daemon sees the same stack.
 */

import type { Cluster, PackageProgram } from '../../../base/cluster.js';
import { memoizeByObject } from '../../../base/computed-once.js';
import { programsInStartOrder } from '../../../base/configured/package-programs.js';
import { findPackage } from '../../../base/lookup.js';
import type { ProgramRun } from '../../input.js';
import type { TakeoverContext } from '../context.js';
import { commandResult } from './result.js';
import type { PackageProgramState, TrackedProgramRun } from './state.js';

export function programsOfPackage(cluster: Cluster, name: string): readonly PackageProgram[] {
  const pkg = findPackage(cluster, name);
  return pkg === undefined ? [] : programsInStartOrder(pkg);
}

/** Returns the program that a run belongs to, or undefined if it has been removed from the configuration. */
export function findProgramOfRun(cluster: Cluster, run: ProgramRun): PackageProgram | undefined {
  return programsOfPackage(cluster, run.package).find(({ id }) => id === run.program);
}

/** Returns the runs of programs that have been removed from the configuration. */
export function runsOfRemovedPrograms(context: TakeoverContext): TrackedProgramRun[] {
  return statesWithRemovedPrograms(context).flatMap(({ runs }) =>
    runs.filter((run) => findProgramOfRun(context.env.cluster, run) === undefined),
  );
}

/** Every package asks for the removed programs, so the search is made once per step. No package gains one during a step. */
const statesWithRemovedPrograms = memoizeByObject(({ env, state }: TakeoverContext) =>
  Object.values(state.programs).filter(({ runs }) =>
    runs.some((run) => findProgramOfRun(env.cluster, run) === undefined),
  ),
);

/**
 * Returns the start records of the programs that move with the package. These are all but the warm programs, which also
 * run on standby nodes.
 */
export function startRunsOfMovingPrograms(cluster: Cluster, programState: PackageProgramState): TrackedProgramRun[] {
  return programStartRunsOldestFirst(programState).filter((run) => !findProgramOfRun(cluster, run)?.warm);
}

/** Returns the records of the package's start commands, oldest first. */
export function programStartRunsOldestFirst({ runs }: PackageProgramState): TrackedProgramRun[] {
  const starts = runs.filter(({ does }) => does === 'start');
  return starts.length > 1 ? starts.sort((a, b) => a.rank - b.rank) : starts;
}

/** Returns the record of the given command (such as start or stop) for the same program, if there is one. */
export function findRunForProgram(
  { runs }: PackageProgramState,
  { program }: TrackedProgramRun,
  does: TrackedProgramRun['does'],
): TrackedProgramRun | undefined {
  return runs.find((run) => run.program === program && run.does === does);
}

/**
 * Returns whether the run is a command that has yet to end. The start of a service counts only until its process is
 * running.
 */
export function isRunInProgress({ does, kind, outcome, isBegun, isGone }: TrackedProgramRun): boolean {
  if (does !== 'start') return !isGone;
  return outcome === null && !(kind === 'service' && isBegun);
}

export function isProgramStopping(programState: PackageProgramState, run: TrackedProgramRun): boolean {
  if (run.ending !== undefined || run.endedBy === 'order' || run.isStale) return true;
  return (
    findRunForProgram(programState, run, 'halt') !== undefined ||
    findRunForProgram(programState, run, 'kill') !== undefined
  );
}

/** Returns whether the program started successfully, whatever has happened to it since. */
export function hasStartedSuccessfully(run: TrackedProgramRun): boolean {
  return run.kind === 'service' ? run.isBegun : commandResult(run) === 'done';
}

/**
 * Returns whether the start command failed, the service exited, or its processes died with the process supervisor
 * (keeper).
 */
export function hasProgramFailedOrExited(run: TrackedProgramRun): boolean {
  if (run.outcome === null) return false;
  return run.kind === 'service' || run.endedBy === 'loss' || commandResult(run) !== 'done';
}

/**
 * Returns how many programs, counted from the first one started, match the configuration and are starting or running
 * correctly. All later ones must be stopped.
 */
export function healthyProgramCount(programState: PackageProgramState, programs: readonly PackageProgram[]): number {
  const stack = programStartRunsOldestFirst(programState);
  const isHealthy = (run: TrackedProgramRun, i: number): boolean =>
    run.program === programs[i]?.id &&
    !(run.hasFailed || run.isDoomed || hasProgramFailedOrExited(run) || isProgramStopping(programState, run));
  const first = stack.findIndex((run, i) => !isHealthy(run, i));
  return first < 0 ? stack.length : first;
}

/** Returns how many programs, counted from the first one started, are running correctly. */
export function runningProgramCount(programState: PackageProgramState, programs: readonly PackageProgram[]): number {
  return programStartRunsOldestFirst(programState)
    .slice(0, healthyProgramCount(programState, programs))
    .filter((run) => !isRunInProgress(run)).length;
}

/** Returns whether systemd must be asked to kill a unit's processes, because they are to be killed or did not stop. */
export function mustKillSystemdUnit(programState: PackageProgramState, run: TrackedProgramRun): boolean {
  if (run.kind !== 'systemd') return false;
  const halt = findRunForProgram(programState, run, 'halt');
  return run.isDoomed === true || (halt?.isGone === true && commandResult(halt) !== 'done');
}

/** Returns whether all known processes of the program are gone. */
export function areProcessesGone(programState: PackageProgramState, run: TrackedProgramRun): boolean {
  return (
    run.isGone &&
    (!mustKillSystemdUnit(programState, run) || findRunForProgram(programState, run, 'kill')?.isGone === true)
  );
}

/**
 * Returns whether every step of stopping the program has run. A supervised service has no stop command, and none is run
 * if the package has already moved to another node.
 */
export function hasStopCompleted(programState: PackageProgramState, run: TrackedProgramRun): boolean {
  if (!areProcessesGone(programState, run)) return false;
  return (
    run.kind === 'service' || run.isStale === true || findRunForProgram(programState, run, 'halt')?.isGone === true
  );
}
