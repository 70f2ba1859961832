/**
 * Maintenance mode and a daemon restart let a node serve beyond its lease. This file records when the node is bound by
 * its lease again, which the coordinator waits for (rules K3, U3).
 */
import { mayNodeGateBeOpenPastLease } from '../../membership/maintenance.js';
import type { TakeoverContext } from '../context.js';
import { mayAnyExclusiveProgramBeRunning } from '../program/leftovers.js';
import { usesWatchdog } from '../program/watchdog.js';
import { isExpirySetByMaintenanceMode } from './lifetime.js';

export function markPackagesStoppingAtLeaseEnd(context: TakeoverContext): void {
  const { world, servingPermission } = context;
  const isLeased =
    mayNodeGateBeOpenPastLease(servingPermission.document, world.self.name) &&
    !servingPermission.isKept &&
    isBoundByLease(context);
  for (const name in world.jobs) {
    const job = world.jobs[name]!;
    if (isLeased) job.isLeased = true;
    else if (job.isLeased) delete job.isLeased;
  }
}

function isBoundByLease({ world, state, now }: TakeoverContext): boolean {
  const { gate, until } = state.floating;
  if (gate.known === null || gate.doubtful.length > 0) return false;
  if (usesWatchdog(world) && mayAnyExclusiveProgramBeRunning(state.programs) && !state.watchdog.isArmed) return false;
  if (Object.values(until).some((end) => isExpirySetByMaintenanceMode(end, now))) return false;
  const latest = now + world.cluster.timing.nodeTimeoutMs;
  return [gate.known, ...gate.pending].every(({ leaseEnd }) => (leaseEnd ?? now) <= latest);
}
