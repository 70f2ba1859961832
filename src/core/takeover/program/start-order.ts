/**
 * Determines where a package's addresses come among its programs in the start and stop order (rule R3), and when its
 * programs count as started or as released (rule R5).
 */

import type { Package } from '../../../base/cluster.js';
import { memoizeByObject } from '../../../base/computed-once.js';
import { isProgram } from '../../../base/configured/package-programs.js';
import { findPackage } from '../../../base/lookup.js';
import type { TakeoverContext } from '../context.js';
import { floatingAddressesOfPackage, type FloatingAddress } from '../floating/floating-address.js';
import { isMonitoringSuspended } from '../floating/serving-permission.js';
import { mayBeRunningExclusiveProgram, findLeftoverProgram } from './leftovers.js';
import {
  runsOfRemovedPrograms,
  areProcessesGone,
  startRunsOfMovingPrograms,
  programsOfPackage,
  programStartRunsOldestFirst,
  runningProgramCount,
} from './stack.js';

/** Returns, for each address in configuration order, the number of programs that start before it. */
const addressPositions = memoizeByObject(({ resources }: Package): readonly number[] => {
  const positions: number[] = [];
  let programs = 0;
  for (const resource of resources) {
    if (resource.kind === 'address') positions.push(programs);
    else if (isProgram(resource) && !resource.deferred) programs++;
  }
  return positions;
});

/**
 * Returns the package's addresses for which `isChosen` is true. It is called with the number of programs that start
 * before each address.
 */
export function addressesByStartPosition(
  { env }: TakeoverContext,
  name: string,
  isChosen: (position: number) => boolean,
): FloatingAddress[] {
  const pkg = findPackage(env.cluster, name);
  return pkg === undefined
    ? []
    : floatingAddressesOfPackage(env.cluster, name).filter((_, i) => isChosen(addressPositions(pkg)[i]!));
}

/**
 * Returns the addresses that a starting or stopping package must not have now, because the start order has not reached
 * them yet or the stop order has already passed them.
 */
export function addressesAwaitingTheirTurn(context: TakeoverContext, name: string): readonly FloatingAddress[] {
  const { env, state } = context;
  const programState = state.programs[name];
  const job = env.jobs[name]!;
  // The addresses stay while a program is being restarted, and while the package's connections drain.
  if (programState === undefined || job.state === 'running' || job.relay === 'outgoing') return [];
  if (isMonitoringSuspended(context, name)) return [];
  const started = programStartRunsOldestFirst(programState).length;
  const up = job.state === 'starting' ? runningProgramCount(programState, programsOfPackage(env.cluster, name)) : -1;
  return addressesByStartPosition(context, name, (position) => up < position && started <= position);
}

/** Returns whether all programs that clients wait for are running. */
export function areProgramsUp(context: TakeoverContext, name: string): boolean {
  const { env, state } = context;
  const programState = state.programs[name];
  if (programState === undefined || isMonitoringSuspended(context, name)) return true;
  const programs = programsOfPackage(env.cluster, name);
  return programs.slice(runningProgramCount(programState, programs)).every(({ deferred }) => deferred);
}

/**
 * Returns whether the nftables rules may let the package's addresses answer. They stay blocked until the programs run,
 * because a client that gets no answer retries, while one whose connection is refused gives up.
 */
export function mayAnswerClients(context: TakeoverContext, name: string): boolean {
  const { state, draining, relay } = context.env.jobs[name]!;
  if (relay !== undefined) return false;
  if (state !== 'starting') return draining !== 'mute';
  return areProgramsUp(context, name) || findPackage(context.env.cluster, name)!.answers === 'in-order';
}

/**
 * Returns whether any of the package's programs is, or may be, on this node. A killed program does not count while its
 * stop command cleans up, unless it is exclusive.
 */
export function mayPackageHaveProgramsRunning(context: TakeoverContext, name: string): boolean {
  const { cluster } = context.env;
  const programState = context.state.programs[name];
  if (programState === undefined) return false;
  if (mayBeRunningExclusiveProgram(programState)) return true;
  // For an exclusive package, also count the exclusive programs of an earlier configuration, because they may use the
  // same storage under another name.
  if (findPackage(cluster, name)!.exclusive && runsOfRemovedPrograms(context).some((run) => run.exclusive)) return true;
  return startRunsOfMovingPrograms(cluster, programState).some(
    (run) => !(run.isDoomed && areProcessesGone(programState, run)),
  );
}

/** Returns whether the package has programs that are given time for an orderly stop. */
export function hasProgramsToStopInOrder({ env, state }: TakeoverContext, name: string): boolean {
  const programState = state.programs[name];
  if (programState === undefined || findLeftoverProgram(env, name, programState) !== null) return false;
  return startRunsOfMovingPrograms(env.cluster, programState).some(({ isDoomed }) => !isDoomed);
}

/** Returns whether a stopping daemon has nothing left to do for its programs. */
export function areProgramsReadyForDaemonExit({ env, state }: TakeoverContext): boolean {
  return Object.entries(state.programs).every(
    ([name, programState]) => programState.runs.length === 0 || findLeftoverProgram(env, name, programState) !== null,
  );
}
