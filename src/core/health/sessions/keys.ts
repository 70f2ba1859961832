/**
 * Manages the cluster key and rotates it without losing a message. No node coordinates the rotation: each reports which
 * keys it accepts, and acts on the reports of the others.
 *
 *   one key ──the file holds two──▶ both are accepted; each peer gets the newest key that it accepts
 *      ▲                              │ every configured node accepts the newest, and knows that all do
 *      │                              ▼
 *      └──the file holds one────── all nodes retire the older key
 */

import type { Ms } from '../../../base/time.js';
import type { NodeEnvironment } from '../../environment.js';
import type { Input } from '../../input.js';
import { clearAlarm, hasAlarms, logEvent, raiseAlarm, recordDecision } from '../../reporting/journal.js';
import type { ClusterKeysStatus } from '../../status.js';
import type { KeyId } from '../../wire/crypto.js';
import { encodeKeyReport, type KeyReport } from '../../wire/key-report.js';
import type { HeartbeatPart } from '../../wire/part.js';
import type { ClusterKeyRotationState, PeerState } from '../heartbeats/peer-state.js';
import type { HealthState, HealthContext } from '../state.js';

/**
 * The delay before the older key is retired. Messages that use it may still be waiting for ARP resolution or in the
 * queue of a stalled daemon.
 */
const RETIRE_AFTER_MS = 1000;
/** How long a key is still accepted after its removal from the key file, so that the peers can learn that it is gone. */
const REMOVED_KEY_GRACE_MS = 10_000;
/** The maximum number of removed keys that are accepted at once. A normal rotation removes one. */
const REMOVED_KEYS_MAX = 4;
/** The delay before an alarm about differing keys, because copying the key file to many nodes takes time. */
const ALARM_AFTER_MS = 10_000;
/** The subject under which decisions about keys are recorded for `baton why`. */
const SUBJECT = 'key';
/** The maximum number of keys that are stored from a peer's report. */
const KNOWN_MAX = 4;

export function initialKeyState(env: NodeEnvironment, now: Ms): ClusterKeyRotationState {
  const file = [...env.keys];
  return { file, taken: file, since: now, settled: false, readySince: null, leaving: {}, trouble: null, reviewAt: now };
}

/** Returns the keys with which incoming messages are accepted. */
export function acceptedKeys(state: HealthState): readonly KeyId[] {
  const { taken, leaving } = state.keys;
  const gone = Object.keys(leaving);
  return gone.length === 0 ? taken : [...taken, ...gone];
}

function newest({ file }: ClusterKeyRotationState): KeyId {
  return file.at(-1)!;
}

/**
 * Builds the part of a heartbeat that lists the cluster keys that this node accepts. A node that accepts only one key
 * omits it.
 */
export function buildAcceptedKeysHeartbeatPart({ keys }: HealthState): HeartbeatPart[] {
  return keys.taken.length > 1 ? [encodeKeyReport({ known: keys.taken, settled: keys.settled })] : [];
}

export function buildKeyReport({ keys }: HealthState, sealedWith: KeyId): KeyReport {
  return { sealedWith, known: keys.taken, settled: keys.settled };
}

/**
 * Returns the key for messages addressed only to that peer. If the peer's keys are not known for sure, the two keys
 * alternate.
 */
export function keyForPeer({ keys, sessions }: HealthState, peer: PeerState): KeyId {
  const [older, newer] = keys.taken;
  if (newer === undefined) return older!;
  const isThere = peer.health === 'alive' || peer.health === 'suspect';
  const session = sessions[peer.node];
  // Check whether the peer's daemon was really replaced. A new instance that appears while the accepted one is still
  // alive is a replay or a clone, and does not affect the choice of key.
  const isReplaced = session !== undefined && session.claimed !== '' && !session.livesBeside;
  const isSure = isThere && peer.keys.length > 0 && !isReplaced;
  if (isSure) return peer.keys.includes(newer) ? newer : older!;
  return peer.sequence % 2 === 0 ? older! : newer;
}

/** Returns the key for a reply, which is the key of the peer's last message if that is still accepted. */
export function keyForReply(state: HealthState, peer: PeerState): KeyId {
  return state.keys.taken.includes(peer.sealedWith) ? peer.sealedWith : keyForPeer(state, peer);
}

