/**
 * Implements the coordinator's placement step, which compares the desired placements with the cluster state and
 * proposes at most one change.
 */

import { assert } from '../../base/assert.js';
import { nextHold } from '../../base/avoidance.js';
import { findPackage } from '../../base/lookup.js';
import * as health from '../health/health.js';
import * as membership from '../membership/membership.js';
import { formatStateVersion, type OperatorOverrides } from '../membership/replication/cluster-state.js';
import { logEvent, recordDecision } from '../reporting/journal.js';
import { describeReasons } from '../reporting/wording.js';
import type { Placements } from './candidates/eligibility.js';
import { withLockTimeRemainingUpdated } from './candidates/locks.js';
import { decidePlacements, type PlacementDecision } from './decision.js';
import { holdMovesForListeners } from './planned-moves/warning.js';
import { countMove, withUpdatedFailoverCounts } from './policies/damping.js';
import { withFailedPackagesDisabled } from './policies/failed-programs.js';
import { explainPlacementCause } from './reporting/wording.js';
import { placementsEndingDrains } from './requests/drain-requests.js';
import { withoutStalePackageNodePins } from './requests/request-planning.js';
import { answerFinishedOperatorTasks, planNewOperatorTasks, resetTasksForReplanning } from './requests/task.js';
import { buildClusterSnapshot, type ConditionDurationTracker } from './snapshot.js';
import type { ClusterSnapshot, PlacementStageContext } from './state.js';
import type { PlacementVerdict } from './verdict.js';

/** Runs the coordinator's placement step. Returns null if the cluster state cannot be changed now. */
export function coordinatePlacements(
  context: PlacementStageContext,
  timers: ConditionDurationTracker,
): { snapshot: ClusterSnapshot; decided: PlacementDecision } | null {
  const clusterState = membership.changeableClusterState(context.env, context.membership, context.now);
  if (clusterState === null) return null;
  const snapshot = buildClusterSnapshot(context, clusterState, timers);
  forgetFailures(context, snapshot);
  answerFinishedOperatorTasks(context, snapshot);
  const beginning = planNewOperatorTasks(context, snapshot);
  const desired = decidePlacements(snapshot, beginning.overrides);
  const held = holdMovesForListeners(context, snapshot, desired, timers);
  const decided = held.size === 0 ? desired : decidePlacements(snapshot, beginning.overrides, held);
  const placed = { ...placementsWithoutRequest(context, snapshot), ...decided.change };
  const counted = withUpdatedFailoverCounts(snapshot, beginning.overrides, decided.verdicts, decided.change);
  const wanted = withoutStalePackageNodePins(
    withFailedPackagesDisabled(snapshot, withLockTimeRemainingUpdated(snapshot, counted)),
    placed,
  );
  const overrides = sameOrders(wanted, clusterState.orders) ? null : wanted;
  const placements = { ...placementsEndingDrains(snapshot, held), ...decided.change };
  if (overrides === null && Object.keys(placements).length === 0) {
    for (const task of beginning.tasks) task.begun = true;
    if (beginning.tasks.length > 0) answerFinishedOperatorTasks(context, snapshot);
    return { snapshot, decided };
  }
  const causes = Object.keys(decided.change).map((name) => decided.verdicts[name]!.cause);
  const cause = causes[0] ?? 'operator';
  const reasons = Object.fromEntries(
    Object.keys(decided.change).map((name) => {
      const { cause: its, why, isUnhurried } = decided.verdicts[name]!;
      return [name, { cause: its, text: describeReasons(snapshot, why), ...(isUnhurried && { isUnhurried }) }];
    }),
  );
  const change = { ...(overrides === null ? {} : { overrides }), placements, reasons };
  const version = membership.proposeStateChange(
    context.env,
    context.membership,
    context.now,
    change,
    cause,
    context.out,
  );
  if (version === null) {
    resetTasksForReplanning(context, beginning);
  } else {
    for (const task of beginning.tasks) task.begun = true;
    recordProposal(context, snapshot, decided, formatStateVersion(version));
  }
  return { snapshot, decided };
}

