/**
 * Carries out one kernel change for one network, from the request to the outcome.
 *
 *   `beginNetChange` ──change-host──▶ netlink worker ──host-changed──▶ `finishNetChange` ──▶ observe, decide again
 *
 * Nothing else is decided for the network while the change is in progress, or until the affected interfaces have been
 * observed again.
 */

import { nextHold } from '../../../base/avoidance.js';
import { backOffDelayMs } from '../../../base/back-off.js';
import type { NodeNet } from '../../../base/cluster.js';
import type { Ms } from '../../../base/time.js';
import type { KernelNetworkChange } from '../../action.js';
import { isAvoidedForLoss } from '../../health/interfaces/verdict.js';
import type { NicObservation, KernelStepFailure } from '../../input.js';
import { clearTakeoverAlarm, logEvent, raiseTakeoverAlarm, recordDecision } from '../alarms.js';
import { startAnnouncementBurst, cancelAnnouncements } from '../announce/announce.js';
import type { TakeoverContext } from '../context.js';
import { saveRunDirectoryRecord, buildRunDirectoryRecord } from '../daemon-run/run-record.js';
import { floatingAddresses } from '../floating/floating-address.js';
import { onlyMonitors } from '../host/involvement.js';
import { primaryNicNames, netsOfNic, primaryAndStandbyNics, otherObservedNics } from '../host/own-nets.js';
import { recordKernelSteps, type OwnedResources } from '../host/owned-resources.js';
import { requestKernelChange } from '../host/pending-changes.js';
import { isFromRouterAdvertisement, isCopiedRaRoute } from '../nic-config/advertised-routes.js';
import { enablePromoteSecondaries } from '../nic-config/dependent-addresses.js';
import { neighborKey } from '../nic-config/identity.js';
import { withAgedLifetimes, type NicConfig } from '../nic-config/nic-config.js';
import { countDroppedInput } from '../state.js';
import { nicConfigApplicableToTarget } from './applicable-config.js';
import { isDadRetryDue, duplicateAddressesOfNet } from './duplicate.js';
import { recordRestoredAddresses } from './host-scripts.js';
import { existingAddressesAndRoutesOnStandby, forgetMissingItems } from './learning.js';
import { withoutUnavailableAddresses } from './leased-addresses.js';
import { startStandbyMacTestIfNeeded, prependMacSteps, forgetMacOfChange } from './mac-follow.js';
import { recordSuppliedAddresses } from './own-addresses.js';
import type { AddressMovePlanInput, KernelChangePlan } from './plan-draft.js';
import { planAddressMove } from './plan.js';
import { awaitChange, awaitObservation, pendingChange, setUnfinished } from './progress.js';
import { pruneRefusedRoutes, recordRefusedRoute, withoutRefusedRoutes } from './refused-routes.js';
import {
  type PendingNetChange,
  type NetState,
  NO_PREEXISTING_NIC_CONFIG,
  type NetChangeRequest,
  forgetPreviousInterface,
} from './state.js';

/**
 * A change that takes longer than this raises an alarm. The netlink worker normally answers within milliseconds, or
 * within a quarter of a second while the kernel holds its lock.
 */
const NET_CHANGE_TIMEOUT_MS: Ms = 5000;
/** If an expected observation of an interface has not arrived after this time, it is requested explicitly. */
const NIC_OBSERVATION_TIMEOUT_MS: Ms = 1000;
const UNFIT_INITIAL_MS: Ms = 30_000;
const UNFIT_MAX_MS: Ms = 3_600_000;
const RETRY_INITIAL_MS: Ms = 50;
const RETRY_MAX_MS: Ms = 10_000;
/**
 * For this many attempts (about two minutes), baton tries to give a replacement interface the whole configuration of
 * the old one. After that, it restores only the addresses that it manages.
 */
const FULL_CONFIG_ATTEMPTS = 20;

/** Returns the part of a network's configuration that baton can and may put on the interface now. */
export function configForTarget(
  context: TakeoverContext,
  own: NodeNet,
  config: NicConfig,
  to: NicObservation,
): NicConfig {
  const available = withoutUnavailableAddresses(context, own, withAgedLifetimes(config, context.now), to);
  return nicConfigApplicableToTarget(available, to);
}

export function planNetChange(
  context: TakeoverContext,
  own: NodeNet,
  to: NicObservation,
  nicConfig: NicConfig,
): KernelChangePlan {
  return planAddressMove(addressMoveInput(context, own, to, nicConfig));
}

