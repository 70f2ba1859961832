/** After a maintenance or a restart: does this node fall silent again when its lease ends (rules K3, U3)? */
import { speaksOfLongGate } from '../../membership/maintenance.js';
import type { Context } from '../context.js';
import { holdsAnyExclusive } from '../program/remains.js';
import { hasWatchdog } from '../program/watchdog.js';
import { isFarAway } from './lifetime.js';

export function noteLeased(context: Context): void {
  const { world, mandate } = context;
  const isLeased = speaksOfLongGate(mandate.document, world.self.name) && !mandate.isKept && goesByLease(context);
  for (const name in world.jobs) {
    const job = world.jobs[name]!;
    if (isLeased) job.isLeased = true;
    else if (job.isLeased) delete job.isLeased;
  }
}

function goesByLease({ world, state, now }: Context): boolean {
  const { gate, until } = state.floating;
  if (gate.known === null || gate.doubtful.length > 0) return false;
  if (hasWatchdog(world) && holdsAnyExclusive(state.programs) && !state.watchdog.isArmed) return false;
  if (Object.values(until).some((end) => isFarAway(end, now))) return false;
  const latest = now + world.cluster.timing.nodeTimeoutMs;
  return [gate.known, ...gate.pending].every(({ leaseEnd }) => (leaseEnd ?? now) <= latest);
}
