/**
 * Derives what the coordinator's fencing state means for lease grants and packages (rule C6c).
 *
 *   lost ──▶ waiting ──▶ running ──success──▶ done ──back, has released all──▶ unfence: running ──▶ done
 *               ▲           │ every agent failed
 *               └─back-off──┘
 */

import type { Package } from '../../../base/cluster.js';
import { fenceAgentName } from '../../../base/configured/fence-agents.js';
import { findPackage } from '../../../base/lookup.js';
import type { Ms } from '../../../base/time.js';
import type { NodeEnvironment } from '../../environment.js';
import type { MembershipStatus } from '../../status.js';
import type { ClusterState, FenceRecord } from '../replication/cluster-state.js';
import type { MembershipState, MembershipContextWithoutActions } from '../state.js';
import { fenceAgentsForNode } from './fence-agent.js';
import type { FenceOperation } from './fence-state.js';

/**
 * Returns the time until which heartbeats from a fenced node may predate the fencing. Trusting them would make the node
 * seem to return and fail again, so that it would be fenced again while booting.
 */
export function distrustFencedHeartbeatsUntil({ cluster }: NodeEnvironment, { changedAt }: FenceOperation): Ms {
  return changedAt + cluster.timing.nodeTimeoutMs;
}

/** The time within which a server is assumed to boot, including firmware, memory test and operating system. */
const BOOTS_WITHIN_MS: Ms = 300_000;

/**
 * Returns the time until which a node that an operator has unfenced may still be booting, so that its silence is not a
 * new failure. Returns 0 if it has sent a heartbeat since, or was not unfenced by an operator.
 */
export function unfencedNodeBootGraceEnd(
  { peers }: MembershipState,
  node: string,
  fence: FenceOperation | undefined,
): Ms {
  if (fence?.does !== 'unfence' || fence.cause !== 'operator') return 0;
  return (peers[node]?.heardAt ?? 0) > fence.since ? 0 : fence.changedAt + BOOTS_WITHIN_MS;
}

/** Rules C4 and C6c: returns false while the node is being fenced, because it must get no lease then. */
export function fencingAllowsLeaseGrant({ env, state, now }: MembershipContextWithoutActions, node: string): boolean {
  const { fencing } = state;
  const fence = fencing.nodes[node];
  if (fence?.does !== 'fence') return true;
  if (fence.phase === 'running') return false;
  return fence.phase !== 'done' || now >= distrustFencedHeartbeatsUntil(env, fence);
}

/** Rule C6c: records that the node was granted a lease, which invalidates any earlier fencing. */
export function invalidateFencingOnLeaseGrant({ fencing }: MembershipState, node: string): void {
  const fence = fencing.nodes[node];
  if (fence?.does === 'fence') fence.isGranted = true;
}

/**
 * Rule C6c: returns whether the node was successfully fenced by an operation that began after its last grant, with no
 * grant since. Cutting only its storage does not count, because it still answers clients.
 */
export function isFenced({ env, state }: MembershipContextWithoutActions, node: string): boolean {
  const fence = state.fencing.nodes[node];
  if (fence?.does !== 'fence' || fence.phase !== 'done' || fence.isGranted) return false;
  return fence.by === null || env.cluster.fenceAgents[fence.by]?.cuts !== 'storage';
}

/**
 * Returns whether the gate (baton's nftables rules) blocks the virtual IPs of a node without a lease. That is no
 * protection with `quorum: none`, where each node grants its own lease.
 */
function isGated({ cluster }: NodeEnvironment, { kind }: MembershipState): boolean {
  return kind === 'voting' && cluster.fence === 'gate';
}

/**
 * Returns whether the package has a virtual IP with its own MAC address. baton's nftables rules do not block a MAC, and
 * the same MAC on two nodes confuses switches even if the IP address is blocked.
 */
function hasMac({ resources }: Package): boolean {
  return resources.some((one) => one.kind === 'address' && one.mac !== undefined);
}

/** Returns whether the package must stay on a lost node until that node is fenced, provided that it has fence agents. */
export function needsFence(env: NodeEnvironment, state: MembershipState, candidate: Package): boolean {
  return hasMac(candidate) || !isGated(env, state);
}

/**
 * Returns whether the package's addresses may move only after the node is fenced. If the node's nftables gate blocks
 * them without a lease, they wait only until each fence agent has been tried once.
 */
export function waitsForFence(env: NodeEnvironment, state: MembershipState, name: string, node: string): boolean {
  const candidate = findPackage(env.cluster, name);
  if (candidate === undefined || state.peers[node]?.health === 'left') return false;
  if (fenceAgentsForNode(env.cluster, node).length === 0 || !needsFence(env, state, candidate)) return false;
  const fence = state.fencing.nodes[node];
  const hadRound =
    fence?.does === 'fence' && (fence.failures > 0 || (fence.phase === 'done' && fence.cut === 'storage'));
  return !(isGated(env, state) && hadRound);
}

