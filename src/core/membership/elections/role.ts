/**
 * Manages this node's role in the current term.
 *
 *   follower ──electAt──▶ pre-candidate ──a quorum of pre-votes──▶ candidate ──a quorum of votes──▶ coordinator
 *      ▲                        │                                    │                                 │
 *      └────────────────────────┴── a higher term, a coordinator ────┴────── majority lease expired ───┘
 */
import type { Ms } from '../../input.js';
import type { NodeEnvironment } from '../../environment.js';
import { mayGrantLeases } from '../leases/lease-config.js';
import { compareVersions, type StateVersion } from '../replication/cluster-state.js';
import { adoptTerm } from '../replication/durable.js';
import { commitVersionToReportToNode } from '../moves/handover.js';
import { quorumTime } from '../voters/quorum.js';
import { leaseMs } from '../leases/lease-duration.js';
import {
  NEVER,
  type CoordinatorState,
  type MembershipState,
  type MembershipContext,
  type MembershipContextWithoutActions,
} from '../state.js';
import { resetElectionTimer } from './election-timer.js';

export function becomeFollower(context: MembershipContextWithoutActions): void {
  const { state } = context;
  if (state.election.role === 'coordinator') {
    // Rule C9: a coordinator that steps down keeps its packages until its lease ends. With `quorum: none`, the lease
    // ends immediately.
    if (state.kind === 'voting') updateCoordinatorLease(context, state.election);
    else dropLease(state);
  }
  state.election = { role: 'follower' };
  resetElectionTimer(context);
}

function dropLease(state: MembershipState): void {
  state.lease = { ...state.lease, end: NEVER };
  state.grants = [];
  state.yields = true;
}

/** Rule E1: a node that sees a higher term adopts it and becomes a follower. */
export function followHigherTerm(context: MembershipContext, term: number): void {
  const { state } = context;
  if (term <= state.record.term) return;
  becomeFollower(context);
  adoptTerm(context, term);
}

/** Rule Q2: returns the end of the coordinator's own lease. Without a quorum, the result is far in the past. */
export function majorityLeaseEnd(env: NodeEnvironment, state: MembershipState, election: CoordinatorState): Ms {
  const { document } = state.record;
  if (document === null) return 0;
  return quorumTime(document.voters, (voter) => election.acked[voter]?.sentAt) + leaseMs(env.cluster.timing);
}

/**
 * Rule C8: lets the coordinator serve its own packages for as long as a majority's acknowledgments keep it in office,
 * once a cluster state of its term is committed.
 */
export function updateCoordinatorLease(
  { env, state, now }: MembershipContextWithoutActions,
  election: CoordinatorState,
): void {
  const { term } = state.record;
  if (!mayGrantLeases(env, election, state.record.document)) return;
  const end = majorityLeaseEnd(env, state, election);
  const { lease } = state;
  const committed = commitVersionToReportToNode({ env, state, now }, election, env.self.name);
  if (lease.end === end && lease.term === term && lease.committed === committed) return;
  const older = lease.term === term ? (election.inheritedLeaseEnd ?? end) : lease.end;
  state.lease = { end: Math.max(end, older), term, committed };
}

export function latestPossibleLeaseExpiry(election: CoordinatorState, node: string): Ms {
  return election.leaseBounds[node] ?? election.oldLeasesEnd;
}

/** Returns whether the node has confirmed that this version of the cluster state, or a later one, is on its disk. */
export function hasStoredVersion({ answered }: CoordinatorState, node: string, version: StateVersion): boolean {
  const status = answered[node];
  return status !== undefined && compareVersions(status.version, version) >= 0;
}
