/**
 * Maintenance mode, a daemon restart and being the sole voter let a node serve beyond its lease. This file records when
 * the node is bound by its lease again, which the coordinator waits for (rules K3, U3, O4).
 */

import { mayNodeGateBeOpenPastLease } from '../../membership/leases/maintenance.js';
import type { TakeoverContext } from '../context.js';
import { mayAnyExclusiveProgramBeRunning } from '../program/leftovers.js';
import { usesWatchdog } from '../program/watchdog.js';
import { usesGate } from './gate-request.js';
import { isUnleasedExpiry, servesWithoutLease } from './lifetime.js';

export function markPackagesStoppingAtLeaseEnd(context: TakeoverContext): void {
  const { env, servingPermission } = context;
  const isAwaited =
    servingPermission.unleased === 'ending' ||
    mayNodeGateBeOpenPastLease(servingPermission.clusterState, env.self.name);
  const isLeased = isAwaited && !servesWithoutLease(context) && isBoundByLease(context);
  for (const name in env.jobs) {
    const job = env.jobs[name]!;
    if (isLeased) job.isLeased = true;
    else if (job.isLeased) delete job.isLeased;
    if (job.wasUnleased && !context.state.floating.adopting.includes(name)) delete job.wasUnleased;
  }
}

function isBoundByLease({ env, state, now, servingPermission }: TakeoverContext): boolean {
  const { gate, until } = state.floating;
  if (Object.values(until).some((end) => isUnleasedExpiry(end, now))) return false;
  if (!usesGate(env.cluster)) return true;
  if (gate.known === null || gate.doubtful.length > 0) return false;
  // A sole voter never disarms its watchdog, so it has no need to wait for one that does not work.
  const awaitsWatchdog = usesWatchdog(env) && mayNodeGateBeOpenPastLease(servingPermission.clusterState, env.self.name);
  if (awaitsWatchdog && mayAnyExclusiveProgramBeRunning(state.programs) && !state.watchdog.isArmed) return false;
  const latest = now + env.cluster.timing.nodeTimeoutMs;
  return [gate.known, ...gate.pending].every(({ leaseEnd }) => (leaseEnd ?? now) <= latest);
}