/**
 * Returns the key for messages that all nodes receive. If some peers have already retired the older key, the newer one
 * is used even though others lack it.
 */
export function keyForMulticast(state: HealthState): KeyId {
  const [older, newer] = state.keys.taken;
  if (newer === undefined) return older!;
  const peers = Object.values(state.peers);
  const heard = peers.filter(hasReportedKeys);
  if (heard.every(({ keys }) => keys.includes(newer))) return heard.length > 0 || peers.length === 0 ? newer : older!;
  return heard.every(({ keys }) => keys.includes(older!)) ? older! : newer;
}

function hasReportedKeys({ health, keys }: PeerState): boolean {
  return keys.length > 0 && health !== 'lost' && health !== 'left';
}

/** Stores the key report from a peer's accepted message. */
export function handleKeyReport(peer: PeerState, { known, settled }: KeyReport, now: Ms): void {
  const reported = known.slice(0, KNOWN_MAX);
  if (reported.length !== peer.keys.length || reported.some((key, i) => key !== peer.keys[i])) peer.keysSince = now;
  peer.keys = reported;
  peer.keysSettled = settled;
}

export function handleKeysRead(
  context: HealthContext,
  { keys: found, trouble }: Extract<Input, { kind: 'keys-read' }>,
): void {
  const { env, state, now } = context;
  const { keys } = state;
  const bad = found.length === 0 ? (trouble ?? 'the file contains no key') : foreignKeyFileProblem(keys, found);
  keys.trouble = bad === null ? null : `${env.cluster.key}: ${bad}`;
  keys.reviewAt = now;
  if (bad !== null || found.join() === keys.file.join()) return;
  const evidence = { from: keys.file, to: found };
  logEvent(context, { event: 'keys', cause: 'key-file', evidence });
  recordDecision(context, SUBJECT, `the key file now contains key ${found.join(' and ')}`, 'key-file', evidence);
  for (const key of keys.taken) if (!found.includes(key)) keys.leaving[key] = now + REMOVED_KEY_GRACE_MS;
  for (const key of found) delete keys.leaving[key];
  dropExcessRemovedKeys(context);
  Object.assign(keys, { file: found, taken: found, since: now, settled: false, readySince: null });
}

/**
 * Limits the number of removed keys that are still accepted, because a file that changes every second would keep many
 * keys valid. An alarm is raised, since a peer may still use a dropped key.
 */
function dropExcessRemovedKeys(context: HealthContext): void {
  const { leaving } = context.state.keys;
  const surplus = Object.keys(leaving)
    .sort((a, b) => leaving[b]! - leaving[a]!)
    .slice(REMOVED_KEYS_MAX);
  for (const key of surplus) delete leaving[key];
  if (surplus.length > 0) raiseAlarm(context, 'key-file-changes', 'key-file', { dropped: surplus });
}

/**
 * Returns an error message if the key file has none of the current keys. Such a file belongs to another cluster or to a
 * rotation that this node missed, and only a restart loads it.
 */
function foreignKeyFileProblem({ file }: ClusterKeyRotationState, found: readonly KeyId[]): string | null {
  if (found.some((key) => file.includes(key))) return null;
  return 'batond ignores the file, because it no longer contains any cluster key that batond is using. If you replaced the key on purpose, restart batond';
}

/** Advances the key rotation and updates the key alarms, at most once per heartbeat interval. */
export function advanceKeyRotationAndAlarms(context: HealthContext): void {
  const { env, state, now } = context;
  const { keys } = state;
  if (now < keys.reviewAt) return;
  keys.reviewAt = now + env.cluster.timing.heartbeatMs;
  for (const key of Object.keys(keys.leaving)) if (now >= keys.leaving[key]!) delete keys.leaving[key];
  if (Object.keys(keys.leaving).length === 0) clearAlarm(context, 'key-file-changes');
  if (keys.trouble !== null) raiseAlarm(context, 'key-file', 'key-file', { error: keys.trouble });
  else clearAlarm(context, 'key-file');
  if (keys.taken.length > 1) reviewRotation(context);
  for (const name in state.peers) reviewPeerKeys(context, state.peers[name]!);
}

