/** The heartbeats of this node: when they are due, and what is judged then. */
import { healthIn } from '../frame/nic-report.js';
import type { Ms } from '../input.js';
import type { World } from '../world.js';
import { sendDue } from './beat.js';
import { reviewCopies } from './copy.js';
import { judgePath } from './path.js';
import { reviewSilence, silenceDueAt } from './peer.js';
import { rerouteDueAt, reviewReroute } from './reroute.js';
import { reviewPort } from './sign-of-life.js';
import { reviewStrangers } from './stranger.js';
import { FAR, type HealthState, type Context, type Moment } from './state.js';
import type { PeerState } from './peer-state.js';

/** With more peers, to be woken once too often costs less than to look at all of them with each beat. */
const EXACT_PEERS_MAX = 16;

/** All that is due. */
export function beatOn(context: Context): void {
  const { world, state, now } = context;
  if (now < state.beatDueAt) return;
  reviewCopies(context);
  for (const name in state.peers) {
    const peer = state.peers[name]!;
    if (now < peerDueAt(world, peer)) continue;
    reviewPeer(context, peer);
    if (now >= peer.dueAt) sendDue(context, peer);
  }
  planBeats(context);
}

/** All that is judged of one peer; at least once an interval. */
export function reviewPeer(context: Context, peer: PeerState): void {
  const { state, now } = context;
  reviewSilence(context, peer);
  if (reviewReroute(context, peer)) peer.dueAt = now;
  for (const key of peer.paths) judgePath(context, state.paths[key]!);
  reviewStrangers(context, peer);
  reviewPort(context, peer);
}

/** From all peers. */
export function planBeats({ world, state }: Moment): void {
  let dueAt = FAR;
  for (const name in state.peers) dueAt = Math.min(dueAt, peerDueAt(world, state.peers[name]!));
  state.beatDueAt = dueAt;
}

/** After something that concerns one peer: never too late, and not too early where that is cheap. */
export function planPeer(context: Moment, peer: PeerState): void {
  const { world, state } = context;
  if (world.cluster.nodes.length <= EXACT_PEERS_MAX) planBeats(context);
  else state.beatDueAt = Math.min(state.beatDueAt, peerDueAt(world, peer));
}

function peerDueAt(world: World, peer: PeerState): Ms {
  if (peer.paths.length === 0) return FAR;
  const reroutes = peer.hasPrivate && peer.reroutedAt === null ? rerouteDueAt(world, peer) : FAR;
  return Math.min(peer.dueAt, silenceDueAt(world, peer), reroutes);
}

/** Silence during the own stall is evidence against nobody. */
export function forgiveSilence({ state, now }: Moment, forMs: Ms): void {
  const later = (at: Ms): Ms => Math.min(now, at + forMs);
  for (const name in state.peers) {
    const peer = state.peers[name]!;
    peer.silentFrom = later(peer.silentFrom);
    peer.privateSilentFrom = later(peer.privateSilentFrom);
    const session = state.sessions[name];
    if (session !== undefined) session.wordAt = later(session.wordAt);
    for (const key of peer.paths) {
      const path = state.paths[key]!;
      path.silentFrom = later(path.silentFrom);
      if (path.state === 'up') path.echoedAt = later(path.echoedAt);
    }
  }
}

/** Has that peer a NIC of the net that is not down, as it last said? Null: unknown. */
export function peerNetUp(state: HealthState, node: string, net: string): boolean | null {
  const peer = state.peers[node];
  let unknown = true;
  for (const place of peer?.nets[net] ?? []) {
    const packed = peer!.nics[place] ?? -1;
    unknown = packed < 0;
    if (unknown) break;
    if (healthIn(packed) !== 'down') return true;
  }
  return unknown ? null : false;
}
