/** The heartbeats that this node sends: one sequence a beat, the same over all paths that it takes. */
import {
  AGO_MAX_MS,
  channelText,
  encodeBeat,
  putEcho,
  roomForParts,
  sealBeat,
  type Beat,
  type Channel,
} from '../frame/heartbeat.js';
import { lengthOf, type Part } from '../frame/part.js';
import type { Cluster } from '../config/cluster.js';
import type { Ms } from '../input.js';
import type { KeyId } from '../frame/seal.js';
import type { World } from '../world.js';
import { clockPart } from './clock-rate.js';
import { keyBack, keyPart, keyTo } from './keys.js';
import { CHECK_EVERY, isCarrying } from './path.js';
import { joinBeat } from './phase.js';
import { computedOnce } from '../computed-once.js';
import { sendOverLine } from './serial.js';
import { NEVER, type HealthState, type Context, type Moment } from './state.js';
import type { PeerState, PathState } from './peer-state.js';
import { testimony } from './testimony.js';

/**
 * Over which paths. `nets`: those that carry, but for a serial line, which has no room for what is said twice. One: as an
 * answer over the way that a beat came, if it can be used, and nothing is asked by it.
 */
export type Ways = 'carrying' | 'nets' | 'all' | PathState;

/** Part kinds below are the health stage's own. */
export const OWN_KINDS = 16;

/** These take the place of the standing words for which `isReplaced` holds. */
export function keepWords(state: HealthState, parts: readonly Part[], isReplaced: (kind: number) => boolean): void {
  const said = parts.map(({ kind, bytes }) => ({ kind, text: String.fromCharCode(...bytes) }));
  state.words = [...said, ...state.words.filter(({ kind }) => !isReplaced(kind))];
}

/** The same words go out many times. */
const partsOf = computedOnce((words: HealthState['words']): readonly Part[] =>
  words.map(({ kind, text }) => ({ kind, bytes: Uint8Array.from(text, (it) => it.charCodeAt(0)) })),
);

/** One beat to that peer; several if the parts do not fit into one. A suspect is asked over all paths. */
export function sendBeat(context: Context, peer: PeerState, parts: readonly Part[], ways: Ways): void {
  const { world, state, now } = context;
  const asks = peer.health === 'suspect' && typeof ways === 'string';
  const chosen =
    typeof ways === 'object'
      ? [ways].filter(({ usable }) => usable)
      : pathsFor(context, peer, asks || ways === 'all').filter(({ kind }) => ways !== 'nets' || kind !== 'serial');
  if (chosen.length === 0) return;
  for (const batch of batches(context, peer, chosen, parts)) {
    peer.sequence++;
    const beat = beatTo(context, peer, asks, batch);
    const plain = encodeBeat(beat);
    const key = typeof ways === 'object' ? keyBack(state, peer) : keyTo(state, peer);
    for (const path of chosen)
      if (path.kind === 'serial') sendOverLine(context, peer, { ...beat, echo: echoOf(path, now) }, key);
      else sendOver(context, peer, path, { ...beat, echo: echoOf(path, now) }, plain, key);
  }
  const { heartbeatMs } = world.cluster.timing;
  // Half an interval early, for beats are not sent to the microsecond.
  for (const path of chosen) if (path.kind === 'public') path.checkDueAt = now + (CHECK_EVERY - 0.5) * heartbeatMs;
}

function pathsFor({ state, now }: Moment, peer: PeerState, all: boolean): PathState[] {
  const chosen: PathState[] = [];
  for (const key of peer.paths) {
    const path = state.paths[key]!;
    if (path.usable && (all || path.state === 'down' || isCarrying(peer, path) || now >= path.checkDueAt))
      chosen.push(path);
  }
  return chosen;
}

/** The standing words lead; what this stage has to say of NICs goes where room is left. */
function batches(context: Moment, peer: PeerState, chosen: PathState[], parts: readonly Part[]): Part[][] {
  const { world, state, now } = context;
  let room = Infinity;
  for (const { net } of chosen) room = Math.min(room, roomForParts(world.self.name, peer.node, net));
  // In every beat: one without it would say that only one key is left.
  const keys = keyPart(state);
  for (const part of keys) room -= lengthOf(part);
  const all: Part[][] = [[...keys]];
  let left = room;
  const add = (part: Part): void => {
    if (lengthOf(part) > left) {
      all.push([...keys]);
      left = room;
    }
    all.at(-1)!.push(part);
    left -= lengthOf(part);
  };
  for (const part of partsOf(state.words)) add(part);
  for (const part of parts) add(part);
  const clock = clockPart(peer, now);
  if (clock !== null && lengthOf(clock) <= left) add(clock);
  for (const part of testimony(context, peer.sequence + all.length)) if (lengthOf(part) <= left) add(part);
  return all;
}

