/**
 * Runs the source node's side of a relayed move. The switch is the gate write that stops holding the addresses and
 * starts forwarding them (rule M2).
 *
 *   offered ──destination armed──▶ switching ──written──▶ lingering ───────────────▶ forwarding ──▶ done
 *      │ with drain                    ▲            │                                   ▲   ▲
 *      └──▶ tracking ──▶ listing ──────┘            └───▶ draining ──none left──────────┘   │
 *                                                             └──deadline──▶ resetting ─────┘
 *
 * Before the switch, the node can abandon the relay and release the package as in an ordinary move.
 */

import { findPackage } from '../../../base/lookup.js';
import type { Ms } from '../../../base/time.js';
import { RELAY_LINGER_MS } from '../../io/relay.js';
import { forwardingMs } from '../../io/relay.js';
import { type RelayedPlacement, hasMoveInProgress, isRelayOrdered } from '../../membership/moves/move.js';
import { compareVersions } from '../../membership/replication/cluster-state.js';
import { placementReasons } from '../../membership/replication/reasons.js';
import { maxMoveDelayFromProgramsMs } from '../../placement/programs.js';
import type { Cause } from '../../reporting/cause.js';
import { logEvent } from '../alarms.js';
import type { TakeoverContext } from '../context.js';
import { floatingAddressesOfPackage } from '../floating/floating-address.js';
import { mayPassGate } from '../floating/gate-request.js';
import { setJobState } from '../floating/job.js';
import { hasShutdownHandoverEnded, hasValidLease, isPlacedHere } from '../floating/serving-permission.js';
import { finishDrain } from './drain-result.js';
import { askAboutConnections, runDrainHook } from './drain.js';
import { isStepInEffect } from './gate-rules.js';
import { isComingBack, isReturningSegments } from './reversal.js';
import { hasSourceSwitched, isBeforeSwitch, isDraining, type OutgoingRelay, type RelayState } from './state.js';

/** How long a stopping daemon keeps forwarding. It covers two rounds of announcements. */
export const FORWARDING_AT_STOP_MS: Ms = 300;
/** How long the driver may take to reset the connections that remain at the end of a drain. */
const RESET_TIMEOUT_MS: Ms = 3000;

/**
 * Returns how long the source node waits for a silent destination node. The coordinator declares a dead node lost
 * sooner than that, and so returns the package while the source node still has it.
 */
export function silenceTimeoutMs({ env }: TakeoverContext): Ms {
  return 1.5 * env.cluster.timing.nodeTimeoutMs;
}

/**
 * Rule M1: offers a running package once the membership stage no longer allows serving it, which means that the move is
 * stored here and committed.
 */
export function offerIfDue(context: TakeoverContext, relays: RelayState, name: string, move: RelayedPlacement): void {
  const { env, now, servingPermission } = context;
  const { node: peer, epoch, giver } = move;
  const job = env.jobs[name]!;
  if (name in relays.outgoing || job.state !== 'running' || compareVersions(job.epoch!, giver.epoch) !== 0) return;
  if (!isRelayOrdered(move) || name in servingPermission.may || !servingPermission.isCommitted(epoch)) return;
  relays.outgoing[name] = {
    epoch,
    peer,
    peerMacs: {},
    ...(giver.drainMs !== undefined && { drainMs: giver.drainMs }),
    step: 'offered',
    since: now,
    peerStep: null,
    giveUpAt: now + silenceTimeoutMs(context),
    connections: 0,
    countAt: now,
  };
}

/** Advances one relay. Returns false if it has ended. */
export function advanceOutgoingRelay(context: TakeoverContext, name: string, relay: OutgoingRelay): boolean {
  const { env, now, servingPermission } = context;
  const job = env.jobs[name]!;
  const granted = servingPermission.may[name];
  const isReversed = isComingBack(context, name, relay);
  // Rule M8: the drain goes on until the other node has switched in the move back.
  const awaitsSwitch = isReversed && isDraining(relay) && !hasSourceSwitched(context.state.relays!.incoming[name]);
  if (granted !== undefined && compareVersions(granted, relay.epoch) > 0 && !awaitsSwitch) {
    // The package has returned. Its addresses and programs are still here, so it resumes without stopping first.
    if (
      job.relay === 'outgoing' &&
      (isReversed || !hasMoveInProgress(servingPermission.clusterState?.placements[name]))
    ) {
      setJobState(context, name, 'suspended', 'resumed');
    }
    logEnding(context, name, relay);
    return false;
  }
  if (isReversed) relay.giveUpAt = now + silenceTimeoutMs(context);
  if (relay.step === 'forwarding') {
    return mayContinue(context, relay) && now < relay.since + forwardingMs(context.env.cluster, name);
  }
  if (!mayContinue(context, relay) || job.failure !== undefined) {
    return abandon(context, name, relay, whyNodeCannotContinue(context, relay));
  }
  // The destination node may have started under the new epoch, so the package must not start again under the old one.
  if (job.state === 'suspended' && isBeforeSwitch(relay)) {
    return abandon(context, name, relay, 'the gate of this node has closed');
  }
  const problem = whyMoveCannotContinue(context, name, relay);
  if (problem !== null && isBeforeSwitch(relay)) return abandon(context, name, relay, problem);
  if (problem !== null && relay.step === 'draining') {
    resetConnections(context, name, relay, { cause: 'abandoned', evidence: { text: problem, step: relay.step } });
  } else {
    takeNextStep(context, name, relay);
  }
  return true;
}