export function addressMoveInput(
  context: TakeoverContext,
  own: NodeNet,
  to: NicObservation,
  nicConfig: NicConfig,
): AddressMovePlanInput {
  const { env, state, now } = context;
  const net = state.nets[own.net];
  const active = net?.active;
  const mine = primaryAndStandbyNics(own);
  const taken = net ? withoutRefusedRoutes(nicConfig, own, net, to.nic, now) : nicConfig;
  return {
    nicConfig: configForTarget(context, own, taken, to),
    home: own.primary,
    target: to,
    others: otherObservedNics(env, own, to.nic),
    gone: active === undefined || active in env.host || active === to.nic ? [] : [active],
    beside: Object.values(env.host).filter((observed) => !mine.includes(observed.nic)),
    usedByOtherNets: Object.values(state.nets).flatMap((other) =>
      other.net === own.net ? [] : [other.active, pendingChange(other)?.to ?? other.active],
    ),
    ownedResources: ownedResourcesForNet(context, own),
    virtualIps: floatingAddresses(env.cluster).flatMap((floating) => (floating.net === own.net ? floating.prefix : [])),
    asksAgain: isDadRetryDue(context, net),
    expectsIfup: net?.hostScripts.expectsIfup === true,
  };
}

/**
 * Returns the addresses, routes and other objects that baton added, without the ones that another network needs on a
 * standby interface that both networks share.
 */
function ownedResourcesForNet({ state }: TakeoverContext, own: NodeNet): OwnedResources {
  const needed = (nic: string): NicConfig[] =>
    Object.values(state.nets).flatMap((net) => (net.net !== own.net && net.active === nic ? net.nicConfig : []));
  const { ownedResources } = state;
  return {
    ...ownedResources,
    routes: ownedResources.routes.filter(
      (route) => !isCopiedRaRoute(route) || !needed(route.nic).some((x) => x.routes.some(isFromRouterAdvertisement)),
    ),
    groups: ownedResources.groups.filter(({ nic, group }) => !needed(nic).some((x) => x.groups.includes(group))),
    neighbours: ownedResources.neighbours.filter(
      ({ nic, neighbour }) =>
        !needed(nic).some((x) => x.neighbours.some((y) => neighborKey(y) === neighborKey(neighbour))),
    ),
  };
}

/**
 * Starts a kernel change for the network, and returns false if there is nothing to do. An interface failover counts as
 * a change even without any step, because another interface becomes active. `given` replaces the plan that would be
 * computed to move the configuration to the interface.
 */
export function beginNetChange(
  context: TakeoverContext,
  own: NodeNet,
  net: NetState,
  request: NetChangeRequest,
  given?: KernelChangePlan,
): boolean {
  const { state, now } = context;
  if (onlyMonitors(context.env) && !net.ownAddresses.areOwed && request.cause !== 'left-by-former-file') return false;
  if (given === undefined && startStandbyMacTestIfNeeded(context, own, net, request)) return true;
  const plan = given ?? planNetChange(context, own, request.to, request.nicConfig);
  if (given === undefined) prependMacSteps(context, own, net, request, plan);
  if (request.kind === 'mend' && plan.steps.length === 0) return false;
  const { kind, cause, operator } = request;
  const from = net.active;
  const to = request.to.nic;
  // An address that is removed from another interface is also announced, because a neighbor may have learned that
  // interface's MAC address for it.
  const added = [...addressesAddedTo(to, plan.steps), ...addressesRemovedFromOthers(to, plan.steps)];
  const duplicate = duplicateAddressesOfNet(context, own);
  const all =
    kind === 'switch'
      ? configForTarget(context, own, request.nicConfig, request.to).addresses.map((x) => x.local)
      : added;
  const addresses = all.filter((local) => !duplicate.includes(local));
  const residents =
    kind === 'switch' && to !== own.primary
      ? existingAddressesAndRoutesOnStandby(context, own, net, request.to)
      : NO_PREEXISTING_NIC_CONFIG;
  const { steps, undo } = plan;
  // Set `promote_secondaries` before deleting an address on a standby that several networks share. Otherwise the kernel
  // would also delete another network's addresses in the same subnet.
  for (const step of steps) {
    if (step.do === 'delete-address' && netsOfNic(context.env.self, step.nic).length > 1) {
      enablePromoteSecondaries(context, step.nic, step.address);
    }
  }
  const change: PendingNetChange = {
    kind,
    from,
    to,
    cause,
    at: now,
    steps,
    residents,
    operator,
    late: false,
    addresses: [...new Set(addresses)],
  };
  awaitChange(net, change);
  forgetMissingItems(net);
  recordSuppliedAddresses(context, own, net, addressesAddedTo(to, steps));
  if (kind === 'switch') {
    for (const { local } of net.nicConfig.addresses) cancelAnnouncements(state.announcer, net.net, local);
    const evidence = { ...request.evidence, addresses: change.addresses, steps: steps.length };
    logEvent(context, { event: 'switch-started', net: net.net, from, to, cause, evidence });
    recordDecision(context, net.net, `the addresses move from ${from} to ${to}`, cause, evidence);
  }
  requestKernelChange(context, { for: 'net', net: net.net }, { steps, undo, record: buildRunDirectoryRecord(context) });
  return true;
}

