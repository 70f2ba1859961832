/**
 * Raises alarms about heartbeats that come with another key, from another cluster, or from a node with another
 * configuration. Each alarm clears when those heartbeats stop.
 */
import type { Ms } from '../input.js';
import type { Alarm } from '../status.js';
import { clearAlarm, hasAlarms, raiseAlarm } from '../journal.js';
import { NEVER, type HealthContext } from './state.js';
import type { PeerState } from './peer-state.js';

/** The number of consecutive authentication failures that raises an alarm. Isolated failures are noise. */
const AUTH_FAILURES_MIN = 5;
/**
 * Heartbeats with the wrong key, cluster or configuration count as stopped when none has arrived for this many
 * heartbeat intervals.
 */
const STOPPED_AFTER = 15;

export function updateHeartbeatMismatchAlarms(context: HealthContext, peer: PeerState): void {
  const { env, state, now } = context;
  const lastAt = Math.max(state.otherClusterAt, peer.badSealAt, peer.otherFileAt);
  if (lastAt === NEVER && !hasAlarms(state)) return;
  const recent = (at: Ms): boolean => now - at < STOPPED_AFTER * env.cluster.timing.heartbeatMs;
  const foreign =
    'this node receives heartbeats from another cluster. Check whether two clusters use the same addresses and port';
  if (recent(state.otherClusterAt)) raiseAlarm(context, 'other-cluster', 'other-cluster', foreign);
  else clearAlarm(context, 'other-cluster');
  reviewKey(context, peer, recent(peer.badSealAt));
  // Do not raise the configuration mismatch alarm for a peer that still counts as alive, because nodes briefly run
  // different configurations while one is being applied.
  reviewFile(context, peer, recent(peer.otherFileAt) && peer.health !== 'alive');
}

function reviewKey(context: HealthContext, peer: PeerState, recent: boolean): void {
  const { node } = peer;
  const text = `heartbeats from ${node} are signed with a different cluster key and are ignored. Compare the key files of both nodes`;
  if (!recent) peer.badSeals = 0;
  if (peer.badSeals >= AUTH_FAILURES_MIN) raiseAlarm(context, `other-key ${node}`, 'other-key', text, { peer: node });
  else if (peer.badSeals === 0) clearAlarm(context, `other-key ${node}`, { peer: node });
}

function reviewFile(context: HealthContext, peer: PeerState, recent: boolean): void {
  const { node } = peer;
  const text = `${node} has a different configuration file, so this node ignores it until both have the same configuration`;
  if (recent) raiseAlarm(context, `other-file ${node}`, 'other-file', text, { peer: node });
  else clearAlarm(context, `other-file ${node}`, { peer: node });
}

const IGNORED_PEER_ALARMS: readonly string[] = ['other-key', 'other-file', 'heartbeats-blocked'];

/**
 * Returns an alarm that shows that a cluster node is running although this node treats it as silent, because it has
 * another key or configuration or is behind a firewall.
 */
export function findPeerKeyOrConfigMismatchAlarm(alarms: readonly Alarm[]): Alarm | undefined {
  return alarms.find(({ what }) => IGNORED_PEER_ALARMS.includes(what));
}
