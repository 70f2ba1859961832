/** Alarms of heartbeats that do not belong here: another key, another cluster, another cluster file. Each clears when they stop. */
import type { Ms } from '../input.js';
import type { Alarm } from '../status.js';
import { clear, hasAlarms, raise } from '../journal.js';
import { NEVER, type Context } from './state.js';
import type { PeerState } from './peer-state.js';

/** Bad seals in a row before they are told: single ones are noise. */
const BAD_SEALS_MIN = 5;
/** They have stopped when none came for that many intervals. */
const STOPPED_AFTER = 15;

export function reviewStrangers(context: Context, peer: PeerState): void {
  const { world, state, now } = context;
  const lastAt = Math.max(state.otherClusterAt, peer.badSealAt, peer.otherFileAt);
  if (lastAt === NEVER && !hasAlarms(state)) return;
  const recent = (at: Ms): boolean => now - at < STOPPED_AFTER * world.cluster.timing.heartbeatMs;
  const foreign = 'heartbeats of another cluster come to this node: do two clusters share a net and a port?';
  if (recent(state.otherClusterAt)) raise(context, 'other-cluster', 'other-cluster', foreign);
  else clear(context, 'other-cluster');
  reviewKey(context, peer, recent(peer.badSealAt));
  // While a file is applied, nodes run different ones for a moment.
  reviewFile(context, peer, recent(peer.otherFileAt) && peer.health !== 'alive');
}

function reviewKey(context: Context, peer: PeerState, recent: boolean): void {
  const { node } = peer;
  const text = `heartbeats in the name of ${node} are sealed with another key; compare the key files`;
  if (!recent) peer.badSeals = 0;
  if (peer.badSeals >= BAD_SEALS_MIN) raise(context, `other-key ${node}`, 'other-key', text, { peer: node });
  else if (peer.badSeals === 0) clear(context, `other-key ${node}`, { peer: node });
}

function reviewFile(context: Context, peer: PeerState, recent: boolean): void {
  const { node } = peer;
  const text = `${node} has another cluster file: it counts for nothing until both have the same`;
  if (recent) raise(context, `other-file ${node}`, 'other-file', text, { peer: node });
  else clear(context, `other-file ${node}`, { peer: node });
}

const APART: readonly string[] = ['other-key', 'other-file', 'heartbeats-blocked'];

/** Somebody of this cluster lives whom this node takes for silent: under another key or cluster file, or behind a firewall. */
export function livesApart(alarms: readonly Alarm[]): Alarm | undefined {
  return alarms.find(({ what }) => APART.includes(what));
}
