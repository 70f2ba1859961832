/**
 * Over which paths the heartbeats to a peer go. While no private path to it was heard for 1.5 intervals they go over the
 * public ones too, at once and without a word; told only when it lasts. One end that does not hear is enough: it says so,
 * and both reroute, or the deaf one would hear the standing check alone and take the other for lost.
 */
import type { Cause } from '../cause.js';
import type { Ms } from '../input.js';
import type { World } from '../world.js';
import { clear, raise } from '../journal.js';
import type { PeerState } from './peer-state.js';
import type { Context, Moment } from './state.js';

const SILENT_INTERVALS = 1.5;
const BACK_INTERVALS = 10;
const TOLD_INTERVALS = 5;

export function isRerouted(peer: PeerState): boolean {
  return peer.hasPrivate && (peer.reroutedAt !== null || peer.asksReroute);
}

/** When its private paths have been silent for too long; only while they are not rerouted. */
export function rerouteDueAt(world: World, peer: PeerState): Ms {
  return peer.privateSilentFrom + SILENT_INTERVALS * world.cluster.timing.heartbeatMs;
}

/** A beat came over a private path. */
export function heardPrivately(context: Context, peer: PeerState): void {
  const { world, now } = context;
  const { heartbeatMs } = world.cluster.timing;
  if (now - peer.privateSilentFrom > SILENT_INTERVALS * heartbeatMs) peer.privateRunFrom = now;
  peer.privateSilentFrom = Math.max(peer.privateSilentFrom, now);
  if (peer.reroutedAt === null || now - peer.privateRunFrom < BACK_INTERVALS * heartbeatMs) return;
  const forMs = now - peer.reroutedAt;
  peer.reroutedAt = null;
  if (peer.rerouteTold) tell(context, peer, 'public', 'private', 'heard-again', { forMs });
  peer.rerouteTold = false;
  clear(context, alarmKey(peer), { peer: peer.node });
}

/** Returns whether it was rerouted just now: then a beat is due. */
export function reviewReroute(context: Context, peer: PeerState): boolean {
  const { world, now } = context;
  if (!peer.hasPrivate) return false;
  const begins = peer.reroutedAt === null && now >= rerouteDueAt(world, peer);
  if (begins) {
    peer.reroutedAt = now;
    peer.privateRunFrom = now;
    forgetPublicSilence(context, peer);
  }
  reviewTelling(context, peer);
  return begins;
}

/** Until now its public paths owed a standing check only. */
export function forgetPublicSilence({ state, now }: Moment, peer: PeerState): void {
  for (const key of peer.paths) {
    const path = state.paths[key]!;
    if (path.kind !== 'public' || path.state !== 'up') continue;
    path.silentFrom = now;
    path.echoedAt = now;
  }
}

function reviewTelling(context: Context, peer: PeerState): void {
  const { world, now } = context;
  if (peer.health !== 'alive') return clear(context, alarmKey(peer), { peer: peer.node });
  if (peer.reroutedAt === null) return;
  const forMs = now - Math.max(peer.privateSilentFrom, peer.since);
  if (forMs < TOLD_INTERVALS * world.cluster.timing.heartbeatMs) return;
  if (!peer.rerouteTold) tell(context, peer, 'private', 'public', 'silent', { forMs });
  peer.rerouteTold = true;
  const text = `the private paths to ${peer.node} are silent, heartbeats go over the public net`;
  raise(context, alarmKey(peer), 'rerouted', text, { peer: peer.node });
}

function alarmKey(peer: PeerState): string {
  return `rerouted ${peer.node}`;
}

function tell(
  { now, out }: Context,
  { node }: PeerState,
  from: string,
  to: string,
  cause: Cause,
  evidence: Record<string, unknown>,
): void {
  out.push({ kind: 'journal', entry: { at: now, event: 'rerouted', peer: node, from, to, cause, evidence } });
}
