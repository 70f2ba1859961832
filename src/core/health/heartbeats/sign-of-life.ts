/**
 * Detects a node whose poll frames arrive although its heartbeats do not, which shows that it is alive. Poll frames
 * travel below IP, so a UDP firewall does not block them. They prove that the node is running, but say little about what
 * it is doing.
 */
import type { Ms } from '../../input.js';
import type { NodePresence, PollFrame } from '../../wire/poll-content.js';
import type { NodeEnvironment } from '../../environment.js';
import { markPeerIgnored, unmarkPeerIgnored } from '../sessions/ignored-peers.js';
import { bridgedNetName } from '../poller/bridged.js';
import { NEVER, type HealthState, type HealthContext, type HealthContextWithoutActions } from '../state.js';
import type { PeerState } from './peer-state.js';

/**
 * Returns the time of the last poll frame from that node, or `NEVER`. If `nets` is given, only those bridged networks
 * count.
 */
export function lastFrameAt({ nics }: HealthState, node: string, nets?: readonly string[]): Ms {
  let last = NEVER;
  for (const name in nics) {
    const { hears, net } = nics[name]!;
    if (nets?.includes(net) === false) continue;
    for (const key in hears) if (key.startsWith(`${node}/`)) last = Math.max(last, hears[key]!.at);
  }
  return last;
}

/**
 * Returns whether the peer's poll frames still arrive more than `byMs` after its last heartbeat. When a node dies, both
 * stop together.
 */
function framesOutlastHeartbeats(
  context: HealthContextWithoutActions,
  frame: Ms,
  { heardAt, otherFileAt, silentFrom }: PeerState,
  byMs: Ms,
): boolean {
  return frame - Math.max(heardAt, otherFileAt, silentFrom) > byMs && isFresh(context, frame);
}

function isFresh({ env, now }: HealthContextWithoutActions, frame: Ms): boolean {
  const {
    cluster: { timing },
  } = env;
  return now - frame <= timing.nodeTimeoutMs + 2 * timing.pollMs;
}

/**
 * Returns whether the node's poll frames arrive on that network. If they do and its heartbeats do not, something
 * filters IP traffic.
 */
export function receivesPollFrames(context: HealthContextWithoutActions, node: string, net: string): boolean {
  const { env, state } = context;
  return isFresh(context, lastFrameAt(state, node, [bridgedNetName(env, net)]));
}

/** Returns whether the node's poll frames show that it is alive although none of its heartbeats arrive. */
export function isAliveWithoutHeartbeats(env: NodeEnvironment, state: HealthState, node: string, now: Ms): boolean {
  const peer = state.peers[node];
  if (peer === undefined || peer.health === 'alive' || peer.health === 'left') return false;
  // The node counts as alive if its test frames continue for two heartbeat intervals after its last heartbeat. That
  // margin must exceed one lost heartbeat, but must end before the node counts as lost, or two nodes would briefly
  // serve at once.
  const context = { env, state, now };
  return framesOutlastHeartbeats(context, lastFrameAt(state, node), peer, 2 * env.cluster.timing.heartbeatMs);
}

const NO_PRESENCE: NodePresence = { isNewcomer: false, isServing: false };

/** Sets what this node's poll frames say about it from now on. */
export function setOwnPresence(state: HealthState, presence: NodePresence): void {
  state.presence = presence;
}

export function recordPeerPresence({ state, now }: HealthContextWithoutActions, { node, presence }: PollFrame): void {
  const peer = state.peers[node];
  if (peer === undefined || !(presence ?? peer.presence)) return;
  peer.presence = presence ?? NO_PRESENCE;
  peer.presenceAt = now;
}

/** Returns what the node's latest poll frame said about it. */
export function peerPresence({ peers }: HealthState, node: string): NodePresence {
  return peers[node]?.presence ?? NO_PRESENCE;
}

/** Returns whether the node's poll frames report that no ping target answers it. */
export function peerReachesNoTarget({ nets }: HealthState, node: string): boolean {
  const reported = Object.values(nets).flatMap(({ reports }) =>
    Object.keys(reports).flatMap((key) => (key.startsWith(`${node}/`) ? [reports[key]!.target] : [])),
  );
  return reported.includes('silent') && !reported.includes('answers');
}

/**
 * Raises an alarm if a peer's poll frames arrive on a heartbeat network but its heartbeats do not, which means that
 * something blocks them.
 */
export function updateBlockedHeartbeatAlarm(context: HealthContext, peer: PeerState): void {
  const { env, state, now } = context;
  const { node, health } = peer;
  const isThere = health === 'alive' || health === 'left' || peer.paths.length === 0;
  // The other nodes send no heartbeats to a node that was removed from the cluster.
  const nets =
    isThere || env.file.leftWith !== undefined
      ? []
      : peer.paths.flatMap((path) =>
          state.paths[path]!.kind === 'serial' ? [] : [bridgedNetName(env, state.paths[path]!.net)],
        );
  const { nodeTimeoutMs } = env.cluster.timing;
  if (nets.length === 0 || !framesOutlastHeartbeats(context, lastFrameAt(state, node, nets), peer, nodeTimeoutMs)) {
    peer.onlyFramesFrom = null;
    return unmarkPeerIgnored(context, node, 'heartbeats-blocked');
  }
  // Wait before raising the alarm, because poll frames arrive slightly before heartbeats when a network recovers.
  peer.onlyFramesFrom ??= now;
  if (now - peer.onlyFramesFrom >= nodeTimeoutMs) markPeerIgnored(context, node, 'heartbeats-blocked');
}
