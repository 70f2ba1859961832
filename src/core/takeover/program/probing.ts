/**
 * Probes the programs of an exclusive package on the nodes that do not run it (rule X8). A socket unit, a timer, a package upgrade
 * or an administrator can start a second instance there. `strays.ts` handles what a probe finds.
 *
 * Probes are kept apart from the other runs of the package, so no start, stop or shutdown ever waits for one.
 */

import type { PackageProgram } from '../../../base/cluster.js';
import type { Ms } from '../../../base/time.js';
import { exclusivePackages } from '../../membership/fencing/exclusive.js';
import type { TakeoverContext } from '../context.js';
import { terminateRun, discardProgramRunRecord, probeStandbyProgram } from './commands.js';
import { interpretProgramProbe } from './result.js';
import { runsOfRemovedPrograms, startRunsOfMovingPrograms, findProgramOfRun, programsOfPackage } from './stack.js';
import type { PackageProgramState } from './state.js';
import { isProgramStartedOnThisNode, recordStrayProgram } from './strays.js';

export const STANDBY_PROGRAM_PROBE_INTERVAL_MS: Ms = 10_000;

/**
 * Starts the due checks for package programs that run on this standby node although baton did not start them. Cancels
 * the checks when this node is no longer a standby.
 */
export function probeForStrayProgramsOnStandby(
  context: TakeoverContext,
  name: string,
  programState: PackageProgramState,
): void {
  const { env, now } = context;
  if (!isStandby(context, name, programState)) {
    for (const probe of programState.probes ?? []) terminateRun(context, programState, probe, 'at-once');
    delete programState.probeAt;
    return;
  }
  if (now < (programState.probeAt ??= now + STANDBY_PROGRAM_PROBE_INTERVAL_MS)) return;
  programState.probeAt = now + STANDBY_PROGRAM_PROBE_INTERVAL_MS;
  for (const program of programsOfPackage(env.cluster, name)) {
    if (needsProbe(context, programState, program)) probeStandbyProgram(context, name, programState, program);
  }
}

function isStandby(context: TakeoverContext, name: string, programState: PackageProgramState): boolean {
  const { env, state } = context;
  const { cluster, self, jobs } = env;
  if (!exclusivePackages(cluster).get(name)?.nodes.includes(self.name) || state.stopping !== null) return false;
  if (jobs[name]!.state !== 'halted' || startRunsOfMovingPrograms(cluster, programState).length > 0) return false;
  // Do not probe while programs of an earlier configuration remain, because one may be the same service under another
  // name.
  return runsOfRemovedPrograms(context).length === 0;
}

function needsProbe(
  context: TakeoverContext,
  { unseen, probes = [] }: PackageProgramState,
  program: PackageProgram,
): boolean {
  const { id, warm, commands } = program;
  if (warm || commands.monitor === undefined || unseen.includes(id)) return false;
  return !probes.some((probe) => probe.program === id) && !isProgramStartedOnThisNode(context, id);
}

/** Evaluates the probes that have ended. A probe that timed out, failed or was canceled proves nothing. */
export function handleFinishedStandbyProbes(
  context: TakeoverContext,
  name: string,
  programState: PackageProgramState,
): void {
  const { env } = context;
  for (const probe of programState.probes ?? []) {
    if (!probe.isGone) continue;
    discardProgramRunRecord(context, programState, probe);
    const isCurrent = probe.id.startsWith(env.incarnation) && findProgramOfRun(env.cluster, probe) !== undefined;
    if (!isCurrent || probe.ending !== undefined || !isStandby(context, name, programState)) continue;
    const { program: id } = probe;
    const finding = interpretProgramProbe(probe);
    if (finding === 'gone' || finding === 'unwell') delete programState.dismissed?.[id];
    if (
      finding !== 'there' ||
      programState.dismissed?.[id] ||
      programState.unseen.includes(id) ||
      isProgramStartedOnThisNode(context, id)
    ) {
      continue;
    }
    programState.unseen.push(id);
    programState.looks[id] = { sight: finding, text: context.env.wording.runEnd(probe), at: context.now };
    recordStrayProgram(context, programState, id);
  }
}
