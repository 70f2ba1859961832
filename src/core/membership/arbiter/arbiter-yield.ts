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

import type { Cluster, Package } from '../../../base/cluster.js';
import { memoizeByObject } from '../../../base/computed-once.js';
import type { Ms } from '../../../base/time.js';
import type { NodeEnvironment } from '../../environment.js';
import type { ClientReachability } from '../../health/health.js';
import type { HealthPort } from '../../health/membership-port.js';
import { minElectionTimeoutMs } from '../elections/timeouts.js';
import { replyTimeoutMs, type ArbiterState, type MembershipContextWithoutActions } from '../state.js';

/**
 * The gap, in heartbeat intervals, that a coordinator that cannot reach clients leaves between its arbiter writes. It
 * lets another node win the arbiter's vote: that node campaigns at most three intervals after it sees a write (rule
 * E3), and needs a moment to read and write.
 */
const GAP_HEARTBEATS = 3.5;
const RANKS: readonly ClientReachability[] = ['none', 'doubtful', 'well'];

type ArbiterObservation = NonNullable<ArbiterState['seen']>;
type PackageScope = Pick<Package, 'nodes'> & { nets: readonly string[]; checked: Package | null };

/** Lists the distinct combinations of nodes and networks that the packages use. Each checked package has its own. */
const packageScopes = memoizeByObject(({ packages }: Cluster): readonly PackageScope[] => {
  const scopes = new Map<string, PackageScope>();
  for (const pkg of packages) {
    const { nodes, resources } = pkg;
    const checked = pkg.checks === undefined ? null : pkg;
    const nets = [...new Set(resources.flatMap((resource) => (resource.kind === 'address' ? [resource.net] : [])))];
    scopes.set(JSON.stringify([nodes, nets, checked?.name]), { nodes, nets, checked });
  }
  return [...scopes.values()];
});

/**
 * Returns how well this node or its followers can serve clients. The result is the best over all packages and all of these
 * nodes.
 */
export function bestClientReachInOwnPartition(
  context: MembershipContextWithoutActions,
  health: HealthPort,
): ClientReachability {
  const { env, state, now } = context;
  const { orders: overrides } = state.record.document ?? {};
  const isEligible = (node: string): boolean =>
    overrides?.haltedNodes.includes(node) !== true &&
    overrides?.removedNodes.includes(node) !== true &&
    (node === env.self.name || isInSamePartition(context, node));
  let best = 0;
  for (const { nodes, nets, checked } of packageScopes(env.cluster)) {
    for (const node of nodes) {
      if (!isEligible(node)) continue;
      const reaches = nets.map((net) => health.clientReachability(node, net, now));
      if (checked !== null) reaches.push(reachOfService(health, node, checked));
      best = Math.max(best, Math.min(...reaches.map((reach) => RANKS.indexOf(reach)), 2));
      if (best === 2) return 'well';
    }
  }
  return RANKS[best]!;
}

/** A node that fails a required check, such as a database replica, cannot serve however good its network is. */
function reachOfService(health: HealthPort, node: string, pkg: Package): ClientReachability {
  const failing = health.checkResultOnNode(node, pkg.name)?.failing ?? null;
  if (failing === null) return 'well';
  return pkg.checks![failing]!.required ? 'none' : 'doubtful';
}

/**
 * Returns whether this node is in contact with the peer. A coordinator can tell from the first missing reply, long
 * before the peer counts as lost.
 */
function isInSamePartition({ env, state, now }: MembershipContextWithoutActions, node: string): boolean {
  const { election, peers } = state;
  if (election.role !== 'coordinator') return peers[node]?.health === 'alive';
  return now - (election.answered[node]?.at ?? -Infinity) < replyTimeoutMs(env);
}

/**
 * Returns when the coordinator may skip a write to the arbiter: if acknowledgments newer than `freshMs` form a quorum.
 * `counts` says whether only the nodes' acknowledgments count, or the arbiter's too.
 */
export function policyForSkippingArbiterWrite(
  env: NodeEnvironment,
  { reach }: ArbiterState,
): { counts: 'all' | 'nodes'; freshMs: Ms } {
  if (reach === 'well') return { counts: 'nodes', freshMs: replyTimeoutMs(env) };
  return { counts: 'all', freshMs: GAP_HEARTBEATS * env.cluster.timing.heartbeatMs };
}

/**
 * Returns whether the arbiter has gone without a coordinator's write for long enough that this node may campaign. A
 * node that cannot serve clients waits longer, until every other lease has certainly expired. Otherwise one late write
 * would let it win the arbiter's vote back from the node that serves.
 */
export function isArbiterUnusedByCoordinators(
  { env, state, now }: MembershipContextWithoutActions,
  { record, since }: ArbiterObservation,
): boolean {
  const { term, votedFor } = state.record;
  // No other node leads a term that this node stood in or led, unless this node has followed one since (rule H2).
  const hasClaim = votedFor?.name === env.self.name || state.contact.coordinator === env.self.name;
  const isOwn = record.term === term && hasClaim && state.follower.append?.term !== term;
  if (state.arbiter?.reach === 'well' || isOwn) return now - since >= minElectionTimeoutMs(env);
  return now - Math.max(since, state.contact.silentSince) >= env.cluster.timing.nodeTimeoutMs;
}