function mayContinue(context: TakeoverContext, { isRefused }: OutgoingRelay): boolean {
  return hasValidLease(context) && !hasShutdownHandoverEnded(context) && !isRefused;
}

function whyNodeCannotContinue(context: TakeoverContext, { isRefused }: OutgoingRelay): string {
  if (isRefused) return 'the kernel refused the nftables rules for it';
  if (!hasValidLease(context)) return 'the lease of this node has expired';
  return hasShutdownHandoverEnded(context) ? 'batond is stopping' : 'a program of the package has failed';
}

/** Returns why the relay must end early although this node could continue it, or null if it goes on. */
function whyMoveCannotContinue(context: TakeoverContext, name: string, relay: OutgoingRelay): string | null {
  const placement = context.servingPermission.clusterState?.placements[name];
  const isSameMove = hasMoveInProgress(placement) && compareVersions(placement.epoch, relay.epoch) === 0;
  const isOrdered = isSameMove && isRelayOrdered(placement);
  const isReturning =
    (isPlacedHere(context, name) && !hasMoveInProgress(placement)) || isComingBack(context, name, relay);
  if (!isOrdered && !isReturning) {
    return isSameMove && placement.state === 'run' ? 'an operator ended the drain' : 'the move was canceled';
  }
  const harm = relay.drainMs === undefined ? null : whyDrainHarmsClients(context, name, relay);
  if (harm !== null) return harm;
  if (relay.hasLostConnections) return 'another program removed the nftables rules for it';
  if (isOrdered && relay.peerStep === 'declined') {
    return `the kernel of ${relay.peer} refused the nftables rules for it`;
  }
  if (context.now >= relay.since + stepTimeoutMs(context, name) && isBeforeSwitch(relay)) {
    return `${relay.peer} did not get ready in time`;
  }
  // A destination node that was told to stop is silent, and the package will return once it has stopped.
  const isExpected = isOrdered && placement.state === 'run';
  if (isExpected && typeof relay.pathTest === 'object') return relay.pathTest.failure;
  return isExpected && context.now >= relay.giveUpAt ? `${relay.peer} does not respond` : null;
}

/**
 * Rule M9: returns why the clients are better off without this drain, or null if they are not. After the switch, a
 * service may close its listener in order to finish, and one that dies takes its sockets with it.
 */
function whyDrainHarmsClients(
  { env, servingPermission }: TakeoverContext,
  name: string,
  relay: OutgoingRelay,
): string | null {
  if (relay.harm !== undefined) return relay.harm;
  const isMovedByCheck = placementReasons(servingPermission.clusterState!, name).at(-1)?.cause === 'check-failed';
  const failure = servingPermission.unplannedFailure?.(name, isMovedByCheck);
  if (failure?.isHung) return `the health check ${env.wording.check(failure.check)} gets no answer`;
  return failure && isBeforeSwitch(relay) ? `the health check ${env.wording.check(failure.check)} fails` : null;
}

/**
 * Returns the longest time of a step before the switch. It exceeds the time after which the coordinator declares the
 * start on the destination node failed and returns the package.
 */
function stepTimeoutMs({ env: { cluster } }: TakeoverContext, name: string): Ms {
  return 1000 + 4 * cluster.timing.nodeTimeoutMs + maxMoveDelayFromProgramsMs(findPackage(cluster, name)!);
}

function takeNextStep(context: TakeoverContext, name: string, relay: OutgoingRelay): void {
  const { now } = context;
  switch (relay.step) {
    case 'offered':
      if (maySwitch(context, name, relay)) {
        enter(context, relay, relay.drainMs === undefined ? 'switching' : 'tracking');
      }
      return;
    case 'tracking':
      // The kernel records new connections from now on, so a list of the sockets completes the record.
      if (!isStepInEffect(context, name, relay, 'tracking')) return;
      enter(context, relay, 'listing');
      return askAboutConnections(context, name, relay, 'keep');
    case 'listing':
      if (relay.countAt !== null && maySwitch(context, name, relay)) enter(context, relay, 'switching');
      return;
    case 'switching':
      if (!mayHoldAddresses(context, name)) finishSwitch(context, name, relay);
      return;
    case 'lingering':
      if (now >= relay.since + RELAY_LINGER_MS) enter(context, relay, 'forwarding');
      return;
    case 'draining':
      return advanceDrain(context, name, relay);
    case 'resetting':
      if (relay.countAt === null && now < relay.since + RESET_TIMEOUT_MS) return;
      logEnding(context, name, relay);
      return enter(context, relay, 'forwarding');
    case 'forwarding':
      return;
  }
}

