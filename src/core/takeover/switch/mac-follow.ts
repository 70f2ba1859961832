/**
 * Implements `mac: follow`. In an interface failover, the primary's MAC address moves with the IP addresses, so that no
 * neighbor notices the change.
 *
 * Failover: the old interface gets a spare MAC address and the standby gets the primary's. Test frames are then sent
 * from the standby.
 * - If they are answered, the plan is carried out.
 * - If they are not, the standby gets its own MAC address back, a plain failover follows, and an alarm is raised.
 * - If the standby fails meanwhile, every interface gets its MAC address back and the decision is made again.
 *
 * Failback: the standby and then the primary get their own MAC addresses back. No test is needed for an interface's own
 * address.
 *
 * The original MAC address of each interface is saved in switch.json, so that a change interrupted by a crash can be
 * completed or undone.
 */

import type { NodeNet } from '../../../base/cluster.js';
import type { Ms } from '../../../base/time.js';
import type { KernelNetworkChange } from '../../action.js';
import { describeNicHealth } from '../../health/interfaces/verdict.js';
import { derivePlaceholderMac } from '../../wire/mac.js';
import { clearTakeoverAlarm, logEvent, raiseTakeoverAlarm, recordDecision } from '../alarms.js';
import type { TakeoverContext } from '../context.js';
import { buildRunDirectoryRecord } from '../daemon-run/run-record.js';
import { findNetConfig, primaryAndStandbyNics } from '../host/own-nets.js';
import { requestKernelChange } from '../host/pending-changes.js';
import { beginMacTest, endMacTest, hasMacReachabilityTest, macTestResult } from '../mac/mac-test.js';
import { reasonNicCannotTakeAddresses, isDownByPolling } from './nic-selection.js';
import type { KernelChangePlan } from './plan-draft.js';
import { awaitObservation, pendingChange, unobservedNics } from './progress.js';
import type { PendingMacMove, MacChange, NetState, NetChangeRequest } from './state.js';

/** An interface that was set down to change its MAC address must regain carrier within this time. */
const CARRIER_TIMEOUT_MS: Ms = 10_000;

function usesMacFollow({ env }: Pick<TakeoverContext, 'env'>, net: string): boolean {
  return findNetConfig(env, net)?.mac === 'follow';
}

function primaryMac(own: NodeNet, net: NetState): string | undefined {
  return net.mac.originals[own.primary]?.mac;
}

/**
 * Records the original MAC address of each interface that was just observed. An address that another program sets while
 * the network is on its primary interface becomes that interface's original address.
 */
export function learnOriginalMacs(context: TakeoverContext): void {
  const { env, state } = context;
  state.nicsChangingMac = state.nicsChangingMac.filter((nic) => nic in env.moving);
  for (const own of env.self.nets) {
    const net = state.nets[own.net];
    if (!net || !usesMacFollow(context, own.net)) continue;
    for (const nic of primaryAndStandbyNics(own)) {
      const observed = env.host[nic];
      if (observed === undefined) continue;
      const known = net.mac.originals[nic];
      const isNew = known?.ifindex !== observed.ifindex;
      const home = primaryMac(own, net);
      const isOurs = home !== undefined && (observed.mac === home || observed.mac === derivePlaceholderMac(home));
      const isIdleOnPrimary = net.active === own.primary && pendingChange(net) === null && net.mac.move === null;
      if (isNew || (isIdleOnPrimary && !isOurs && unobservedNics(net).length === 0)) {
        net.mac.originals[nic] = { mac: observed.mac, ifindex: observed.ifindex };
      }
    }
  }
}

/** Returns whether an interface has a MAC address that it should not have while no failover is in progress. */
export function hasMisplacedMac(context: TakeoverContext, own: NodeNet, net: NetState): boolean {
  return usesMacFollow(context, own.net) && misplacedMacFixes(context, own, net).length > 0;
}

