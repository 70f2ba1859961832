/** Decides when a network must be evaluated for an interface failover or a repair. */

import { REPAIR_BACK_OFF_RESET_MS } from '../../../base/back-off.js';
import type { NodeNet } from '../../../base/cluster.js';
import type { Ms } from '../../../base/time.js';
import type { NicHealthVerdict } from '../../health/interfaces/nic-state.js';
import { failbackHeldUntil, replacementsFor } from '../../health/interfaces/verdict.js';
import type { Input } from '../../input.js';
import { isLinkProbeFrame } from '../../wire/link-probe.js';
import type { TakeoverContext } from '../context.js';
import { primaryAndStandbyNics } from '../host/own-nets.js';
import { failureAlarmExpiresAt } from './active-nic.js';
import { hostScriptsWaitUntil } from './host-scripts.js';
import { hostConfigurationEndsAt } from './late-config.js';
import { nextNicConfigRemovalSettlesAt } from './learning.js';
import { linkLossRestoreAt } from './link-loss.js';
import { standbyCarrierDeadline } from './mac-follow.js';
import { netChangeTimeoutAt } from './net-change.js';
import { earliestFailbackAt, FAILED_NIC_RETRY_DELAY_MS, startupGraceEndsAt } from './nic-selection.js';
import { ownAddressDeadlines } from './own-addresses.js';
import { isNetBusy } from './progress.js';
import { routesRefusedOn } from './refused-routes.js';
import type { NetState } from './state.js';

/**
 * Returns whether nothing about the network has changed since its last evaluation, which is true of most networks for
 * most inputs. Evaluating them anyway costs a seventh more CPU time (measured with `scenario explore`, 12 seeds).
 */
export function canSkipNetEvaluation(
  now: Ms,
  own: NodeNet,
  net: NetState,
  { health, reason, loss }: NicHealthVerdict,
  input: Input,
): boolean {
  if (net.dirty || isNetBusy(net)) return false;
  if (net.evaluation.lookAt !== null && net.evaluation.lookAt <= now) return false;
  if (health === 'down' || health !== net.evaluation.health || (reason ?? '') !== net.evaluation.reason) return false;
  const dependsOnOtherVerdicts = net.active !== own.primary || net.outcomes.manual || replacementsFor(loss).length > 0;
  // A loss test brings a thousand probes a second, and none changes a verdict. Evaluating each would delay the heartbeats.
  return !dependsOnOtherVerdicts || (input.kind === 'frame-received' && isLinkProbeFrame(input.bytes));
}

/** Returns the next time at which the network must be evaluated even without new input, or null if there is none. */
export function nextNetEvaluationAt(context: TakeoverContext, own: NodeNet, net: NetState): Ms | null {
  const { state, now, verdict } = context;
  const { repairs } = net;
  const times = [
    netChangeTimeoutAt(net),
    standbyCarrierDeadline(net),
    nextNicConfigRemovalSettlesAt(net),
    linkLossRestoreAt(net),
    hostScriptsWaitUntil(net),
    hostConfigurationEndsAt(net),
    net.outcomes.retryAt,
    net.askAgainAt,
    ...ownAddressDeadlines(net),
    startupGraceEndsAt(context, net),
    failureAlarmExpiresAt(context, net),
    ...routesRefusedOn(net, net.active).map(({ until }) => until),
    ...(repairs.times > 0 ? [repairs.holdUntil, repairs.holdUntil + REPAIR_BACK_OFF_RESET_MS] : []),
    ...primaryAndStandbyNics(own).flatMap((nic) => {
      const unfit = state.unfit[nic];
      return unfit ? [unfit.since + FAILED_NIC_RETRY_DELAY_MS, unfit.until] : [];
    }),
    ...(net.active === own.primary ? [] : [failbackHeldUntil(verdict(own.primary)), earliestFailbackAt(context, own)]),
  ];
  const ahead = times.filter((at): at is Ms => at !== null && at > now && at < Infinity);
  return ahead.length === 0 ? null : Math.min(...ahead);
}
