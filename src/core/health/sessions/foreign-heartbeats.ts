/**
 * Raises alarms about heartbeats that come with another key, from another cluster, or from a node with another
 * configuration. Each alarm clears when those heartbeats stop.
 */

import { NEVER, type Ms } from '../../../base/time.js';
import { clearAlarm, raiseAlarm } from '../../reporting/journal.js';
import type { PeerState } from '../heartbeats/peer-state.js';
import type { HealthContext } from '../state.js';
import { markPeerIgnored, unmarkPeerIgnored } from './ignored-peers.js';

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
  if (lastAt === NEVER && state.ignoredPeers.length === 0) return;
  const recent = (at: Ms): boolean => now - at < STOPPED_AFTER * env.cluster.timing.heartbeatMs;

  if (recent(state.otherClusterAt)) raiseAlarm(context, 'other-cluster', 'other-cluster', {});
  else clearAlarm(context, 'other-cluster');
  reviewKey(context, peer, recent(peer.badSealAt));
  // Do not raise the configuration mismatch alarm for a peer that still counts as alive, because nodes briefly run
  // different configurations while one is being applied.
  if (recent(peer.otherFileAt) && peer.health !== 'alive') markPeerIgnored(context, peer.node, 'other-file');
  else unmarkPeerIgnored(context, peer.node, 'other-file');
}

function reviewKey(context: HealthContext, peer: PeerState, recent: boolean): void {
  const { node } = peer;

  if (!recent) peer.badSeals = 0;
  if (peer.badSeals >= AUTH_FAILURES_MIN) markPeerIgnored(context, node, 'other-key');
  else if (peer.badSeals === 0) unmarkPeerIgnored(context, node, 'other-key');
}