/** Handles the kernel's result for the network's pending change. */
export function finishNetChange(
  context: TakeoverContext,
  own: NodeNet,
  net: NetState,
  failed: KernelStepFailure | undefined,
  undone: boolean,
): void {
  const { env, now } = context;
  const change = pendingChange(net);
  if (change === null) return;
  if (failed) forgetMacOfChange(net);
  const touched = touchedNics(change.steps).filter(
    (nic) => primaryAndStandbyNics(own).includes(nic) && nic in env.host,
  );
  awaitObservation(net, touched, now);
  if (failed) fail(context, net, change, failed, undone);
  else succeed(context, own, net, change);
  clearTakeoverAlarm(context, `late ${net.net}`);
  saveRunDirectoryRecord(context);
}

function succeed(context: TakeoverContext, own: NodeNet, net: NetState, change: PendingNetChange): void {
  const { env, state, now, out } = context;
  const { from, to, cause } = change;
  recordKernelSteps(state, change.steps, primaryNicNames(env.self));
  net.active = to;
  net.outcomes.leftOn = null;
  // A repair that restores only the addresses that baton manages does not complete an unfinished move of the whole
  // configuration.
  if (change.kind === 'switch' || cause === 'unfinished' || cause === 'lost-with-link') setUnfinished(net, null);
  net.dirty = true;
  net.outcomes.retries = 0;
  delete state.unfit[to];
  pruneRefusedRoutes(context, own, net, to, change.at);
  const evidence = { addresses: change.addresses, steps: change.steps.length, tookMs: round(now - change.at) };
  if (change.kind === 'switch') {
    forgetPreviousInterface(net);
    net.outcomes.residents = change.residents;
    net.outcomes.switches++;
    net.outcomes.manual = cause === 'operator' && (to !== own.primary || isAvoidedForLoss(context.verdict(to).loss));
    logEvent(context, { event: 'switch-done', net: net.net, from, to, cause, evidence });
  } else {
    if (cause === 'removed-by-other') recordRestoredAddresses(net, addressesAddedTo(to, change.steps), now);
    const what = change.steps.map(({ do: verb }) => verb);
    logEvent(context, {
      event: 'mended',
      net: net.net,
      nic: to,
      cause,
      evidence: { ...evidence, what: [...new Set(what)] },
    });
  }
  for (const address of change.addresses) {
    startAnnouncementBurst(state.announcer, now, { net: net.net, nic: to, address, cause });
  }
  if (change.operator !== null) {
    const kept = net.outcomes.manual ? '. It stays there until you switch it back or the interface fails' : '';
    const text = `network ${net.net} is now on ${to} (${change.addresses.join(', ') || 'no addresses'})${kept}`;
    out.push({ kind: 'answer-operator', id: change.operator, answer: { ok: true, text, data: evidence } });
  }
}

