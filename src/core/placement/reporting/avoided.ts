/** Lists what placement avoids at present, for the status and for `package reset-failed`. */

import { endOf, type Avoidance } from '../../../base/avoidance.js';
import type { Package } from '../../../base/cluster.js';
import { bansOf } from '../candidates/bans.js';
import { failoverWait, optionalMoveWait } from '../policies/damping.js';
import { hasReplicatedData } from '../policies/failback.js';
import { hasStoppedMoving } from '../policies/unreachable.js';
import type { ClusterSnapshot } from '../state.js';
import { movedTooOften } from '../verdict.js';

/** Returns what is avoided for all packages, followed by what is avoided for each one. */
export function listAvoided(snapshot: ClusterSnapshot): Avoidance[] {
  const avoided: Avoidance[] = [];
  for (const [node, { health, keepsLease, lossyNets = {} }] of Object.entries(snapshot.nodes)) {
    if (health !== 'alive') continue;
    if (!keepsLease) avoided.push({ cause: 'loses-lease', node, ends: 'recovery' });
    for (const [net, { isLossy }] of Object.entries(lossyNets)) {
      avoided.push({
        cause: isLossy ? 'net-lossy' : 'net-recently-lossy',
        node,
        net,
        ends: isLossy ? 'recovery' : 'node',
      });
    }
  }
  return [...avoided, ...snapshot.packages.flatMap((pkg) => avoidedForPackage(snapshot, pkg))];
}

export function avoidedForPackage(snapshot: ClusterSnapshot, pkg: Package): Avoidance[] {
  const { clusterState, memory, now } = snapshot;
  const { name } = pkg;
  const avoided: Avoidance[] = pkg.nodes.flatMap((node) => bansOf(snapshot, name, node));
  // Each of these causes has its own back-off.
  const wait =
    failoverWait(snapshot, clusterState.orders, pkg, 'program-failed') ??
    failoverWait(snapshot, clusterState.orders, pkg, 'node-lost') ??
    failoverWait(snapshot, clusterState.orders, pkg, 'probe-failed');
  if (wait !== null) {
    avoided.push({ cause: wait.cause, package: name, ...endOf({ until: now + wait.leftMs, times: wait.times }, now) });
  }
  const backOff = optionalMoveWait(snapshot, clusterState.orders, pkg);
  if (backOff !== null) {
    avoided.push({
      cause: 'move-backs-off',
      package: name,
      ...endOf({ until: now + backOff.leftMs, times: backOff.times }, now),
    });
  }
  if (hasStoppedMoving(snapshot, pkg)) avoided.push({ cause: 'move-did-not-help', package: name, ends: 'reset' });
  if (pkg.failback !== 'automatic' || hasReplicatedData(pkg)) return avoided;
  for (const node of pkg.nodes) {
    const times = memory.failed[`${name}@${node}`]?.times;
    if (times !== undefined) avoided.push({ cause: 'no-failback', package: name, node, ends: 'reset', times });
  }
  if (movedTooOften(snapshot, pkg)) {
    const moves = memory.moves[name]!;
    const hold = { until: moves.at(-pkg.movesMax)! + pkg.movesWindowMs, times: moves.length };
    avoided.push({ cause: 'moves-max', package: name, ...endOf(hold, now) });
  }
  return avoided;
}