/**
 * Returns the changes that correct misplaced MAC addresses. While the network is on its primary, each interface must
 * have its own MAC. While it is on a standby, no other interface may have the standby's current MAC, as a primary does
 * that is plugged in again.
 */
function misplacedMacFixes(context: TakeoverContext, own: NodeNet, net: NetState): MacChange[] {
  if (net.active === own.primary) return changesToOriginalMacs(context, own, net);
  return context.env.host[net.active]?.mac === primaryMac(own, net)
    ? changesToMoveMac(context, own, net, net.active)
    : [];
}

/** Returns the changes that give every interface its original MAC address, with the primary last. */
function changesToOriginalMacs({ env }: TakeoverContext, own: NodeNet, net: NetState): MacChange[] {
  return [...own.standby, own.primary].flatMap((nic) => {
    const observed = env.host[nic];
    const original = net.mac.originals[nic];
    return observed && original && observed.mac !== original.mac ? [{ nic, from: observed.mac, to: original.mac }] : [];
  });
}

/**
 * Returns the changes that give the primary's MAC address to the standby `to`. Any interface that currently has that
 * address gets a different one first.
 */
function changesToMoveMac({ env }: TakeoverContext, own: NodeNet, net: NetState, to: string): MacChange[] {
  const mac = primaryMac(own, net);
  const observed = env.host[to];
  if (mac === undefined || observed === undefined) return [];
  const holders = primaryAndStandbyNics(own).flatMap((nic): MacChange[] => {
    const other = env.host[nic];
    if (nic === to || other?.mac !== mac) return [];
    return [
      {
        nic,
        from: mac,
        to:
          nic === own.primary ? derivePlaceholderMac(mac) : (net.mac.originals[nic]?.mac ?? derivePlaceholderMac(mac)),
      },
    ];
  });
  return observed.mac === mac ? holders : [...holders, { nic: to, from: observed.mac, to: mac }];
}

function stepsOf(changes: readonly MacChange[]): { steps: KernelNetworkChange[]; undo: KernelNetworkChange[] } {
  return {
    steps: changes.map(({ nic, to }) => ({ do: 'set-mac', nic, mac: to })),
    undo: changes.map(({ nic, from }) => ({ do: 'set-mac', nic, mac: from })),
  };
}

/**
 * Inserts the MAC address changes before the other steps of the plan, because a new MAC address makes the kernel flush
 * the interface's neighbor entries.
 */
export function prependMacSteps(
  context: TakeoverContext,
  own: NodeNet,
  net: NetState,
  request: NetChangeRequest,
  plan: KernelChangePlan,
): void {
  if (!usesMacFollow(context, own.net)) return;
  const to = request.to.nic;
  const isFailback = to === own.primary;
  const changes = changesFor(context, own, net, request);
  if (!isFailback && (request.kind === 'mend' ? changes.length === 0 : request.mac === undefined)) return;
  const { steps, undo } = stepsOf(changes);
  plan.steps.unshift(...steps);
  plan.undo.unshift(...undo);
  markMacChanged(context, changes);
  net.mac.lastSet = changes.find(({ nic }) => nic === to)?.to ?? null;
  const mac = primaryMac(own, net);
  if (isFailback) clearTakeoverAlarm(context, `mac ${net.net}`);
  if (isFailback && mac !== undefined && net.mac.lastSet === mac) {
    logEvent(context, { event: 'mac-taken', net: net.net, nic: to, cause: request.cause, evidence: { mac } });
  }
}

function changesFor(
  context: TakeoverContext,
  own: NodeNet,
  net: NetState,
  { kind, to, mac }: NetChangeRequest,
): MacChange[] {
  if (kind === 'mend') return misplacedMacFixes(context, own, net);
  if (to.nic === own.primary) return changesToOriginalMacs(context, own, net);
  if (mac === undefined) return [];
  return mac === 'mac' ? changesToMoveMac(context, own, net, to.nic) : changeToOriginalMac(context, net, to.nic);
}

/**
 * Marks the interfaces whose MAC address is being changed, because their observed state is out of date until they are
 * observed again.
 */
