/**
 * Implements interface failover: on this node, the addresses of each network are kept on one interface, and that
 * interface works.
 *
 *   host-observed ──learn──▶ configuration ─┐
 *   verdicts ──choose──▶ interface ─────────┴─plan──▶ change-host ──▶ host-changed ──▶ announce
 *                                             ▲
 *                  repair outside changes ────┘
 *
 * A network is evaluated after every input that may affect it, and each evaluation compares the desired state with the
 * observed state. The most urgent action comes first, and each action ends the evaluation: complete a move that a crash
 * interrupted, leave a failed interface, repair, learn.
 *
 * A plain failover is only `chooseActiveNic` and `switchTo`, in `act`. If the network stays on its interface,
 * `maintainActiveNic` takes over. The network's `portfolio` is what moves: the addresses, routes and neighbors that were
 * learned from the active interface. `dirty` means that the kernel may have changed since then. A `mend` applies the
 * portfolio again on the same interface, and the `ledger` lists what baton itself has added.
 */
import { failbackHeldUntil } from '../../health/interfaces/verdict.js';
import type { Cause } from '../../reporting/cause.js';
import type { NodeNet } from '../../../config/cluster.js';
import type { NicHealthVerdict } from '../../health/interfaces/nic-state.js';
import type { Input, Ms } from '../../input.js';
import { isLinkProbeFrame } from '../../wire/link-probe.js';
import { isRoutedNet } from '../../configured/routed.js';
import { clearTakeoverAlarm, logEvent, raiseTakeoverAlarm, recordDecision } from '../alarms.js';
import { REPAIR_BACK_OFF_RESET_MS } from '../../base/back-off.js';
import type { TakeoverContext } from '../context.js';
import { addressKey } from '../nic-config/identity.js';
import { describePortMembership, primaryAndStandbyNics } from '../host/own-nets.js';
import { beginNetChange, endManualChoice, netChangeTimeoutAt, checkNetChangeTimeouts } from './net-change.js';
import {
  type ActiveNicDecision,
  chooseActiveNic,
  earliestFailbackAt,
  FAILED_NIC_RETRY_DELAY_MS,
  startupGraceMs,
  healthWithReason,
} from './nic-selection.js';
import { hostScriptsWaitUntil, detectIfdownOnPrimaryNic } from './host-scripts.js';
import { hostConfigurationEndsAt } from './late-config.js';
import {
  dhcpAddressOn,
  learnNicConfig,
  learnNextHopsViaOtherNets,
  nextNicConfigRemovalSettlesAt,
  forgetMissingItems,
} from './learning.js';
import {
  popFailoverRequestAfterMacTest,
  hasMisplacedMac,
  standbyCarrierDeadline,
  cancelFailoverIfStandbyFailed,
} from './mac-follow.js';
import { ownAddressDeadlines, watchOwnAddresses, setAddressesOwed } from './own-addresses.js';
import { removeFormerOwnAddresses, withdrawLeasedAddresses } from './renumbering.js';
import { repairNicConfigIfNeeded } from './repair.js';
import { routesRefusedOn } from './refused-routes.js';
import {
  markLinkLost,
  restoreAfterLinkLoss,
  linkLossRestoreAt,
  removeRestoredAddresses,
  restartWaitForRoutes,
} from './link-loss.js';
import type { NetState } from './state.js';
import { onlyMonitors } from '../host/involvement.js';
import { isNetBusy, setUnfinished } from './progress.js';

const FAILURE_ALARM_DURATION_MS: Ms = 600_000;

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
  const dependsOnOtherVerdicts =
    net.active !== own.primary || net.outcomes.manual || (loss?.state === 'lossy' && loss.cleaner.length > 0);
  // A loss test brings a thousand probes a second, and none changes a verdict. Evaluating each would delay the heartbeats.
  return !dependsOnOtherVerdicts || (input.kind === 'frame-received' && isLinkProbeFrame(input.bytes));
}

export function failOverOrRepairNetIfNeeded(context: TakeoverContext, own: NodeNet, net: NetState): void {
  checkNetChangeTimeouts(context, net);
  cancelFailoverIfStandbyFailed(context, own, net);
  if (net.mac.move) {
    const request = popFailoverRequestAfterMacTest(context, own, net);
    if (request) beginNetChange(context, own, net, request);
  }
  if (!isNetBusy(net)) {
    checkSuitability(context, own, net);
    watchOwnAddresses(context, own, net);
    if (net.dirty) learnNextHopsViaOtherNets(context, own, net);
    const { health, reason } = context.verdict(net.active);
    if (health !== 'down' && context.env.host[net.active]?.carrier) net.evaluation.wasUp = true;
    if (net.evaluation.unsuitable === null) act(context, own, net);
    else if (!withdrawLeasedAddresses(context, own, net)) net.dirty = false;
    net.evaluation.health = health;
    net.evaluation.reason = reason ?? '';
  }
  net.evaluation.lookAt = nextEvaluationAt(context, own, net);
}