/**
 * Returns the placements of the packages that no operator has asked to move. A move that waits for subscribed programs
 * to get ready may be abandoned before any placement has changed, and its target must not stay recorded.
 */
function placementsWithoutRequest({ state }: PlacementStageContext, { clusterState }: ClusterSnapshot): Placements {
  if (state.listeners === undefined) return {};
  return Object.fromEntries(
    Object.entries(clusterState.placements).filter(([name]) => !(name in state.requestedNodes)),
  );
}

/**
 * Discards the record that a package failed to start on a node if that node has gone, because the start may succeed
 * when it returns, or if the package now runs there.
 */
function forgetFailures({ state }: PlacementStageContext, { nodes }: ClusterSnapshot): void {
  for (const key of Object.keys(state.failed)) {
    const [name = '', node = ''] = key.split('@');
    const { health, jobs } = nodes[node] ?? {};
    if (health === 'left' || health === 'lost' || jobs?.[name]?.state === 'running') delete state.failed[key];
  }
}

function sameOrders(a: OperatorOverrides, b: OperatorOverrides): boolean {
  return a === b || JSON.stringify(a) === JSON.stringify(b);
}

/** Logs the proposed changes, records their reasons and updates the move counts. */
function recordProposal(
  context: PlacementStageContext,
  snapshot: ClusterSnapshot,
  { verdicts, change }: PlacementDecision,
  version: string,
): void {
  for (const [name, next] of Object.entries(change)) {
    const verdict = verdicts[name]!;
    const before = snapshot.clusterState.placements[name] ?? null;
    if (next.state === 'run') {
      recordStart(context, name, before?.node ?? null, next, verdict, version);
    } else {
      const evidence = { version, why: verdict.why.map(context.env.wording.reason) };
      logEvent(context, {
        event: 'placed',
        package: name,
        from: `${next.node ?? 'nowhere'}`,
        to: 'halt',
        cause: verdict.cause,
        evidence,
      });
      recordDecision(
        context,
        name,
        `${haltText(name, next.node, verdict)}: ${evidence.why.join('; ')}`,
        verdict.cause,
        evidence,
      );
    }
    if (verdict.cause === 'not-started' && before?.node != null) {
      const { movesWindowMs } = findPackage(snapshot, name)!;
      const place = `${name}@${before.node}`;
      context.state.failed[place] = nextHold(context.state.failed[place], context.now, movesWindowMs);
    }
  }
}

function haltText(name: string, node: string | null, verdict: PlacementVerdict): string {
  const next = verdict.to === 'node' ? ` in order to move to ${verdict.node}` : '';
  return `${name} is being stopped${node === null ? '' : ` on ${node}`}${next}`;
}

function recordStart(
  context: PlacementStageContext,
  name: string,
  from: string | null,
  next: Placements[string],
  verdict: PlacementVerdict,
  version: string,
): void {
  const to = next.node;
  assert(to !== null, 'an order to run names a node');
  const evidence = { version, why: verdict.why.map(context.env.wording.reason), nodes: peerHealthByNode(context) };
  const origin = from === null ? {} : { from };
  logEvent(context, { event: 'placed', package: name, ...origin, to, cause: verdict.cause, evidence });
  const description = from === null || from === to ? `is assigned to ${to}` : `moves from ${from} to ${to}`;
  recordDecision(
    context,
    name,
    `${name} ${description}: ${evidence.why.join('; ') || explainPlacementCause(verdict.cause)}`,
    verdict.cause,
    evidence,
  );
  if (from !== to || verdict.cause === 'operator') countMove(context, name, verdict.cause);
}

function peerHealthByNode({ env, health: healthState }: PlacementStageContext): Record<string, string> {
  const others = env.cluster.nodes.filter(({ name }) => name !== env.self.name);
  return Object.fromEntries(others.map(({ name }) => [name, health.peerInfo(healthState, name).health]));
}
