/**
 * The entry point for relayed moves, which the virtual IPs' evaluation calls. `state.relays` exists only while
 * this node has something to do with such a move.
 */

import { retainEntries } from '../../../base/configured/removed-names.js';
import type { Ms } from '../../../base/time.js';
import type { Input } from '../../input.js';
import type { GateRelay } from '../../io/relay.js';
import { hasMoveInProgress } from '../../membership/moves/move.js';
import { relayedMoves } from '../../membership/moves/relayed-move.js';
import { compareVersions } from '../../membership/replication/cluster-state.js';
import { startAnnouncementBurst } from '../announce/announce.js';
import type { TakeoverContext } from '../context.js';
import { evaluateBy } from '../floating/evaluation-schedule.js';
import { floatingAddressesOfPackage } from '../floating/floating-address.js';
import { activeNicForNet } from '../host/own-nets.js';
import type { TakeoverState } from '../state.js';
import { handleConnectionsCounted, handleDrainHookExited } from './drain.js';
import { incomingRelay, recordRelayReports, sendRelayReports } from './reports.js';
import { isReturningSegments, reverses } from './reversal.js';
import { advanceOutgoingRelay, FORWARDING_AT_STOP_MS, offerIfDue, outgoingRelayDeadlines } from './source.js';
import {
  initialRelayState,
  isBeforeSwitch,
  packageOfRelayId,
  type IncomingRelay,
  type OutgoingRelay,
  type RelayState,
} from './state.js';

/** Records what the input reports about relayed moves. Call it before the gate's state is updated from the input. */
export function applyInputToRelays(context: TakeoverContext, input: Input): void {
  const { env, state, now } = context;
  if (env.heard.length > 0 && recordRelayReports(context)) evaluateBy(state.floating, now);
  if (input.kind === 'agent-exited') handleDrainHookExited(context, input);
  if (input.kind === 'connections-counted') {
    handleConnectionsCounted(context, input);
    evaluateBy(state.floating, now);
  }
  if (input.kind === 'gate-lost' && !input.relaysRestored) markConnectionsAsLost(context);
  if (input.kind === 'gate-written' && !input.outcome.ok && input.outcome.why === 'failed') {
    markAsRefused(context, state.floating.gate.pending.find(({ id }) => id === input.id)?.relays ?? []);
  }
}

/**
 * Ends the drains whose recorded connections could not be restored with the gate. The new rules forward those connections,
 * and the destination node resets them, so this node must not record them again (rule M5).
 */
function markConnectionsAsLost({ state, now }: TakeoverContext): void {
  for (const relay of Object.values(state.relays?.outgoing ?? {})) {
    if (relay.drainMs === undefined || !['listing', 'switching', 'draining'].includes(relay.step)) continue;
    relay.hasLostConnections = true;
    evaluateBy(state.floating, now);
  }
}

/** Gives up the relays of a failed write, so that they cannot keep the gate from renewing the lease. */
function markAsRefused(context: TakeoverContext, rules: readonly GateRelay[]): void {
  const { env, state, now } = context;
  // If an interface failover has overtaken the write, the next write names another interface and may well succeed.
  const active = env.self.nets.map(({ net }) => activeNicForNet(context, net));
  if (rules.some(({ step, nic }) => (step === 'returning' ? !(nic in env.host) : !active.includes(nic)))) return;
  for (const { id, step } of rules) {
    const side = step === 'armed' || step === 'returning' ? 'incoming' : 'outgoing';
    const relay = state.relays?.[side][packageOfRelayId(id)];
    if (relay !== undefined) relay.isRefused = true;
    evaluateBy(state.floating, now);
  }
}