/** Finishes an interrupted move, or else leaves the active interface if there is a better one, or else maintains it. */
function act(context: TakeoverContext, own: NodeNet, net: NetState): void {
  const { env, state, now } = context;
  const verdict = context.verdict(net.active);
  if (net.active === own.primary && verdict.loss?.state !== 'lossy') endManualChoice(net);
  if (detectIfdownOnPrimaryNic(context, own, net) === 'addresses-returned') restartWaitForRoutes(net, now);
  // The retry delay after a failed repair must not keep the network on an interface that has failed since then.
  const hasDied = verdict.health === 'down' && net.evaluation.health !== 'down';
  if (now < net.outcomes.retryAt && !hasDied) return;
  const active = env.host[net.active];
  if (active?.admin === false) markLinkLost(context, net);
  // Postpone configuring the active interface while it is set down, because it accepts no routes then, and while `ifup`
  // may still be configuring it.
  const isAwaited =
    active?.admin === false || (net.active === own.primary && net.hostScripts.expectsIfup && net.linkLoss !== null);
  const isSetDown = net.progress.unfinished === net.active && isAwaited;
  const inGrace = verdict.health === 'down' && now < graceUntil(context, net);
  const choice: ActiveNicDecision = state.stopping || inGrace ? { do: 'stay' } : chooseActiveNic(context, own, net);
  // Allow a failover away from an active interface that has failed, even if baton has not finished configuring it.
  const isLeaving = net.progress.unfinished === net.active && verdict.health === 'down' && choice.do === 'switch';
  if (net.progress.unfinished !== null && !isSetDown && !isLeaving)
    return completeUnfinishedMove(context, own, net, net.progress.unfinished);
  if (inGrace) return;
  if (choice.do === 'switch') return switchTo(context, own, net, choice.to, choice.cause, choice.evidence);
  reportRefusal(context, net, choice);
  maintainActiveNic(context, own, net);
}

/**
 * Keeps the active interface configured. Each repair that begins a kernel change ends the evaluation. Only an interface
 * that needs no repair is learned from, so that damage never becomes part of the portfolio.
 */
function maintainActiveNic(context: TakeoverContext, own: NodeNet, net: NetState): void {
  const { env, now } = context;
  const verdict = context.verdict(net.active);
  const active = env.host[net.active];
  const hasLink = active?.carrier === true && active.admin;
  if (!hasLink) markLinkLost(context, net);
  if (active?.admin === false) removeRestoredAddresses(context, own, net, active);
  if (!hasLink || verdict.health === 'down') {
    forgetMissingItems(net);
    // The ping targets of a routed network may be silent only because the route to them was lost with the link.
    if (hasLink && isRoutedNet(env.cluster, net.net)) restoreAfterLinkLoss(context, own, net, active);
    return;
  }
  if (hasMisplacedMac(context, own, net)) return completeUnfinishedMove(context, own, net, net.active);
  if (restoreAfterLinkLoss(context, own, net, active)) return;
  if (repairNicConfigIfNeeded(context, own, net, active)) return;
  if (removeFormerOwnAddresses(context, own, net, active) || withdrawLeasedAddresses(context, own, net)) return;
  // Neither a lost link nor the host's `ifdown` has left addresses to be restored.
  if (net.linkLoss === null && net.hostScripts.strippedAt === undefined) setAddressesOwed(net, false);
  if ((failureAlarmExpiresAt(context, net) ?? Infinity) <= now) clearTakeoverAlarm(context, `switch-failed ${net.net}`);
  // While a repair is delayed, the interface may show the other program's changes, which must not be recorded.
  if (verdict.health === 'up' && now >= net.repairs.holdUntil) {
    if (net.dirty || (nextNicConfigRemovalSettlesAt(net) ?? now) <= now) learnNicConfig(context, own, net, active);
    net.dirty = false;
  } else forgetMissingItems(net);
}

function switchTo(
  context: TakeoverContext,
  own: NodeNet,
  net: NetState,
  to: string,
  cause: Cause,
  evidence: Record<string, unknown>,
): void {
  const target = context.env.host[to];
  if (!target) return;
  clearTakeoverAlarm(context, `refused ${net.net}`);
  beginNetChange(context, own, net, {
    kind: 'switch',
    to: target,
    cause,
    portfolio: net.portfolio,
    evidence,
    operator: null,
  });
}