function beatTo({ world, state }: Moment, peer: PeerState, asks: boolean, parts: Part[]): Beat {
  const session = state.sessions[peer.node];
  return {
    digest: digestOf(world),
    asks,
    left: state.leaving,
    rerouted: peer.reroutedAt !== null,
    accepted: session?.accepted ?? '',
    claimed: session?.claimed ?? '',
    echo: { sequence: 0, agoMs: 0 },
    parts,
  };
}

const digests = computedOnce(({ digest }: Cluster) => digest.slice(0, 32).padEnd(32, '0'));

/** First half of the cluster file's digest. */
export function digestOf({ cluster }: World): string {
  return digests(cluster);
}

function echoOf({ heardAt, seen }: PathState, now: Ms): Beat['echo'] {
  return heardAt === NEVER
    ? { sequence: 0, agoMs: 0 }
    : { sequence: seen.highest, agoMs: Math.min(AGO_MAX_MS, Math.round(now - heardAt)) };
}

/** Of each path, for it stays the same for one run of the daemon. */
const outward = new WeakMap<PathState, { channel: Channel; text: string }>();

function channelOver(world: World, path: PathState): { channel: Channel; text: string } {
  let found = outward.get(path);
  if (found === undefined) {
    const { cluster, self, incarnation } = world;
    const channel = { cluster: cluster.name, source: self.name, destination: path.peer, net: path.net, incarnation };
    found = { channel, text: channelText(channel) };
    outward.set(path, found);
  }
  return found;
}

/** `plain`: of the beat, but for its echo. */
function sendOver(
  { world, now, out }: Context,
  peer: PeerState,
  path: PathState,
  beat: Beat,
  plain: Uint8Array,
  key: KeyId,
): void {
  putEcho(plain, beat.echo);
  const { channel, text } = channelOver(world, path);
  const bytes = sealBeat(channel, text, peer.sequence, plain, world.cipher, key);
  const { nic, from, to } = path;
  out.push({ kind: 'send-datagram', nic, from, to, bytes, confirms: isConfirming(path, now) });
}

/** An entry that came along with the address is doubted for five seconds, then the peer is asked. */
const ASKS_FIRST_MS: Ms = 10_000;
/** In the last minute of ten the kernel asks by itself, lest a MAC stay for ever of whose change every word was lost. */
const ASKS_AGAIN = { everyMs: 600_000, fromMs: 540_000 };

/**
 * Does the peer get what is sent to its MAC, so that the kernel need not ask for it? One that asks, and loses the answers, holds
 * back all beats for a second and longer.
 */
function isConfirming({ state, locatedAt }: PathState, now: Ms): boolean {
  const forMs = now - locatedAt;
  return state === 'up' && forMs >= ASKS_FIRST_MS && forMs % ASKS_AGAIN.everyMs < ASKS_AGAIN.fromMs;
}

/** The periodic one. */
export function sendDue(context: Context, peer: PeerState): void {
  const { world, now } = context;
  const { heartbeatMs } = world.cluster.timing;
  const everyMs = peer.health === 'suspect' ? heartbeatMs / 4 : heartbeatMs;
  sendBeat(context, peer, [], 'carrying');
  peer.dueAt = peer.dueAt + everyMs > now ? peer.dueAt + everyMs : now + everyMs;
  joinBeat(context);
}

/** A spoken beat stands for the periodic one, and a little later than that, or both go out where one is spoken each interval. */
export function sendSpoken(context: Context, peer: PeerState, parts: readonly Part[]): void {
  const { world, now } = context;
  sendBeat(context, peer, parts, 'carrying');
  if (peer.health !== 'suspect') peer.dueAt = now + 1.1 * world.cluster.timing.heartbeatMs;
  joinBeat(context);
}

/** Names the incarnation that it claims, so that it can prove itself. Whoever plays old beats again is not answered each time. */
export function challenge(context: Context, peer: PeerState, path: PathState): void {
  const { world, now } = context;
  if (now - peer.challengedAt < world.cluster.timing.heartbeatMs / 8) return;
  peer.challengedAt = now;
  sendBeat(context, peer, [], path);
}

/** Twice at once, for nothing follows. */
export function sayFarewell(context: Context): void {
  const { state } = context;
  state.leaving = true;
  for (const name in state.peers)
    for (let times = 0; times < 2; times++) sendBeat(context, state.peers[name]!, [], 'all');
}
