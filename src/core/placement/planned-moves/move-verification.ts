/** Holds the answer to an operator's move until clients are served on the new node, or the package has moved back. */

import type { Package } from '../../../base/cluster.js';
import { findPackage } from '../../../base/lookup.js';
import type { Ms } from '../../../base/time.js';
import { placementReasons } from '../../membership/membership.js';
import type { OperatorOverrides } from '../../membership/replication/cluster-state.js';
import { causeTraits } from '../../reporting/placement-causes.js';
import {
  failedPlannedMove,
  firstFailureWaitMs,
  providerWaitMs,
  sourceOfUnverifiedMove,
} from '../policies/unreachable.js';
import { maxMoveDelayFromProgramsMs } from '../programs.js';
import { isRunningOnNode } from '../requests/request-planning.js';
import type { ClusterSnapshot, OperatorRequestTask, PlacementState } from '../state.js';

export const MOVING_REQUESTS: readonly string[] = ['package-move', 'takeover', 'surrender', 'node-halt'];
/** The time for a port or a probe to fail and for the move back, without the wait between the two. */
const VERIFICATION_MS: Ms = 17_000;

/** Returns how much longer than the move itself a request may take. */
export function verificationTimeoutMs(packages: readonly Package[], { ask }: OperatorRequestTask['request']): Ms {
  if (!MOVING_REQUESTS.includes(ask)) return 0;
  const waitMs = (pkg: Package): Ms =>
    firstFailureWaitMs(pkg, true) + providerWaitMs(pkg) + maxMoveDelayFromProgramsMs(pkg);
  return VERIFICATION_MS + Math.max(0, ...packages.map(waitMs));
}

function movedPackages(snapshot: ClusterSnapshot, { request, targets, awaits }: OperatorRequestTask): Package[] {
  if (!MOVING_REQUESTS.includes(request.ask)) return [];
  return [...Object.keys(targets), ...awaits].flatMap((name) => findPackage(snapshot, name) ?? []);
}

/** Records the moves of the task that have cut clients off. It must run before the placement that moves them back. */
export function noteFailedMoves(snapshot: ClusterSnapshot, task: OperatorRequestTask): void {
  const { request } = task;
  for (const pkg of movedPackages(snapshot, task)) {
    const failed = failedPlannedMove(snapshot, pkg);
    const source = request.ask === 'node-halt' ? request.node : task.targets[pkg.name]?.from;
    if (failed !== null && failed.from === source) {
      (task.failedMoves ??= {})[pkg.name] = { from: source, why: snapshot.wording.reason(failed.why) };
    }
  }
}

const undoesHalt = ({ request, failedMoves }: OperatorRequestTask): boolean =>
  request.ask === 'node-halt' && failedMoves !== undefined && !('force' in request && request.force);

/** Puts a node back in service if the `node halt` in progress has cut clients off, so that its packages can return. */
export function withFailedHaltsUndone({ tasks }: PlacementState, overrides: OperatorOverrides): OperatorOverrides {
  const undone = Object.values(tasks).flatMap((task) =>
    task.answer === null && undoesHalt(task) && 'node' in task.request ? task.request.node : [],
  );
  return undone.length === 0
    ? overrides
    : { ...overrides, haltedNodes: overrides.haltedNodes.filter((it) => !undone.includes(it)) };
}

export interface MoveVerification {
  isComplete: boolean;
  /** Why the command has failed, as far as is known now. */
  failures: string[];
  warnings: string[];
}

export function verifyMoves(snapshot: ClusterSnapshot, task: OperatorRequestTask): MoveVerification {
  const found: MoveVerification = { isComplete: true, failures: [], warnings: [] };
  for (const { name } of movedPackages(snapshot, task)) {
    const node = snapshot.clusterState.placements[name]?.node ?? '';
    const known = snapshot.reachability?.[name];
    const failed = task.failedMoves?.[name];
    const arrival = placementReasons(snapshot.clusterState, name).at(-1);
    if (failed !== undefined) {
      const isBack = isRunningOnNode(snapshot, name, failed.from);
      const service = undoesHalt(task) ? ', which stays in service' : '';
      found.failures.push(
        `${failed.why}. The package was ${isBack ? '' : 'not '}moved back to ${failed.from}${service}`,
      );
      found.isComplete &&= isBack || (task.request.ask === 'node-halt' && !undoesHalt(task));
    } else if (arrival?.from !== undefined && arrival.from === task.targets[name]?.to) {
      if (causeTraits(arrival.cause).kind === 'failure') {
        found.failures.push(`${name} has left ${arrival.from} again: ${arrival.text}`);
      }
    } else if (known !== undefined && isRunningOnNode(snapshot, name, node)) {
      const { facts, finding, active } = known;
      const isWaiting = snapshot.nodes[node]?.jobs[name]?.provider === 'waiting';
      const isOpen = isWaiting || facts.isVerifying || facts.failingOn === node || (active && active.node !== node);
      if (isOpen && sourceOfUnverifiedMove(snapshot, name) !== null) {
        found.isComplete = false;
        found.warnings.push(`baton could not verify that clients reach ${name}. Run: baton status`);
      } else if (finding.state === 'doubtful' && !isOpen) {
        found.warnings.push(`${name} may be unreachable: ${finding.text}`);
      }
    }
  }
  return found;
}