/**
 * Applies the network's whole configuration to the interface `to`. That includes addresses that baton does not manage,
 * because baton itself removed them or they were lost with the interface.
 */
function completeUnfinishedMove(context: TakeoverContext, own: NodeNet, net: NetState, to: string): void {
  const target = context.env.host[to];
  if (!target) {
    setUnfinished(net, null);
    net.dirty = true;
    return;
  }
  const kind = to === net.active ? 'mend' : 'switch';
  // If the kernel rejected the whole configuration, the addresses that baton manages are restored first.
  const isAlive = target.carrier && context.verdict(to).health !== 'down';
  if (kind === 'mend' && net.outcomes.retries > 0 && isAlive && repairNicConfigIfNeeded(context, own, net, target))
    return;
  const request = {
    kind,
    to: target,
    cause: 'unfinished',
    portfolio: net.portfolio,
    evidence: {},
    operator: null,
  } as const;
  if (!beginNetChange(context, own, net, request)) setUnfinished(net, null);
}

function reportRefusal(context: TakeoverContext, net: NetState, choice: ActiveNicDecision): void {
  // A link monitor has nothing to fail over to, and reports the interface that is down like any other.
  if (choice.do !== 'refuse' || onlyMonitors(context.env)) {
    net.evaluation.refused = null;
    clearTakeoverAlarm(context, `refused ${net.net}`);
    return;
  }
  const facts = { net: net.net, from: net.active, why: choice.why };
  raiseTakeoverAlarm(context, `refused ${net.net}`, choice.cause === 'locked' ? 'locked' : 'standby-unfit', facts);
  if (net.evaluation.refused === choice.cause) return;
  net.evaluation.refused = choice.cause;
  const evidence = { health: healthWithReason(context.verdict(net.active)), why: choice.why };
  logEvent(context, { event: 'switch-refused', net: net.net, nic: net.active, cause: choice.cause, evidence });
  recordDecision(context, net.net, `the addresses stay on ${net.active}`, choice.cause, evidence);
}

function checkSuitability(context: TakeoverContext, own: NodeNet, net: NetState): void {
  const { env, state } = context;
  const reasons = primaryAndStandbyNics(own).flatMap((nic) => {
    const observed = env.host[nic];
    if (!observed || (nic !== own.primary && nic !== net.active)) return [];
    const slave = describePortMembership(observed);
    if (slave !== null) return [`${nic} ${slave}`];
    // A DHCP address is a problem only if the network has a standby interface, because otherwise no address ever moves.
    const lease = own.standby.length > 0 ? dhcpAddressOn(context, observed) : undefined;
    const ours =
      lease && state.ledger.addresses.some((x) => x.nic === nic && addressKey(x.address) === addressKey(lease));
    return lease && !ours ? [`${lease.local} on ${nic} was assigned by DHCP`] : [];
  });
  const unsuitable = reasons.length > 0 ? reasons.join('; ') : null;
  if (unsuitable === net.evaluation.unsuitable) return;
  net.evaluation.unsuitable = unsuitable;
  net.dirty = true;
  if (unsuitable === null) return clearTakeoverAlarm(context, `unsuitable ${net.net}`);
  raiseTakeoverAlarm(context, `unsuitable ${net.net}`, 'unsuitable', { net: net.net, why: reasons });
  logEvent(context, {
    event: 'switch-refused',
    net: net.net,
    nic: net.active,
    cause: 'unsuitable',
    evidence: { why: reasons },
  });
}

/**
 * Returns the time until which an active interface that is down does not cause a failover. An interface that has been
 * down since startup may only be slow to come up. One that was up before is known to have failed and gets no grace
 * period.
 */
function graceUntil({ env, state }: TakeoverContext, net: NetState): Ms {
  return net.evaluation.wasUp || state.run?.nets[net.net] ? 0 : state.startedAt + startupGraceMs(env);
}

/**
 * Returns the time at which the alarm for a failed interface failover is cleared, or null if there is no such time. The
 * alarm stays for a while even though the network works, so that an operator sees it: the next failover may fail in the
 * same way.
 */
function failureAlarmExpiresAt({ state }: TakeoverContext, net: NetState): Ms | null {
  const alarm = state.alarms[`switch-failed ${net.net}`];
  return alarm === undefined || routesRefusedOn(net, net.active).length > 0
    ? null
    : alarm.since + FAILURE_ALARM_DURATION_MS;
}

/** Returns the next time at which the network must be evaluated even without new input, or null if there is none. */
function nextEvaluationAt(context: TakeoverContext, own: NodeNet, net: NetState): Ms | null {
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
    graceUntil(context, net),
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
