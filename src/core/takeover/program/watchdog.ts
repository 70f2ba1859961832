/** Feeds the watchdog while this node has a lease, or nothing of any exclusive package (rule X7). */
import type { Ms } from '../../input.js';
import type { World } from '../../world.js';
import { clear, raise } from '../account.js';
import type { Context } from '../context.js';
import { hasLease } from '../mandate.js';
import { holdsAnyExclusive } from './remains.js';

/** Often, so that nearly the whole time-out is left for a halt when the lease ends. */
const FEED_EACH_MS: Ms = 1000;

export function hasWatchdog({ cluster, self }: World): boolean {
  if (cluster.watchdog === undefined) return false;
  return cluster.packages.some(({ onLeaseLoss, nodes }) => onLeaseLoss === 'reboot' && nodes.includes(self.name));
}

export function feedWatchdog(context: Context): void {
  // The time for a restart is the gate's alone: whoever waits for the watchdog counts from the end of the ordinary lease (X1).
  if (context.mandate.restart?.until != null) return;
  const { world, state, now, mandate, out } = context;
  if (!hasWatchdog(world) || now < state.watchdog.feedAt) return;
  const holds = holdsAnyExclusive(state.programs);
  if (holds && !hasLease(context)) return;
  state.watchdog.feedAt = now + Math.min(FEED_EACH_MS, world.cluster.watchdog!.timeoutMs / 4);
  out.push({ kind: 'feed-watchdog', until: holds ? mandate.leaseEnd : null });
}

/** As the daemon ends. If it leaves storage behind, the next daemon has to come in time. */
export function leaveWatchdog({ world, state, mandate, out }: Context): void {
  if (hasWatchdog(world) && (mandate.isKept || !holdsAnyExclusive(state.programs)))
    out.push({ kind: 'disarm-watchdog' });
}

export function watchdogChanged(context: Context, trouble: string | null): void {
  context.state.watchdog.isArmed = trouble === null;
  if (trouble === null) clear(context, 'watchdog');
  else raise(context, 'watchdog', 'watchdog', `no package with onLeaseLoss: reboot can start here: ${trouble}`);
}
