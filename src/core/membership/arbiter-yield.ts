/**
 * Ensures that a node that cannot serve clients does not keep the arbiter's vote from a node that can (rule A8).
 *
 *   owner without links ──write────────── gap ──────────write──▶ its lease continues while no other node wants it
 *                              other node sees no writes ──vote──▶ that node serves
 *
 * A coordinator that needs the arbiter's vote but cannot reach clients writes so rarely that another node can find the
 * arbiter idle between two writes and campaign. No message is involved: only the write rate and the time of campaigning
 * change. A sole survivor whose network fails briefly therefore loses nothing.
 */
import type { Cluster, Package } from '../../config/cluster.js';
import { clientReachability, type ClientReachability } from '../health/monitor.js';
import type { HealthState } from '../health/state.js';
import { memoizeByObject } from '../computed-once.js';
import type { Ms } from '../input.js';
import type { NodeContext } from '../world.js';
import {
  replyTimeoutMs,
  minElectionTimeoutMs,
  type ArbiterState,
  type MembershipContextWithoutActions,
} from './state.js';

/**
 * The gap, in heartbeat intervals, that a coordinator that cannot reach clients leaves between its arbiter writes. It
 * lets another node win the arbiter's vote: that node campaigns at most three intervals after it sees a write (rule
 * E3), and needs a moment to read and write.
 */
const GAP_HEARTBEATS = 3.5;
const RANKS: readonly ClientReachability[] = ['none', 'doubtful', 'well'];

type ArbiterObservation = NonNullable<ArbiterState['seen']>;
type PackageScope = Pick<Package, 'nodes'> & { nets: readonly string[] };

/** Lists the distinct combinations of nodes and networks that the packages use. */
const packageScopes = memoizeByObject(({ packages }: Cluster): readonly PackageScope[] => {
  const scopes = new Map<string, PackageScope>();
  for (const { nodes, resources } of packages) {
    const nets = [...new Set(resources.flatMap((resource) => (resource.kind === 'address' ? [resource.net] : [])))];
    scopes.set(JSON.stringify([nodes, nets]), { nodes, nets });
  }
  return [...scopes.values()];
});

/**
 * Returns how well this node or its followers reach clients. The result is the best over all packages and all of these
 * nodes.
 */
export function bestClientReachInOwnPartition(
  context: MembershipContextWithoutActions,
  health: HealthState,
): ClientReachability {
  const { world, state, now } = context;
  const { orders } = state.record.document ?? {};
  const isEligible = (node: string): boolean =>
    orders?.haltedNodes.includes(node) !== true &&
    orders?.removedNodes.includes(node) !== true &&
    (node === world.self.name || isInSamePartition(context, node));
  let best = 0;
  for (const { nodes, nets } of packageScopes(world.cluster)) {
    for (const node of nodes) {
      if (!isEligible(node)) continue;
      best = Math.max(
        best,
        Math.min(...nets.map((net) => RANKS.indexOf(clientReachability(world, health, node, net, now))), 2),
      );
      if (best === 2) return 'well';
    }
  }
  return RANKS[best]!;
}

/**
 * Returns whether this node is in contact with the peer. A coordinator can tell from the first missing reply, long
 * before the peer counts as lost.
 */
function isInSamePartition({ world, state, now }: MembershipContextWithoutActions, node: string): boolean {
  const { election, peers } = state;
  if (election.role !== 'coordinator') return peers[node]?.health === 'alive';
  return now - (election.answered[node]?.at ?? -Infinity) < replyTimeoutMs(world);
}

/**
 * Returns when the coordinator may skip a write to the arbiter: if acknowledgments newer than `freshMs` form a quorum.
 * `counts` says whether only the nodes' acknowledgments count, or the arbiter's too.
 */
export function policyForSkippingArbiterWrite(
  world: NodeContext,
  { reach }: ArbiterState,
): { counts: 'all' | 'nodes'; freshMs: Ms } {
  if (reach === 'well') return { counts: 'nodes', freshMs: replyTimeoutMs(world) };
  return { counts: 'all', freshMs: GAP_HEARTBEATS * world.cluster.timing.heartbeatMs };
}

/**
 * Returns whether the arbiter has gone without a coordinator's write for long enough that this node may campaign. A
 * node that cannot serve clients waits longer, until every other lease has certainly expired. Otherwise one late write
 * would let it win the arbiter's vote back from the node that serves.
 */
export function isArbiterUnusedByCoordinators(
  { world, state, now }: MembershipContextWithoutActions,
  { record, since }: ArbiterObservation,
): boolean {
  const { term, votedFor } = state.record;
  // No other node can have been elected in a term in which this node voted for itself.
  const isOwn = record.term === term && votedFor?.name === world.self.name;
  if (state.arbiter?.reach === 'well' || isOwn) return now - since >= minElectionTimeoutMs(world);
  return now - Math.max(since, state.heardAt) >= world.cluster.timing.nodeTimeoutMs;
}