/** Advances the relays, and marks the packages whose addresses are on this node without being held by its gate. */
export function advanceRelays(context: TakeoverContext): void {
  const { env, state, servingPermission } = context;
  const { clusterState } = servingPermission;
  const moves = clusterState?.digest === env.cluster.digest ? relayedMoves(clusterState) : [];
  if (moves.length === 0 && state.relays === undefined) return;
  const relays = (state.relays ??= initialRelayState());
  endIncomingRelays(context, relays);
  for (const [name, move] of moves) {
    if (move.node === env.self.name) incomingRelay(relays, name, move);
    else if (move.giver.node === env.self.name) offerIfDue(context, relays, name, move);
  }
  retainEntries(relays.outgoing, (name, relay) => advanceOutgoingRelay(context, name, relay));
  retainEntries(relays.incoming, (name, relay) => !isReplacedByMoveBack(relay, relays.outgoing[name]));
  for (const [name, job] of Object.entries(env.jobs)) {
    const outgoing = relays.outgoing[name];
    if (outgoing !== undefined && !isBeforeSwitch(outgoing) && outgoing.step !== 'forwarding') job.relay = 'outgoing';
    else if (mustAwaitSource(relays.incoming[name])) job.relay = 'incoming';
    else if (job.relay !== undefined) delete job.relay;
  }
  if (moves.length + Object.keys(relays.outgoing).length + Object.keys(relays.incoming).length === 0) {
    delete state.relays;
  }
}

/**
 * Returns whether the destination node must not hold the addresses yet. Without its rules for a drain, it would reset
 * the source node's connections, so it then waits until that node has ended the drain (rule M6).
 */
function mustAwaitSource(relay: IncomingRelay | undefined): boolean {
  if (relay?.peerStep !== 'switched') return relay?.peerStep === 'offered';
  return relay.isRefused === true && relay.drainMs !== undefined;
}

/** Rule M8: a node returns segments until it switches in the move back, or until the other node has ended its drain. */
function isReplacedByMoveBack(incoming: IncomingRelay, outgoing: OutgoingRelay | undefined): boolean {
  if (outgoing === undefined || compareVersions(outgoing.epoch, incoming.epoch) < 0) return false;
  return !isBeforeSwitch(outgoing) || outgoing.peerStep === 'drained';
}

/** Notices the end of each drain, and forgets the moves whose source node has left the placement. */
function endIncomingRelays(context: TakeoverContext, relays: RelayState): void {
  const placements = context.servingPermission.clusterState?.placements ?? {};
  for (const [name, relay] of Object.entries(relays.incoming)) {
    const placement = placements[name];
    if (reverses(placement, relay) && placement!.node === relay.peer && isReturningSegments(context, name)) continue;
    const isOver = !hasMoveInProgress(placement) || compareVersions(placement.epoch, relay.epoch) !== 0;
    if (isOver) delete relays.incoming[name];
    if (relay.drainMs === undefined || !(isOver || relay.peerStep === 'released')) continue;
    delete relay.drainMs;
    if (context.env.jobs[name]!.state === 'running') announceAfterDrain(context, name);
  }
}

/**
 * Announces the addresses again, because the source node will soon stop forwarding, and its IPv6 neighbor
 * solicitations may have pointed a client back to it.
 */
function announceAfterDrain(context: TakeoverContext, name: string): void {
  const { env, state, now } = context;
  for (const { net, prefix } of floatingAddressesOfPackage(env.cluster, name)) {
    const nic = activeNicForNet(context, net);
    if (nic !== null) {
      startAnnouncementBurst(state.announcer, now, { net, nic, address: prefix.address, cause: 'drained' });
    }
  }
}

/** Reports this node's progress to the other nodes. Call it after the virtual IPs have been evaluated. */
export function reportRelayProgress(context: TakeoverContext): void {
  if (context.state.relays !== undefined) sendRelayReports(context, context.state.relays);
}

/** Returns the next time at which `advanceRelays` must run, or Infinity if only an input can advance a relay. */
export function nextRelayStepAt(context: TakeoverContext): Ms {
  let next = Infinity;
  for (const [name, relay] of Object.entries(context.state.relays?.outgoing ?? {})) {
    for (const at of outgoingRelayDeadlines(context, name, relay)) if (at > context.now) next = Math.min(next, at);
  }
  return next;
}

/** Returns whether a stopping daemon must stay, because clients may not have learned the new MAC address yet. */
export function isRelayDelayingStop({ relays }: TakeoverState, now: Ms): boolean {
  return Object.values(relays?.outgoing ?? {}).some(
    (relay) => !isBeforeSwitch(relay) && (relay.step !== 'forwarding' || now < relay.since + FORWARDING_AT_STOP_MS),
  );
}

/** Ends all relays, because a new configuration may have changed the packages and their addresses. */
export function forgetRelays({ env, state }: Pick<TakeoverContext, 'env' | 'state'>): void {
  delete state.relays;
  for (const job of Object.values(env.jobs)) delete job.relay;
}
