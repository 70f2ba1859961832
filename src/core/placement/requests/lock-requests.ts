/**
 * Handles the operator requests that freeze packages, which are locks and maintenance mode, and refuses the requests
 * that conflict with them.
 */

import { isPlacementFrozen } from '../../membership/leases/maintenance.js';
import { hasMoveInProgress, drainingNodeOf } from '../../membership/moves/move.js';
import type { OperatorOverrides } from '../../membership/replication/cluster-state.js';
import { lockSpanText, type ClusterRequest, type LockParameters } from '../../request.js';
import { whyNodeIsUnavailable, packageNamesPlacedOn } from '../candidates/eligibility.js';
import { dependencyGroup } from '../candidates/group.js';
import { areLocksWithinSizeLimit, withLockDuration, findLock, withLock, type LockKey } from '../candidates/locks.js';
import type { ClusterSnapshot, PlanningResult, OperatorRequestTask, Refusal } from '../state.js';

const IN_MAINTENANCE: readonly ClusterRequest['ask'][] = ['cluster-run', 'cluster-keep', 'node-fenced'];

const planned = (overrides: OperatorOverrides, text: string): PlanningResult => ({
  plan: { overrides, targets: {}, text },
});

/** Plans a lock on a package or node. The lock's owner may renew it with another duration or reason. */
export function planLock(
  snapshot: ClusterSnapshot,
  key: LockKey,
  { owner, reason, forMs, adopts, dryRun }: LockParameters & { adopts?: string[] },
): PlanningResult {
  const { orders: overrides, placements } = snapshot.clusterState;
  if ((overrides.locks?.[key]?.owner ?? owner) !== owner) {
    return { code: 'locked', refused: unlockText(snapshot, key)! };
  }
  const [what, name] = key.split(' ') as [string, string];
  const isDown = what === 'package' && placements[name]?.state !== 'run';
  const lock = { owner, reason, ...(isDown && { isDown }), ...(adopts && { adopts }) };
  const next = withLock(overrides, key, withLockDuration(snapshot, lock, forMs));
  if (!areLocksWithinSizeLimit(next)) {
    return {
      code: 'failed',
      refused: 'the cluster state has no room for more locks. Remove some locks, or use shorter reasons',
    };
  }
  const text = dryRun
    ? `${key} would be locked by ${owner} (${reason}) ${lockSpanText(forMs)}`
    : snapshot.wording.reason(findLock(next, key)!);
  return planned(next, `${text}${isDown ? '. The package is not running, and will not start while it is locked' : ''}`);
}

export function planUnlock({ clusterState, wording }: ClusterSnapshot, key: LockKey, dryRun = false): PlanningResult {
  const lock = findLock(clusterState.orders, key);
  if (lock === null) return { done: `${key} is not locked` };
  const text = dryRun ? `${wording.reason(lock)} and would be unlocked` : `${key} is unlocked`;
  return planned(withLock(clusterState.orders, key, null), text);
}

function unlockText({ clusterState, wording }: ClusterSnapshot, key: LockKey): string | null {
  const lock = findLock(clusterState.orders, key);
  return lock && `${wording.reason(lock)}. To unlock it, run: baton ${key.replace(' ', ' unlock ')}`;
}

/**
 * Plans the start of maintenance mode. The cluster must be in steady state, because any transition in progress would be
 * frozen halfway.
 */
export function planMaintenance(snapshot: ClusterSnapshot): PlanningResult {
  const { orders: overrides, placements } = snapshot.clusterState;
  const text =
    'the cluster is in maintenance mode: packages keep running without monitoring or failover, and you can stop batond. To end maintenance mode, run: baton cluster run';
  if (isPlacementFrozen(overrides)) return planned(overrides, text);
  const held = snapshot.packages.filter(({ name, exclusive }) =>
    exclusive ? !placements[name]?.isLetGo : placements[name]?.state === 'run',
  );
  const nodes = [...new Set(held.flatMap(({ name }) => placements[name]?.node ?? []))];
  const unable = nodes.flatMap((node) => {
    if (!(node in snapshot.nodes)) return `${node} is no longer in the configuration`;
    const reason = whyNodeIsUnavailable(snapshot, node);
    return reason ? snapshot.wording.reason(reason) : [];
  });
  const moving = Object.entries(placements).flatMap(([name, placement]) => {
    const { node, state } = placement;
    const job = snapshot.nodes[node ?? '']?.jobs[name];
    const rests =
      !hasMoveInProgress(placement) &&
      !job?.isBusy &&
      (state === 'run' ? job?.state === 'running' : job?.state !== 'halting');
    const drainingNode = drainingNodeOf(placement);
    if (drainingNode !== null) return `${name} is still draining its connections on ${drainingNode}`;
    return node === null || rests ? [] : `${name} is still starting or stopping on ${node}`;
  });
  const why = [...unable, ...moving, ...(overrides.kept ? ['the previous maintenance has not ended yet'] : [])];
  if (why.length > 0) return { code: 'wrong-state', refused: `maintenance mode cannot begin now: ${why.join('; ')}` };
  return planned({ ...overrides, kept: { phase: 'beginning', nodes } }, text);
}

/** Returns why a lock or maintenance mode forbids the request, or null if neither does. */
export function lockOrMaintenanceRefusal(
  snapshot: ClusterSnapshot,
  task: Pick<OperatorRequestTask, 'node' | 'request'>,
): Refusal | null {
  const { orders: overrides, fences } = snapshot.clusterState;
  if (!isPlacementFrozen(overrides)) {
    const [refused] = touchedPackages(snapshot, task).flatMap((name) => unlockText(snapshot, `package ${name}`) ?? []);
    return refused === undefined ? null : { code: 'locked', refused };
  }
  const { ask } = task.request;
  if (!IN_MAINTENANCE.includes(ask)) {
    return {
      code: 'maintenance',
      refused: 'the cluster is in maintenance mode. To end maintenance mode, run: baton cluster run',
    };
  }
  // Refuse to end maintenance while an owner is offline. It may be serving correctly without its daemon, and must not
  // be fenced for that.
  const away = overrides.kept!.nodes.find(
    (node) => snapshot.nodes[node]!.health !== 'alive' && fences?.[node]?.state !== 'done',
  );
  if (ask !== 'cluster-run' || away === undefined) return null;
  return { code: 'maintenance', refused: snapshot.wording.reason({ code: 'maintenance-node-offline', node: away }) };
}

/** Returns the packages that the request may start, move or stop. */
function touchedPackages(
  { packages, clusterState }: ClusterSnapshot,
  { node, request }: Pick<OperatorRequestTask, 'node' | 'request'>,
): string[] {
  switch (request.ask) {
    case 'package-start':
      return [request.package];
    case 'package-move':
    case 'package-halt':
      return dependencyGroup(
        packages,
        packages.find(({ name }) => name === request.package)!,
      ).map(({ name }) => name);
    case 'node-halt':
    case 'takeover':
      return packageNamesPlacedOn(clusterState.placements, request.node);
    case 'surrender':
      return packageNamesPlacedOn(clusterState.placements, node);
    case 'cluster-halt':
      return packages.map(({ name }) => name);
    case 'cluster-run':
    case 'cluster-keep':
    case 'node-lock':
    case 'node-unlock':
    case 'node-run':
    case 'node-remove':
    case 'node-fenced':
    case 'node-unfence':
    case 'package-enable':
    case 'package-disable':
    case 'package-reset-failed':
    case 'package-lock':
    case 'package-unlock':
      return [];
  }
}
