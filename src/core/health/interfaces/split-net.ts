/**
 * Reports a client network on which the nodes have lost each other, although each still hears other hosts. Without a ping
 * target, nothing shows which side has the clients, so the alarm leaves the decision to the operator.
 */

import { clientNetsByPackage } from '../../../base/configured/client-nets.js';
import { NEVER, type Ms } from '../../../base/time.js';
import { clearAlarm, raiseAlarm } from '../../reporting/journal.js';
import { unpackNicHealth, unpackNicHealthReason } from '../../wire/nic-report.js';
import type { PeerState } from '../heartbeats/peer-state.js';
import { bridgedNetName } from '../poller/bridged.js';
import type { HealthContext, HealthContextWithoutActions } from '../state.js';
import type { NetState } from './nic-state.js';
import { isUnexplainedSilence } from './other-hosts.js';

/** When a switch returns, the frames of hosts can arrive before the next polls and heartbeats do. */
const CONFIRM_POLLS = 4;
const CONFIRM_MIN_MS: Ms = 2000;

export function recordHostHeardByPeer(net: NetState, node: string, heardAt: Ms): void {
  (net.split ??= { hostHeardAt: {}, since: null }).hostHeardAt[node] = heardAt;
}

export function updateSplitAlarms(context: HealthContext): void {
  const { env, state, now } = context;
  for (const name in state.nets) {
    const net = state.nets[name]!;
    const { split } = net;
    const peers = split === undefined ? [] : peersBeyondSplit(context, net, split.hostHeardAt);
    const key = `net-split ${name}` as const;
    if (split === undefined || peers.length === 0) {
      if (split !== undefined) split.since = null;
      clearAlarm(context, key);
      continue;
    }
    split.since ??= now;
    if (now - split.since >= Math.max(CONFIRM_MIN_MS, CONFIRM_POLLS * env.cluster.timing.pollMs)) {
      raiseAlarm(context, key, 'net-split', { net: name, nodes: [env.self.name, ...peers].sort() });
    }
  }
}

/**
 * Returns the peers that, like this node, have heard only other hosts since the last poll frame. Hosts are sampled only
 * where polls have passed before. One frame from a host is enough, because a network that falls quiet is not repaired.
 */
function peersBeyondSplit(
  context: HealthContextWithoutActions,
  net: NetState,
  hostHeardAt: Readonly<Record<string, Ms>>,
): string[] {
  const { state } = context;
  const nics = net.nics.map((name) => state.nics[name]!).filter(({ verdict }) => verdict.health !== 'down');
  if (!nics.every(({ verdict }) => isUnexplainedSilence(verdict.reason))) return [];
  const lastPollAt = Math.max(...nics.map(({ heardAnyAt }) => heardAnyAt));
  if (!nics.some((nic) => (nic.hostHeardAt ?? NEVER) > lastPollAt) || !isClientNet(context, net)) return [];
  return Object.values(state.peers)
    .filter((peer) => (hostHeardAt[peer.node] ?? NEVER) > lastPollAt && confirmsSilence(context, net, peer))
    .map(({ node }) => node);
}

/** Returns whether the peer reports the same silence. If heartbeats still cross the network, it only filters the polls. */
function confirmsSilence({ env, state }: HealthContextWithoutActions, net: NetState, peer: PeerState): boolean {
  const carriesHeartbeats = Object.values(state.paths).some(
    (path) => path.peer === peer.node && path.state === 'up' && bridgedNetName(env, path.net) === net.name,
  );
  if (peer.health !== 'alive' || carriesHeartbeats) return false;
  const reports = (peer.nets[net.name] ?? []).map((index) => peer.nics[index] ?? -1);
  const working = reports.filter((packed) => unpackNicHealth(packed) !== 'down');
  return working.length > 0 && working.every((packed) => isUnexplainedSilence(unpackNicHealthReason(packed)));
}

function isClientNet({ env }: HealthContextWithoutActions, net: NetState): boolean {
  return Object.values(clientNetsByPackage(env.cluster)).some((nets) =>
    nets.some((name) => bridgedNetName(env, name) === net.name),
  );
}