function fail(
  context: TakeoverContext,
  net: NetState,
  change: PendingNetChange,
  failed: KernelStepFailure,
  undone: boolean,
): void {
  const { env, state, now, out } = context;
  const { from, to, cause, kind, steps, operator } = change;
  const step = steps[failed.step];
  const text = `${step ? `${step.do} on ${nicOfStep(step)} failed with ` : ''}${failed.code} ${failed.text}`.trim();
  const evidence = { step: failed.step, what: step ?? null, code: failed.code, text: failed.text, undone, kind };
  logEvent(context, { event: 'switch-failed', net: net.net, from, to, cause, evidence });
  raiseTakeoverAlarm(context, `switch-failed ${net.net}`, 'switch-failed', {
    kind: 'network',
    net: net.net,
    to,
    error: text,
  });
  recordDecision(context, net.net, `the addresses could not be set up on ${to}`, failed.code, evidence);
  if (kind === 'switch' || net.outcomes.retries >= FULL_CONFIG_ATTEMPTS) setUnfinished(net, null);
  net.dirty = true;
  // Steps that were not rolled back may have left items on the target interface. The next repair removes them.
  if (!undone) net.outcomes.leftOn = to;
  if (!undone) recordKernelSteps(state, steps.slice(0, failed.step), primaryNicNames(env.self));
  // The addresses are announced again from the old interface, because a neighbor may have learned the target's MAC
  // address while they were on the target.
  for (const address of addressesAddedTo(to, steps.slice(0, failed.step))) {
    startAnnouncementBurst(state.announcer, now, { net: net.net, nic: from, address, cause: 'rolled-back' });
  }
  // Go on without a route that the kernel rejected only if the change must happen: it is a repair, an operator or a
  // shutdown requires it, or the current interface is down. Otherwise the network stays where it is with all its
  // routes.
  const isOrdered = operator !== null || state.stopping !== null;
  const mustProceed = kind === 'mend' || isOrdered || context.verdict(from).health === 'down';
  const wasRouteRejected = mustProceed && step !== undefined && recordRefusedRoute(context, net, to, step, failed);
  if (wasRouteRejected) {
    // Let a stopping daemon attempt this failback again. It is planned without the rejected route as soon as the
    // interfaces have been read again.
    if (state.stopping) state.stopping.asked = state.stopping.asked.filter((name) => name !== net.net);
  } else if (kind === 'switch' && step && nicOfStep(step) === to) {
    state.unfit[to] = { since: now, ...nextHold(state.unfit[to], now, UNFIT_INITIAL_MS, UNFIT_MAX_MS) };
  } else {
    net.outcomes.retryAt = now + backOffDelayMs(net.outcomes.retries, RETRY_INITIAL_MS, RETRY_MAX_MS);
    net.outcomes.retries++;
  }
  if (operator !== null) {
    const hint = wasRouteRejected ? '. Repeat the command to switch without that route' : '';
    const answer = { ok: false, code: 'failed', text: `network ${net.net} stays on ${from}: ${text}${hint}` } as const;
    out.push({ kind: 'answer-operator', id: operator, answer });
  }
}

/** Raises an alarm if the netlink worker is late with a change, and requests an observation that has not arrived. */
export function checkNetChangeTimeouts(context: TakeoverContext, net: NetState): void {
  const { now, out } = context;
  const { phase } = net.progress;
  const change = pendingChange(net);
  if (change && !change.late && now - change.at >= NET_CHANGE_TIMEOUT_MS) {
    change.late = true;
    raiseTakeoverAlarm(context, `late ${net.net}`, 'switch-failed', {
      kind: 'late',
      net: net.net,
      to: change.to,
      forMs: NET_CHANGE_TIMEOUT_MS,
    });
  }
  if (phase.is === 'observing' && now - phase.since >= NIC_OBSERVATION_TIMEOUT_MS) {
    awaitObservation(net, phase.nics, now);
    out.push({ kind: 'observe', nics: phase.nics });
    countDroppedInput(context.state, 'look-late');
  }
}

export function netChangeTimeoutAt({ progress: { phase } }: NetState): Ms | null {
  if (phase.is === 'observing') return phase.since + NIC_OBSERVATION_TIMEOUT_MS;
  return phase.is === 'changing' && !phase.change.late ? phase.change.at + NET_CHANGE_TIMEOUT_MS : null;
}

export function endManualChoice(net: NetState): void {
  net.outcomes.manual = false;
}

/** Makes the interface receive the network's whole configuration, with a new series of attempts. */
export function reconfigureFromScratch(net: NetState, nic: string): void {
  setUnfinished(net, nic);
  net.outcomes.retries = 0;
}

function addressesAddedTo(nic: string, steps: readonly KernelNetworkChange[]): string[] {
  return steps.flatMap((step) => (step.do === 'add-address' && step.nic === nic ? step.address.local : []));
}

function addressesRemovedFromOthers(nic: string, steps: readonly KernelNetworkChange[]): string[] {
  return steps.flatMap((step) => (step.do === 'delete-address' && step.nic !== nic ? step.address.local : []));
}

function touchedNics(steps: readonly KernelNetworkChange[]): string[] {
  return [...new Set(steps.map(nicOfStep))];
}

export function nicOfStep(step: KernelNetworkChange): string {
  return 'route' in step ? step.route.nic : step.nic;
}

function round(ms: Ms): Ms {
  return Math.round(ms * 1000) / 1000;
}
