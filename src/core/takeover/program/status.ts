/** Builds the status of this node's programs for `baton status` and `baton why`. */

import type { Package } from '../../../base/cluster.js';
import { packagesWithPrograms, programsInStartOrder } from '../../../base/configured/package-programs.js';
import type { Ms } from '../../../base/time.js';
import type { NodeEnvironment } from '../../environment.js';
import type { ProgramStatus } from '../../status.js';
import { findLeftoverProgram } from './leftovers.js';
import { degradedReason } from './monitoring.js';
import { hasProgramFailedOrExited, isProgramStopping, isRunInProgress, programStartRunsOldestFirst } from './stack.js';
import type { PackageProgramState, ProgramStatesByPackage, TrackedProgramRun } from './state.js';

/** Returns the status of each package's programs, in start order. */
export function buildProgramStatuses(
  env: NodeEnvironment,
  programStates: ProgramStatesByPackage,
  now: Ms,
): Record<string, ProgramStatus[]> {
  return Object.fromEntries(
    packagesWithPrograms(env.cluster).map((pkg) => [
      pkg.name,
      programStatuses(env, pkg, programStates[pkg.name]!, now),
    ]),
  );
}

export function programStatuses(
  env: NodeEnvironment,
  pkg: Package,
  programState: PackageProgramState,
  now: Ms,
): ProgramStatus[] {
  const leftover = findLeftoverProgram(env, pkg.name, programState);
  return programsInStartOrder(pkg).map(({ id, name, kind, commands, restartWindowMs, isRouting }) => {
    const run = programStartRunsOldestFirst(programState).find(({ program }) => program === id);
    const restarts = (programState.restarts[id] ?? []).filter((at) => now - at < restartWindowMs).length;
    const state = leftover?.program === id ? 'unclean' : stateOf(programState, run);
    const unit = kind === 'systemd' ? commands.start.at(-1)! : name;
    return { name, kind, ...(unit !== name && { unit }), ...(isRouting && { isRouting }), state, restarts };
  });
}

function stateOf(programState: PackageProgramState, run: TrackedProgramRun | undefined): ProgramStatus['state'] {
  if (run === undefined) return 'halted';
  if (isProgramStopping(programState, run)) return 'halting';
  if (run.hasFailed || hasProgramFailedOrExited(run)) return 'failed';
  if (isRunInProgress(run)) return 'starting';
  return degradedReason(run) === undefined ? 'running' : 'degraded';
}