function markMacChanged({ state }: TakeoverContext, changes: readonly MacChange[]): void {
  state.nicsChangingMac = [...new Set([...state.nicsChangingMac, ...changes.map(({ nic }) => nic)])];
}

function changeToOriginalMac({ env }: TakeoverContext, net: NetState, nic: string): MacChange[] {
  const observed = env.host[nic];
  const original = net.mac.originals[nic];
  return observed && original && observed.mac !== original.mac ? [{ nic, from: observed.mac, to: original.mac }] : [];
}

/**
 * Moves the primary's MAC address to the standby for a test, if the failover needs one. Returns true if the failover
 * must wait until the test shows whether the MAC address can move.
 */
export function startStandbyMacTestIfNeeded(
  context: TakeoverContext,
  own: NodeNet,
  net: NetState,
  request: NetChangeRequest,
): boolean {
  const { kind, to } = request;
  const mac = primaryMac(own, net);
  if (kind !== 'switch' || request.mac !== undefined || !usesMacFollow(context, own.net)) return false;
  if (to.nic === own.primary || mac === undefined || to.mac === mac) return false;
  const { cause, nicConfig, evidence, operator } = request;
  const changes = changesToMoveMac(context, own, net, to.nic);
  net.mac.move = {
    request: { kind, cause, nicConfig, evidence, operator },
    to: to.nic,
    isMoving: true,
    movedAt: context.now,
    wasFit: false,
    back: changes.map(({ nic, from, to: given }) => ({ nic, from: given, to: from })).reverse(),
    isOff: false,
  };
  logEvent(context, { event: 'mac-taken', net: net.net, nic: to.nic, cause: request.cause, evidence: { mac } });
  markMacChanged(context, changes);
  requestKernelChange(
    context,
    { for: 'mac', net: net.net },
    { ...stepsOf(changes), record: buildRunDirectoryRecord(context) },
  );
  return true;
}

/** Handles the kernel's result for a change that moved a MAC address or moved it back. */
export function handleMacMoveResult(
  context: TakeoverContext,
  own: NodeNet,
  net: NetState,
  failure: string | null,
): void {
  const { env } = context;
  const following = net.mac.move;
  if (following === null) return;
  following.isMoving = false;
  if (following.isOff) {
    net.mac.move = null;
    net.dirty = true;
    const restored = following.back.map(({ nic }) => nic).filter((nic) => nic in env.host);
    awaitObservation(net, restored, context.now);
    if (failure !== null) {
      raiseTakeoverAlarm(context, `mac ${net.net}`, 'mac-refused', {
        net: net.net,
        step: 'remove',
        on: following.to,
        error: failure,
      });
    }
    return;
  }
  following.movedAt = context.now;
  if (failure !== null) fallBackToPlainFailover(context, net, following, failure);
  else startMacTest(context, own, net, following);
}

function startMacTest(context: TakeoverContext, own: NodeNet, net: NetState, following: PendingMacMove): void {
  const mac = primaryMac(own, net);
  if (mac !== undefined) beginMacTest(context, keyOf(own, following), { net: own.net, nic: following.to, mac });
}

function keyOf(own: NodeNet, { to }: PendingMacMove): string {
  return `follow ${own.net} ${to}`;
}

function fallBackToPlainFailover(
  context: TakeoverContext,
  net: NetState,
  following: PendingMacMove,
  failure: string,
): void {
  const { to, request } = following;
  logEvent(context, {
    event: 'mac-tested',
    net: net.net,
    nic: to,
    to: 'plain',
    cause: 'refused',
    evidence: { failure },
  });
  raiseTakeoverAlarm(context, `mac ${net.net}`, 'mac-refused', { net: net.net, step: 'move', on: to, error: failure });
  request.mac = 'plain';
  // The MAC change failed, but no MAC addresses need restoring, because the netlink worker has already rolled back its
  // steps.
  following.back = [];
}