function reviewRotation(context: HealthContext): void {
  const { state, now } = context;
  const { keys } = state;
  const fresh = newest(keys);
  const peers = Object.values(state.peers);
  const settled = peers.every((peer) => peer.keys.includes(fresh));
  if (settled && !keys.settled) logKeyEvent(context, { to: fresh, cause: 'all-know', evidence: { file: keys.file } });
  keys.settled = settled;
  if (!canRetireOldKey(state, fresh)) {
    keys.readySince = null;
    return;
  }
  keys.readySince ??= now;
  if (now - keys.readySince < RETIRE_AFTER_MS) return;
  const gone = keys.taken.filter((key) => key !== fresh);
  keys.taken = [fresh];
  logKeyEvent(context, {
    from: gone.join(),
    to: fresh,
    cause: 'given-up',
    evidence: { taken: acceptedKeysByPeer(peers) },
  });
}

const DECISION_TEXTS = {
  'all-know': (fresh: KeyId) => `every node accepts key ${fresh}`,
  'given-up': (fresh: KeyId, gone = '') => `key ${gone} is retired, and only key ${fresh} is accepted`,
};

interface KeyEvent {
  from?: KeyId;
  to: KeyId;
  cause: keyof typeof DECISION_TEXTS;
  evidence: Record<string, unknown>;
}

function logKeyEvent(context: HealthContext, { from, to, cause, evidence }: KeyEvent): void {
  logEvent(context, { event: 'keys', ...(from !== undefined && { from }), to, cause, evidence });
  recordDecision(context, SUBJECT, DECISION_TEXTS[cause](to, from), cause, evidence);
}

function acceptedKeysByPeer(peers: readonly PeerState[]): Record<string, KeyId[]> {
  return Object.fromEntries(peers.map(({ node, keys }) => [node, keys]));
}

/** Returns whether the older key may be retired. It never is while a reachable peer accepts no other key. */
function canRetireOldKey(state: HealthState, fresh: KeyId): boolean {
  const peers = Object.values(state.peers);
  const hasRetiredOldKey = ({ keys }: PeerState): boolean => keys.length === 1 && keys[0] === fresh;
  if (peers.some((peer) => hasReportedKeys(peer) && !peer.keys.includes(fresh))) return false;
  if (peers.some((peer) => hasReportedKeys(peer) && hasRetiredOldKey(peer))) return true;
  return state.keys.settled && peers.every((peer) => peer.keysSettled || hasRetiredOldKey(peer));
}

/** Raises an alarm if the peer's key file, or this node's, is out of date. */
function reviewPeerKeys(context: HealthContext, peer: PeerState): void {
  const { state, now } = context;
  const { keys } = state;
  const { node } = peer;
  const isTime = hasReportedKeys(peer) && now - Math.max(keys.since, peer.keysSince) >= ALARM_AFTER_MS;
  const isOlder = keys.taken.length > 1 && !peer.keys.includes(newest(keys));
  const isNewer = !keys.file.includes(peer.keys.at(-1) ?? newest(keys));
  if (!isOlder && !isNewer && !hasAlarms(state)) return;
  if (isTime && isOlder) raiseAlarm(context, `key-old ${node}`, 'key-old', { node, key: newest(keys) });
  else clearAlarm(context, `key-old ${node}`);
  if (isTime && isNewer) raiseAlarm(context, `key-newer ${node}`, 'key-newer', { node, key: peer.keys.at(-1) });
  else clearAlarm(context, `key-newer ${node}`);
}

export function keysStatus(state: HealthState): ClusterKeysStatus {
  const { file, taken } = state.keys;
  const fresh = newest(state.keys);
  const peers = file.length > 1 ? Object.values(state.peers) : [];
  return {
    file,
    taken: [...taken],
    speaks: keyForMulticast(state),
    lacking: peers.filter((peer) => peer.keys.length > 0 && !peer.keys.includes(fresh)).map(({ node }) => node),
    unheard: peers.filter(({ keys }) => keys.length === 0).map(({ node }) => node),
    leaving: Object.keys(state.keys.leaving),
    peers: Object.values(state.peers).map((peer) => ({
      node: peer.node,
      takes: peer.keys,
      sends: peer.keys.length === 0 ? null : peer.sealedWith,
      spokenTo: keyForPeer(state, peer),
    })),
  };
}
