/**
 * Rule X7: feeds the watchdog while this node has a lease, or while it holds no resource of any exclusive package. A
 * watchdog that the configuration no longer needs is disarmed.
 */

import type { Ms } from '../../../base/time.js';
import type { NodeEnvironment } from '../../environment.js';
import { clearTakeoverAlarm, raiseTakeoverAlarm } from '../alarms.js';
import type { TakeoverContext } from '../context.js';
import { hasValidLease } from '../floating/serving-permission.js';
import { mayAnyExclusiveProgramBeRunning } from './leftovers.js';

/** The watchdog is fed often, so that nearly its whole timeout is left for stopping the packages when the lease ends. */
const FEED_INTERVAL_MS: Ms = 1000;

export function usesWatchdog({ cluster, self }: NodeEnvironment): boolean {
  if (cluster.watchdog === undefined) return false;
  return cluster.packages.some(({ onLeaseLoss, nodes }) => onLeaseLoss === 'reboot' && nodes.includes(self.name));
}

export function feedWatchdog(context: TakeoverContext): void {
  // Do not feed the watchdog during the grace period of a daemon restart, which extends only the nftables rules. A node
  // that waits for this node's watchdog counts from the end of the ordinary lease (rule X1).
  if (context.servingPermission.restart?.until != null) return;
  const { env, state, now, servingPermission, out } = context;
  const { watchdog } = state;
  const isNeeded = usesWatchdog(env);
  if (isNeeded ? now < watchdog.feedAt : watchdog.timeoutMs === undefined) return;
  const holds = mayAnyExclusiveProgramBeRunning(state.programs);
  // Whatever the new configuration says, other nodes may rely on the watchdog until the programs have stopped.
  if (!isNeeded && !holds) return disarmWatchdog(context);
  if (now < watchdog.feedAt || (holds && !hasValidLease(context))) return;
  watchdog.timeoutMs = Math.min(watchdog.timeoutMs ?? Infinity, env.cluster.watchdog?.timeoutMs ?? Infinity);
  watchdog.feedAt = now + Math.min(FEED_INTERVAL_MS, watchdog.timeoutMs / 4);
  out.push({ kind: 'feed-watchdog', until: holds ? servingPermission.leaseEnd : null });
}

function disarmWatchdog(context: TakeoverContext): void {
  context.state.watchdog = { isArmed: false, feedAt: context.now };
  clearTakeoverAlarm(context, 'watchdog');
  context.out.push({ kind: 'disarm-watchdog' });
}

/**
 * Disarms the watchdog when the daemon exits, if that is safe. If the daemon leaves exclusive storage in use, the
 * watchdog stays armed and the next daemon must start before it fires.
 */
export function disarmWatchdogOnExit({ env, state, servingPermission, out }: TakeoverContext): void {
  const mayBeArmed = usesWatchdog(env) || state.watchdog.timeoutMs !== undefined;
  if (mayBeArmed && (servingPermission.isKept || !mayAnyExclusiveProgramBeRunning(state.programs))) {
    out.push({ kind: 'disarm-watchdog' });
  }
}

export function handleWatchdogStatus(context: TakeoverContext, error: string | null): void {
  // The report may have crossed the order to disarm.
  if (!usesWatchdog(context.env) && context.state.watchdog.timeoutMs === undefined) return;
  context.state.watchdog.isArmed = error === null;
  if (error === null) clearTakeoverAlarm(context, 'watchdog');
  else raiseTakeoverAlarm(context, 'watchdog', 'watchdog', { error });
}
