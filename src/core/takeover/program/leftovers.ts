/**
 * Determines what may be left of an exclusive package on this node. A program counts as gone only once that has been
 * verified (rules X4, X5).
 */

import type { Cluster } from '../../../base/cluster.js';
import type { NodeEnvironment } from '../../environment.js';
import { OCF_EXIT_CODE } from '../../placement/ocf.js';
import { awaitsDeviceRelease } from './device.js';
import { commandResult } from './result.js';
import {
  hasStopCompleted,
  findProgramOfRun,
  programsOfPackage,
  findRunForProgram,
  programStartRunsOldestFirst,
} from './stack.js';
import type { PackageProgramState, ProgramStatesByPackage, TrackedProgramRun } from './state.js';

/** A program that is not confirmed to be stopped, and so makes its package unclean. */
export interface LeftoverProgram {
  program: string;
  /** An explanation of why the program does not count as gone. */
  text: string;
  /** Whether baton sees the program running, rather than being unable to tell. */
  isVisible?: boolean;
}

/** Returns whether a stopped program is confirmed to be gone and its block device to be free. */
export function isConfirmedStopped(programState: PackageProgramState, run: TrackedProgramRun): boolean {
  return isProgramGone(programState, run) && !awaitsDeviceRelease(programState, run);
}

/** Returns whether a stopped program is confirmed to be gone, regardless of the block device that it had mounted. */
export function isProgramGone(programState: PackageProgramState, run: TrackedProgramRun): boolean {
  if (!run.exclusive || run.kind === 'service' || run.outcome?.how === 'refused') return true;
  const halt = findRunForProgram(programState, run, 'halt');
  const hasStoppedCleanly = halt !== undefined && commandResult(halt) === 'done';
  if (!run.exclusive.hasMonitor) return hasStoppedCleanly;
  const finding = programState.looks[run.program]?.sight;
  // An OCF agent that lacks a required tool exits with "not installed" for every action, so it has started nothing and
  // its program counts as gone.
  const lacksTool =
    run.kind === 'ocf' && run.outcome?.how === 'exited' && run.outcome.code === OCF_EXIT_CODE.notInstalled;
  return finding === 'gone' || (finding === 'unwell' && (hasStoppedCleanly || lacksTool));
}

/** Returns whether the program was stopped, and probed if that is possible, but is still not gone. */
export function isLeftOverAfterStop(programState: PackageProgramState, run: TrackedProgramRun): boolean {
  if (!hasStopCompleted(programState, run) || isProgramGone(programState, run)) return false;
  return !run.exclusive!.hasMonitor || programState.looks[run.program] !== undefined;
}

export function mayForceStop(cluster: Cluster, run: TrackedProgramRun): boolean {
  return !run.isForced && !run.isStale && findProgramOfRun(cluster, run)?.commands.force !== undefined;
}

/**
 * Returns the program that could not be confirmed as stopped and so keeps the package from moving. Returns null if
 * nothing is left, or if baton is still working on it.
 */
export function findLeftoverProgram(
  { cluster, wording }: NodeEnvironment,
  name: string,
  programState: PackageProgramState,
): LeftoverProgram | null {
  const { runs, unseen, looks } = programState;
  const stuck = runs.find(({ isStuck, isGone }) => isStuck && !isGone);
  if (stuck?.endedBy === 'loss') {
    return {
      program: stuck.program,
      text: `${stuck.name} may still be running under a keeper process that does not answer`,
    };
  }
  if (stuck) {
    return {
      program: stuck.program,
      text: `a process of ${stuck.name} is stuck in the kernel and cannot be killed`,
      isVisible: true,
    };
  }
  const found = programsOfPackage(cluster, name).find(({ id }) => unseen.includes(id) && id in looks);
  if (found) {
    const { sight, text } = looks[found.id]!;
    const what = sight === 'there' ? `${found.name} is active, but baton did not start it` : text;
    return { program: found.id, text: what, isVisible: sight === 'there' };
  }
  const top = programStartRunsOldestFirst(programState).at(-1);
  if (top?.deviceCheck && awaitsDeviceRelease(programState, top)) {
    return { program: top.program, text: top.deviceCheck.text };
  }
  if (top === undefined || !isLeftOverAfterStop(programState, top) || mayForceStop(cluster, top)) return null;
  const halt = findRunForProgram(programState, top, 'halt');
  const lastProbe = looks[top.program];
  const description =
    lastProbe?.sight === 'there'
      ? `${top.name} is still active`
      : (lastProbe?.text ?? `${top.name} has no monitor command to confirm that it has stopped`);
  const text = halt === undefined ? description : `${wording.runEnd(halt)}; ${description}`;
  return { program: top.program, text, isVisible: lastProbe?.sight === 'there' };
}

export function mayBeRunningExclusiveProgram({ runs, unseen }: PackageProgramState): boolean {
  return unseen.length > 0 || runs.some(({ exclusive }) => exclusive);
}

/**
 * Returns whether any program of an exclusive package may be running on this node. Instances that baton did not start
 * do not count, because no node waits for a standby's watchdog, so a watchdog reset would gain nothing.
 */
export function mayAnyExclusiveProgramBeRunning(programStates: ProgramStatesByPackage): boolean {
  return Object.values(programStates).some(
    ({ runs, unseen, strays }) => unseen.some((id) => !strays?.[id]) || runs.some(({ exclusive }) => exclusive),
  );
}
