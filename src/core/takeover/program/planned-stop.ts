/** Rule R8: decides whether a unit may take longer to stop than its ordinary timeout allows. */

import { findPackage } from '../../../base/lookup.js';
import { placementReasons } from '../../membership/replication/reasons.js';
import { isUnhurriedStop } from '../../reporting/placement-causes.js';
import type { TakeoverContext } from '../context.js';
import { hasShutdownHandoverEnded, orderForThisNode } from '../floating/serving-permission.js';
import { findProgramOfRun, hasProgramFailedOrExited, programStartRunsOldestFirst } from './stack.js';
import type { PackageProgramState, TrackedProgramRun } from './state.js';

/**
 * Returns whether an operator, a failback or a shutdown stops the program, and nothing of its package has failed. The
 * health checks do not count, because they fail as soon as the package's first program has stopped.
 */
export function isPlannedStop(
  context: TakeoverContext,
  programState: PackageProgramState,
  run: TrackedProgramRun,
): boolean {
  const { env, servingPermission } = context;
  const { clusterState } = servingPermission;
  const hasFailed = programStartRunsOldestFirst(programState).some(
    (it) => it.hasFailed ?? it.isDoomed ?? hasProgramFailedOrExited(it),
  );
  if (hasFailed || env.jobs[run.package]?.failure !== undefined) return false;
  if (hasShutdownHandoverEnded(context)) return true;
  // Only an edit or an operator's command stops these programs.
  const program = findProgramOfRun(env.cluster, run);
  if (program === undefined || program.warm) return true;
  if (!findPackage(env.cluster, run.package)!.nodes.includes(env.self.name)) return true;
  // A package that is to stay here stops for a lost lease, or restarts for an edit of its programs.
  if (orderForThisNode(context, run.package) === 'run') {
    return programState.cause !== 'lease-over' || context.state.stopping !== null;
  }
  const [reason] = clusterState === null ? [] : placementReasons(clusterState, run.package);
  return reason !== undefined && isUnhurriedStop(reason);
}
