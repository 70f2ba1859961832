/**
 * Lets the coordinator hold a planned move until the listeners on all nodes are ready or have timed out. A move takes
 * milliseconds, so a program that learned of it from the status would always be late. Nothing waits if there is no
 * listener, or while the package is out of service.
 *
 *   verdict: it leaves ──warning──▶ listeners ──ready──▶ the move ──it runs on the target──▶ over
 */

import type { Package } from '../../../base/cluster.js';
import type { Ms } from '../../../base/time.js';
import { formatStateVersion } from '../../membership/replication/cluster-state.js';
import { causeTraits, type PlacementCause } from '../../reporting/placement-causes.js';
import { PLANNED_MOVE_KINDS, type MoveOrder } from '../../request.js';
import type { MoveWarningMessage } from '../../wire/move-warning.js';
import { findCheckFailure } from '../candidates/check-results.js';
import { packageNetsDownOrUnknown } from '../candidates/eligibility.js';
import { dependencyGroup, inDependencyOrder } from '../candidates/group.js';
import type { PlacementDecision } from '../decision.js';
import { failureInCurrentPlacement, findIncompleteStop } from '../policies/failed-programs.js';
import { isRunningOnNode } from '../requests/request-planning.js';
import { taskTimeoutMs } from '../requests/task.js';
import type { ConditionDurationTracker } from '../snapshot.js';
import type { PlacementStageContext, ClusterSnapshot, OperatorRequestTask, IssuedMoveWarning } from '../state.js';
import type { PlacementVerdict } from '../verdict.js';
import { nodesWithMoveListeners, sendMoveWarningMessages } from './listeners.js';

/**
 * The longest wait for warned programs to get ready for a move, if the daemon on the package's node is stopping. That
 * daemon waits only 5 s for its packages to leave.
 */
const BEFORE_STOP_MAX_MS: Ms = 3000;
/**
 * The extra wait for a program that was warned of a move, beyond its own timeout, in heartbeat intervals. It allows the
 * warning and the reply to be lost once each.
 */
const SLACK_HEARTBEATS = 2;

type PlannedMove = Pick<IssuedMoveWarning, 'order' | 'from' | 'to'>;

/**
 * Warns the subscribed programs of the moves that these placement decisions begin. Returns the packages whose move must
 * wait until those programs are ready.
 */
export function holdMovesForListeners(
  context: PlacementStageContext,
  snapshot: ClusterSnapshot,
  decided: PlacementDecision,
  timers: ConditionDurationTracker,
): Set<string> {
  const { state } = context;
  const held = new Set<string>();
  if (state.listeners === undefined) return held;
  const moves = plannedMoves(context, snapshot, decided);
  for (const pkg of snapshot.packages) {
    const { name } = pkg;
    const warning = state.warnings?.[name] ?? warn(context, snapshot, pkg, moves);
    if (warning === null) continue;
    if (
      isAsWarned(snapshot, name, warning) &&
      (stays(decided.verdicts[name]!, warning.from) || isStuck(snapshot, pkg))
    ) {
      endWarning(context, name, false, null);
      continue;
    }
    shortenWait(context, snapshot, warning, moves);
    collectReplies(context, snapshot, name, warning);
    if (warning.awaited.length === 0) continue;
    timers.dueAt = Math.min(timers.dueAt, warning.until);
    for (const member of warning.group) held.add(member);
  }
  return held;
}

/**
 * Shortens the wait for programs that were warned of a move if the daemon on the package's node is stopping. Ends the
 * wait if one of the packages that move together is no longer in service.
 */
function shortenWait(
  { now }: PlacementStageContext,
  snapshot: ClusterSnapshot,
  warning: IssuedMoveWarning,
  moves: Map<string, PlannedMove>,
): void {
  if (warning.awaited.length === 0) return;
  if (snapshot.nodes[warning.from]?.leaving) warning.until = Math.min(warning.until, now + BEFORE_STOP_MAX_MS);
  if (warning.group.every((name) => moves.has(name))) return;
  warning.awaited = [];
  warning.isOvertaken = true;
}

/**
 * Returns whether a member of the package's group failed to stop. Dependents are stopped first, and a failed stop waits
 * for an operator.
 */
function isStuck(snapshot: ClusterSnapshot, pkg: Package): boolean {
  return dependencyGroup(snapshot.packages, pkg).some(({ name }) => findIncompleteStop(snapshot, name) !== null);
}

/** Ends the move warnings of packages that have reached their new node, and sends the other warnings again. */
export function repeatOrEndMoveWarnings(context: PlacementStageContext, snapshot: ClusterSnapshot): void {
  const { env, state, now } = context;
  for (const [name, warning] of Object.entries(state.warnings ?? {})) {
    const node = snapshot.clusterState.placements[name]?.node ?? null;
    const hasLeft = !isAsWarned(snapshot, name, warning);
    const latestMs = taskTimeoutMs(context, { request: { ask: 'package-move', package: name } });
    if (hasLeft && node !== null && isRunningOnNode(snapshot, name, node)) {
      endWarning(context, name, true, node === warning.to && !warning.isOvertaken ? node : null);
    } else if (hasLeft && now - warning.until >= latestMs) {
      endWarning(context, name, true, null);
    } else if (now - warning.saidAt >= env.cluster.timing.heartbeatMs) {
      repeat(context, name, warning);
    }
  }
}

