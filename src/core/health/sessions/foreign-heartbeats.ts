/**
 * Raises alarms about heartbeats that come with another key, from another cluster, or from a node with another
 * configuration. Each alarm clears when those heartbeats stop.
 */
import type { Ms } from '../../input.js';
import type { Alarm } from '../../status.js';
import { clearAlarm, hasAlarms, raiseAlarm } from '../../reporting/journal.js';
import { NEVER, type HealthContext } from '../state.js';
import type { PeerState } from '../heartbeats/peer-state.js';
import type { AlarmName } from '../../reporting/cause.js';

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

  if (recent(state.otherClusterAt)) raiseAlarm(context, 'other-cluster', 'other-cluster', {});
  else clearAlarm(context, 'other-cluster');
  reviewKey(context, peer, recent(peer.badSealAt));
  // Do not raise the configuration mismatch alarm for a peer that still counts as alive, because nodes briefly run
  // different configurations while one is being applied.
  reviewFile(context, peer, recent(peer.otherFileAt) && peer.health !== 'alive');
}

function reviewKey(context: HealthContext, peer: PeerState, recent: boolean): void {
  const { node } = peer;

  if (!recent) peer.badSeals = 0;
  if (peer.badSeals >= AUTH_FAILURES_MIN) raiseAlarm(context, `other-key ${node}`, 'other-key', { node });
  else if (peer.badSeals === 0) clearAlarm(context, `other-key ${node}`);
}

function reviewFile(context: HealthContext, peer: PeerState, recent: boolean): void {
  const { node } = peer;

  if (recent) raiseAlarm(context, `other-file ${node}`, 'other-file', { node });
  else clearAlarm(context, `other-file ${node}`);
}

/** This trait is not in the alarm catalog, because the state machine refuses requests by it. */
const IGNORED_PEER_ALARMS: readonly string[] = ['other-key', 'other-file', 'heartbeats-blocked'] satisfies AlarmName[];

/**
 * Returns an alarm that shows that a cluster node is running although this node treats it as silent, because it has
 * another key or configuration or is behind a firewall.
 */
export function findPeerKeyOrConfigMismatchAlarm(alarms: readonly Alarm[]): Alarm | undefined {
  return alarms.find(({ what }) => IGNORED_PEER_ALARMS.includes(what));
}