/** Returns the fencing status of each node, from the coordinator's own operations or else from the cluster state. */
export function fenceStatuses({ env, state }: MembershipContextWithoutActions): MembershipStatus['fences'] {
  const { cluster } = env;
  const { fencing, record } = state;
  const marked = record.document?.fences ?? {};
  const known = Object.keys(fencing.nodes).filter((node) => !isUnfenced(fencing.nodes[node]!));
  const nodes = [...new Set([...Object.keys(marked), ...known])].sort();
  return nodes.map((node) => {
    const fence = fencing.nodes[node];
    const mark = marked[node];
    const index = fence?.phase === 'running' ? fence.agents[fence.at] : (fence?.by ?? mark?.by);
    const agent = index === undefined ? undefined : cluster.fenceAgents[index];
    const text = fence !== undefined && fence.phase !== 'done' && fence.text !== '' ? fence.text : undefined;
    return {
      node,
      state: stateOf(fence, mark),
      ...(agent !== undefined && { agent: fenceAgentName(agent) }),
      ...(text !== undefined && { text }),
    };
  });
}

function isUnfenced({ does, phase }: FenceOperation): boolean {
  return does === 'unfence' && phase === 'done';
}

function stateOf(
  fence: FenceOperation | undefined,
  mark: FenceRecord | undefined,
): MembershipStatus['fences'][number]['state'] {
  if (fence === undefined) return mark?.state === 'done' ? 'shut' : 'due';
  if (fence.does === 'unfence') return 'opening';
  switch (fence.phase) {
    case 'waiting':
      return 'due';
    case 'running':
      return 'under-way';
    case 'failed':
      return 'failed';
    case 'done':
      return 'shut';
  }
}

/** Returns whether a fence agent has been started, so that it may have had an effect. */
export function wasFencingAttempted({ run, text, phase }: FenceOperation): boolean {
  return run !== null || text !== '' || phase === 'done';
}

/** With `quorum: none`, how long the lower-priority node waits, so that the other node can fence it first. */
const LOSER_DELAY_MS: Ms = 5000;

/**
 * Returns how long to wait before fencing the peer. With `quorum: none`, two partitioned nodes would otherwise fence
 * each other. The node with more packages goes first, and on a tie the one listed first in the configuration. The other
 * does not even make itself coordinator before the delay is over.
 */
export function fenceRaceDelayMs(
  { cluster, self }: NodeEnvironment,
  { kind, record }: MembershipState,
  node: string,
): Ms {
  if (kind !== 'solo' || fenceAgentsForNode(cluster, node).length === 0) return 0;
  const placed = Object.values(record.document?.placements ?? {});
  const [mine, its] = [self.name, node].map((name) => placed.filter((one) => one.node === name).length) as [
    number,
    number,
  ];
  const names = cluster.nodes.map(({ name }) => name);
  const isFirst = mine === its ? names.indexOf(self.name) < names.indexOf(node) : mine > its;
  return isFirst ? 0 : LOSER_DELAY_MS;
}

type Markable = Pick<ClusterState, 'fences' | 'placements' | 'orders'>;

/**
 * Returns the fence records that the cluster state should contain, so that the next coordinator knows which nodes are
 * fenced or due to be.
 */
function desiredFenceRecords(
  { env, state }: MembershipContextWithoutActions,
  { fences: present, placements, orders: overrides }: Markable,
): ClusterState['fences'] {
  const { self } = env;
  const { fencing } = state;
  const removed = overrides.removedNodes.filter((name) => Object.values(placements).every(({ node }) => node !== name));
  const marked: Record<string, FenceRecord> = { ...present };
  // Drop pending records from an earlier coordinator for this node and for removed nodes, because neither is ever
  // fenced.
  for (const node of [self.name, ...removed]) {
    if (marked[node]?.state === 'due' && !marked[node].cut) delete marked[node];
  }
  for (const [node, fence] of Object.entries(fencing.nodes)) {
    if (fence.does === 'fence') {
      if (!wasFencingAttempted(fence)) continue;
      const by = fence.by === null ? {} : { by: fence.by };
      // Keep a storage cut on record until the node is unfenced. Power, by contrast, may have been restored by hand.
      const cut = present?.[node]?.cut === 'storage' ? 'storage' : fence.cut;
      marked[node] = { ...(fence.phase === 'done' ? { state: 'done', ...by } : { state: 'due' }), ...(cut && { cut }) };
    } else if (isUnfenced(fence)) {
      delete marked[node];
    }
  }
  return Object.keys(marked).length > 0 ? marked : undefined;
}

/** Returns the cluster state with up-to-date fence records. */
export function withFenceRecords<T extends Markable>(context: MembershipContextWithoutActions, clusterState: T): T {
  const { fences, ...rest } = clusterState;
  const wanted = desiredFenceRecords(context, clusterState);
  if (JSON.stringify(wanted) === JSON.stringify(fences)) return clusterState;
  return (wanted === undefined ? rest : { ...rest, fences: wanted }) as T;
}