/** Returns the planned moves of the packages that are in service, including their dependents. */
function plannedMoves(
  context: PlacementStageContext,
  snapshot: ClusterSnapshot,
  { verdicts }: PlacementDecision,
): Map<string, PlannedMove> {
  const moves = new Map<string, PlannedMove>();
  for (const pkg of inDependencyOrder(snapshot.packages)) {
    const from = snapshot.clusterState.placements[pkg.name]?.node ?? null;
    if (from === null || !isInService(snapshot, pkg, from) || isStuck(snapshot, pkg)) continue;
    const verdict = verdicts[pkg.name]!;
    const to = verdict.to === 'node' ? verdict.node : null;
    const order = stays(verdict, from) ? null : plannedMoveKind(context, pkg.name, verdict.cause);
    const move = order === null ? pkg.dependsOn.flatMap((other) => moves.get(other) ?? [])[0] : { order, from, to };
    if (move !== undefined) moves.set(pkg.name, move);
  }
  return moves;
}

function stays(verdict: PlacementVerdict, node: string): boolean {
  return verdict.to === 'as-is' || (verdict.to === 'node' && verdict.node === node);
}

/**
 * Returns whether nothing suggests that the package is down. The node need not report it as `running`, which a freshly
 * restarted daemon does not yet do.
 */
function isInService(snapshot: ClusterSnapshot, pkg: Package, node: string): boolean {
  const there = snapshot.nodes[node];
  if (there === undefined || snapshot.clusterState.placements[pkg.name]?.state !== 'run') return false;
  if (!there.isRestarting && (there.health !== 'alive' || !there.answers)) return false;
  if (failureInCurrentPlacement(snapshot, pkg.name) !== undefined || findCheckFailure(snapshot, pkg, node) !== null) {
    return false;
  }
  return packageNetsDownOrUnknown(snapshot, pkg, node, false).length === 0;
}

/**
 * Returns the kind of planned move for that cause, or null if such a move does not wait for subscribed programs to get
 * ready.
 */
function plannedMoveKind(context: PlacementStageContext, name: string, cause: PlacementCause): MoveOrder | null {
  if (cause !== 'operator') return causeTraits(cause).order ?? null;
  const asks = tasksOf(context, name).map(({ request }): string => request.ask);
  return PLANNED_MOVE_KINDS.find((order) => asks.includes(order)) ?? 'package-move';
}

/** Returns the unanswered operator requests that are waiting for the package. */
function tasksOf({ state }: PlacementStageContext, name: string): OperatorRequestTask[] {
  return Object.values(state.tasks).filter(
    ({ answer, targets, awaits }) => answer === null && (name in targets || awaits.includes(name)),
  );
}

/** Returns whether the package still has the placement that it had when the warning was issued. */
function isAsWarned({ clusterState }: ClusterSnapshot, name: string, warning: IssuedMoveWarning): boolean {
  const placement = clusterState.placements[name];
  return placement?.state === 'run' && formatStateVersion(placement.epoch) === warning.epoch;
}

/**
 * Issues a warning that the package is about to move. Returns null if it is not moving, or if no program has asked to
 * be warned.
 */
function warn(
  context: PlacementStageContext,
  snapshot: ClusterSnapshot,
  pkg: Package,
  moves: Map<string, PlannedMove>,
): IssuedMoveWarning | null {
  const { env, state, now } = context;
  const { name } = pkg;
  const move = moves.get(name);
  const listening = nodesWithMoveListeners(context, name);
  if (move === undefined || listening.length === 0) return null;
  const longestMs = Math.max(...listening.map(([, { withinMs }]) => withinMs));
  const waitMs = longestMs + SLACK_HEARTBEATS * env.cluster.timing.heartbeatMs;
  const nodes = listening.map(([node]) => node);
  const warning: IssuedMoveWarning = {
    ...move,
    id: `${env.incarnation} ${now}`,
    epoch: formatStateVersion(snapshot.clusterState.placements[name]!.epoch),
    group: dependencyGroup(snapshot.packages, pkg).flatMap((member) => (moves.has(member.name) ? member.name : [])),
    nodes,
    awaited: nodes,
    until: now + waitMs,
    saidAt: now,
  };
  (state.warnings ??= {})[name] = warning;
  repeat(context, name, warning);
  return warning;
}

/**
 * Updates the list of nodes whose programs are not yet ready for the move. A node that is not alive or has no
 * subscribed programs left is skipped, and a late one is reported to the operator.
 */
function collectReplies(
  context: PlacementStageContext,
  snapshot: ClusterSnapshot,
  name: string,
  warning: IssuedMoveWarning,
): void {
  const awaited: string[] = [];
  for (const [node, { withinMs, ready }] of nodesWithMoveListeners(context, name)) {
    if (!warning.awaited.includes(node) || snapshot.nodes[node]?.health !== 'alive') continue;
    const isReady = ready?.id === warning.id;
    const lateMs = isReady ? ready.lateMs : withinMs;
    if (!isReady && context.now < warning.until) {
      awaited.push(node);
    } else if (lateMs !== null) {
      for (const task of tasksOf(context, name)) {
        (task.late ??= []).push(
          `a program that uses ${name} on ${node} was notified of the planned move, but did not confirm within ${lateMs} ms that it was ready`,
        );
      }
    }
  }
  warning.awaited = awaited;
}

function repeat(context: PlacementStageContext, name: string, warning: IssuedMoveWarning): void {
  const { id, order, from, to } = warning;
  warning.saidAt = context.now;
  sendToWarnedNodes(context, warning, { is: 'warning', package: name, id, order, from, to });
}

function endWarning(context: PlacementStageContext, name: string, done: boolean, to: string | null): void {
  const warnings = context.state.warnings!;
  sendToWarnedNodes(context, warnings[name]!, { is: 'over', package: name, id: warnings[name]!.id, done, to });
  delete warnings[name];
}

function sendToWarnedNodes(
  context: PlacementStageContext,
  { nodes }: IssuedMoveWarning,
  message: MoveWarningMessage,
): void {
  for (const node of nodes) sendMoveWarningMessages(context, node, [message]);
}