/** Rules M2 and M8: the source node switches only when the destination node's kernel is ready to accept the packets. */
function maySwitch(context: TakeoverContext, name: string, relay: OutgoingRelay): boolean {
  const { node, state } = context.servingPermission.clusterState!.placements[name]!;
  if (relay.pathTest === 'running' || typeof relay.pathTest === 'object') return false;
  if (relay.peerStep === 'draining') return isReturningSegments(context, name) && state === 'run';
  return relay.peerStep === 'armed' && node === relay.peer && state === 'run';
}

/** Returns whether the gate may still hold an address of the package, so that this node would answer ARP for it. */
export function mayHoldAddresses({ env, state }: TakeoverContext, name: string): boolean {
  const { gate } = state.floating;
  if (gate.known === null) return true;
  return floatingAddressesOfPackage(env.cluster, name).some(({ id }) => mayPassGate(gate, id));
}

function finishSwitch(context: TakeoverContext, name: string, relay: OutgoingRelay): void {
  const { drainMs, connections } = relay;
  relay.giveUpAt = context.now + silenceTimeoutMs(context);
  logRelay(context, name, relay, 'switched', drainMs === undefined ? {} : { drainMs, connections });
  enter(context, relay, drainMs === undefined ? 'lingering' : 'draining');
  if (drainMs === undefined) return;
  // Connections may have been opened since the list was made, so only the next count can end the drain.
  relay.waits = true;
  relay.countAt = context.now + RELAY_LINGER_MS;
  runDrainHook(context, name, relay);
}

function advanceDrain(context: TakeoverContext, name: string, relay: OutgoingRelay): void {
  const { now } = context;
  const tookMs = Math.round(now - relay.since);
  const isTimeOver = now >= relay.since + relay.drainMs!;
  // Rule M8: in a move back, these rules accept the packets that the other node is about to forward.
  const waits = relay.waits === true || isComingBack(context, name, relay);
  if (relay.connections === 0 && relay.countError === undefined && (isTimeOver || !waits)) {
    finishDrain(context, name, relay, 'drained', { tookMs });
    enter(context, relay, 'forwarding');
  } else if (isTimeOver) {
    const evidence = { tookMs, connections: relay.connections };
    resetConnections(context, name, relay, { cause: 'drain-timeout', evidence });
  } else if (relay.countAt !== null && now >= relay.countAt) {
    askAboutConnections(context, name, relay, 'keep');
  }
}

/** Aborts the remaining connections while the gate still lets their resets reach the clients. */
function resetConnections(
  context: TakeoverContext,
  name: string,
  relay: OutgoingRelay,
  ending: NonNullable<OutgoingRelay['ending']>,
): void {
  relay.ending = ending;
  enter(context, relay, 'resetting');
  askAboutConnections(context, name, relay, 'reset');
}

function logEnding(context: TakeoverContext, name: string, relay: OutgoingRelay): void {
  if (relay.ending !== undefined) finishDrain(context, name, relay, relay.ending.cause, relay.ending.evidence);
  delete relay.ending;
}

function enter({ now }: TakeoverContext, relay: OutgoingRelay, step: OutgoingRelay['step']): void {
  relay.step = step;
  relay.since = now;
}

function abandon(context: TakeoverContext, name: string, relay: OutgoingRelay, text: string): false {
  const evidence = { text, step: relay.step };
  if (relay.ending !== undefined) logEnding(context, name, relay);
  // Before the first count, nothing is known about the connections.
  else if (relay.seen === undefined) logRelay(context, name, relay, 'abandoned', evidence);
  else finishDrain(context, name, relay, 'abandoned', evidence);
  return false;
}

function logRelay(
  context: TakeoverContext,
  name: string,
  { peer }: OutgoingRelay,
  cause: Cause,
  evidence: Record<string, unknown>,
): void {
  logEvent(context, { event: 'relay', package: name, peer, cause, evidence });
}

/** Returns the times at which the relay must be advanced even without any input. */
export function outgoingRelayDeadlines(context: TakeoverContext, name: string, relay: OutgoingRelay): Ms[] {
  const { step, since, giveUpAt, countAt, drainMs = 0 } = relay;
  if (isBeforeSwitch(relay)) return [giveUpAt, since + stepTimeoutMs(context, name)];
  if (step === 'lingering') return [since + RELAY_LINGER_MS];
  if (step === 'draining') return [giveUpAt, since + drainMs, countAt ?? Infinity];
  if (step === 'resetting') return [since + RESET_TIMEOUT_MS];
  return step === 'forwarding' ? [since + FORWARDING_AT_STOP_MS, since + forwardingMs(context.env.cluster, name)] : [];
}
