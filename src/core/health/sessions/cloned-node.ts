/**
 * Detects a cloned machine: two daemons with the same name, key and state directory. Each could cast the same vote
 * again, so only one of them counts. Both keep running until an operator shuts the clone down.
 *
 * The peers keep accepting the daemon that was there first. They recognize the second as live because it echoes recent
 * traffic, and accept it only after the first has been silent for `nodeTimeout`, when all of its leases have expired
 * (`session.ts`).
 *
 * The two machines receive each other's poll frames. The later one neither campaigns nor coordinates (`isLaterClone`).
 * The first defends its addresses (RFC 5227 section 2.4), because the peers' heartbeats would otherwise go to the
 * clone's MAC.
 */

import { isRoutedNet } from '../../../base/configured/routed.js';
import { ipFamily } from '../../../base/ip.js';
import { NEVER } from '../../../base/time.js';
import { clearAlarm, raiseAlarm } from '../../reporting/journal.js';
import { gratuitousArpRequest } from '../../wire/arp.js';
import { NO_ADDRESS } from '../../wire/heartbeat-frame.js';
import { unsolicitedAdvertisement } from '../../wire/ndp.js';
import type { PollFrame } from '../../wire/poll-content.js';
import type { PeerSession } from '../heartbeats/peer-state.js';
import { nicKey, type HealthState, type HealthContext, type HealthContextWithoutActions } from '../state.js';

/** A clone counts as gone after this many heartbeat intervals of silence. */
const GONE_AFTER = 15;
/**
 * If two clones of a machine start within this many `nodeTimeout` periods of each other, each assumes that the other
 * was there first.
 */
const SECOND_WITHIN = 5;

/**
 * Records that a message was rejected because it came from a live clone of that node. `from` is the NIC that sent the
 * clone's test frame, and only the first such NIC is kept for the alarm.
 */
export function recordClonedPeerDetected(
  { state, now }: HealthContextWithoutActions,
  node: string,
  from = { nic: '', mac: '' },
): void {
  const session = state.sessions[node]!;
  const { nic, mac } = session.copy?.nic ? session.copy : from;
  session.copy = { at: now, nic, mac };
}

/**
 * Keeps track of the peer's sequence number as of at least `nodeTimeout` ago. A frame that echoes a later number cannot
 * be a replay.
 */
export function advanceReplaySequenceThreshold({ env, now }: HealthContextWithoutActions, session: PeerSession): void {
  if (now - session.markedAt < env.cluster.timing.nodeTimeoutMs) return;
  session.settled = session.mark;
  session.mark = session.heard;
  session.markedAt = now;
}

/**
 * Handles a NIC test frame that has this node's name but comes from another daemon instance. It is either a replay from
 * before a restart, or comes from a live clone of this machine.
 */
export function handlePollWithOwnName(
  { env, state, now }: HealthContextWithoutActions,
  poll: PollFrame,
  mac: string,
): void {
  const isLive = poll.sessions.some(({ node, incarnation, heard }) => {
    const session = state.sessions[node];
    return session?.accepted === incarnation && session.settled > 0 && heard > session.settled;
  });
  if (!isLive) return;
  const { nodeTimeoutMs } = env.cluster.timing;
  const isLaterClone = now - state.startedAt < SECOND_WITHIN * nodeTimeoutMs;
  state.clone ??= { at: now, nic: poll.nic, mac, isSecond: isLaterClone, defendedAt: NEVER };
  state.clone.at = now;
}

/** Returns whether another live machine with this node's name and votes was there first. */
export function isLaterClone({ clone }: HealthState): boolean {
  return clone?.isSecond === true;
}

export function updateClonedNodeAlarms(context: HealthContext): void {
  const { env, state, now } = context;
  const over = now - GONE_AFTER * env.cluster.timing.heartbeatMs;
  const { clone } = state;
  if (clone !== null) {
    if (!clone.isSecond && now - clone.defendedAt >= env.cluster.timing.nodeTimeoutMs) {
      clone.defendedAt = now;
      defend(context);
    }
    const key = 'node-copied';
    if (clone.at > over) {
      const { nic, mac, isSecond } = clone;
      raiseAlarm(context, key, 'node-copied', { on: nic, first: env.host[nic]?.mac, second: mac, isSecond });
    } else {
      state.clone = null;
      clearAlarm(context, key);
    }
  }
  for (const node in state.sessions) {
    const session = state.sessions[node]!;
    if (session.copy === null) continue;
    const key = `node-copied ${node}` as const;
    if (session.copy.at > over) {
      const { nic, mac } = session.copy;
      raiseAlarm(context, key, 'node-copied', { node, on: nic, first: state.macs[nicKey(node, nic)], second: mac });
    } else {
      session.copy = null;
      clearAlarm(context, key);
    }
  }
}

/**
 * Defends this node's heartbeat addresses against a clone by announcing them. This continues after the clone falls
 * silent, until it is certainly gone.
 */
function defend({ env, state, out }: HealthContext): void {
  const announced = new Set<string>();
  for (const { net, nic, from, usable } of Object.values(state.paths)) {
    if (isRoutedNet(env.cluster, net)) continue;
    const mac = env.host[nic]?.mac;
    if (from === NO_ADDRESS || !usable || mac === undefined || announced.has(from)) continue;
    announced.add(from);
    const bytes = ipFamily(from) === 4 ? gratuitousArpRequest(mac, from) : unsolicitedAdvertisement(mac, from, false);
    out.push({ kind: 'send-frame', nic, bytes });
  }
}