/**
 * Cancels a pending failover if its standby interface fails during the MAC address test. An interface that lost carrier
 * because baton set it down to change the address is waited for, and tested afterward. An interface that is merely not
 * heard under the new address does not cancel the failover, because the test exists to detect that.
 */
export function cancelFailoverIfStandbyFailed(context: TakeoverContext, own: NodeNet, net: NetState): void {
  const { env, state } = context;
  const following = net.mac.move;
  // The observed state of an interface is out of date while the interface is being changed.
  if (following === null || following.isMoving || following.to in env.moving) return;
  const key = keyOf(own, following);
  const verdict = context.verdict(following.to);
  const isLost = verdict.health === 'down' && !isDownByPolling(verdict);
  const why =
    reasonNicCannotTakeAddresses(context, own, following.to, 0) ?? (isLost ? `is ${describeNicHealth(verdict)}` : null);
  if (why === null) {
    following.wasFit = true;
    if (following.request.mac === undefined && !hasMacReachabilityTest(context, key)) {
      startMacTest(context, own, net, following);
    }
    return;
  }
  endMacTest(context, key);
  const isNeeded = state.stopping === null && context.verdict(net.active).health === 'down';
  const isSetDown = verdict.reason === 'carrier' && context.now < (standbyCarrierDeadline(net) ?? 0);
  if (!(isNeeded && isSetDown)) cancelFailover(context, own, net, following, `${following.to} ${why}`);
}

/**
 * Returns the time by which the standby must regain carrier after its MAC address was changed. It is null if the
 * standby already had carrier, or if no failover is waiting.
 */
export function standbyCarrierDeadline({ mac: { move: following } }: NetState): Ms | null {
  if (following === null || following.isMoving || following.wasFit) return null;
  return following.movedAt + CARRIER_TIMEOUT_MS;
}

function cancelFailover(
  context: TakeoverContext,
  own: NodeNet,
  net: NetState,
  following: PendingMacMove,
  why: string,
): void {
  const { env, out } = context;
  const { request, back } = following;
  const cause = 'standby-lost';
  const home = primaryMac(own, net);
  logEvent(context, { event: 'switch-refused', net: net.net, nic: net.active, cause, evidence: { why: [why] } });
  recordDecision(context, net.net, `the addresses stay on ${net.active}`, cause, { why: [why] });
  if (request.operator !== null) {
    const answer = { ok: false, code: 'failed', text: `network ${net.net} stays on ${net.active}: ${why}` } as const;
    out.push({ kind: 'answer-operator', id: request.operator, answer });
  }
  following.back = back.filter(({ nic }) => nic in env.host);
  for (const { nic, to: mac } of following.back) {
    if (mac === home) logEvent(context, { event: 'mac-taken', net: net.net, nic, cause, evidence: { mac } });
  }
  following.isOff = true;
  following.isMoving = true;
  markMacChanged(context, following.back);
  const { steps } = stepsOf(following.back);
  requestKernelChange(context, { for: 'mac', net: net.net }, { steps, record: buildRunDirectoryRecord(context) });
}

/**
 * Returns the pending failover request together with the result of its MAC address test, and ends the test. Returns
 * null if the result is not known yet.
 */
export function popFailoverRequestAfterMacTest(
  context: TakeoverContext,
  own: NodeNet,
  net: NetState,
): NetChangeRequest | null {
  const { env } = context;
  const following = net.mac.move;
  if (following === null || following.isMoving || following.to in env.moving) return null;
  const { to, request } = following;
  const key = keyOf(own, following);
  const observed = env.host[to];
  const use = request.mac ?? macTestResult(context, key);
  if (use === null || observed === undefined) return null;
  endMacTest(context, key);
  net.mac.move = null;
  return { ...request, mac: use, to: observed };
}

/** Forgets the MAC address that a failed change would have set. */
export function forgetMacOfChange({ mac }: NetState): void {
  mac.lastSet = null;
}

export function abandonMacMove({ mac }: NetState): void {
  mac.move = null;
}
