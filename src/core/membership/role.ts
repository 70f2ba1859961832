/**
 * What this node is in the present term.
 *
 *   follower ──electAt──▶ pre-candidate ──a quorum says it may──▶ candidate ──a quorum of votes──▶ coordinator
 *      ▲                        │                                    │                                 │
 *      └────────────────────────┴── a higher term, a coordinator ────┴───────── no majority's lease ───┘
 */
import type { Ms } from '../input.js';
import type { World } from '../world.js';
import { mayLease } from './cluster-file.js';
import { compareVersions, type Version } from './document.js';
import { takeTerm } from './durable.js';
import { committedFor } from './handover.js';
import { quorumTime } from './quorum.js';
import { leaseMs } from './span.js';
import {
  between,
  NEVER,
  promiseMs,
  type Coordinatorship,
  type MembershipState,
  type Context,
  type Moment,
} from './state.js';

export function becomeFollower(context: Moment): void {
  const { state } = context;
  if (state.post.role === 'coordinator') {
    // C9: what it holds it keeps until its lease ends; with quorum none that is here and now.
    if (state.kind === 'voting') keepLease(context, state.post);
    else dropLease(state);
  }
  state.post = { role: 'follower' };
  putOff(context);
}

function dropLease(state: MembershipState): void {
  state.lease = { ...state.lease, end: NEVER };
  state.grants = [];
  state.yields = true;
}

/** E3: from the last word of a coordinator, or of somebody who stands. */
export function putOff({ world, state, now }: Moment): void {
  state.electAt = now + between(world, 1, 1.5) * promiseMs(world);
}

/** E1: whoever hears of a higher term takes it and follows. */
export function followTerm(context: Context, term: number): void {
  const { state } = context;
  if (term <= state.record.term) return;
  becomeFollower(context);
  takeTerm(context, term);
}

/** Q2: the end of the coordinator's own lease; long past without a quorum. */
export function majorityLeaseEnd(world: World, state: MembershipState, post: Coordinatorship): Ms {
  const { document } = state.record;
  if (document === null) return 0;
  return quorumTime(document.voters, (voter) => post.acked[voter]?.sentAt) + leaseMs(world.cluster.timing);
}

/** C8: the coordinator serves under its majority lease, once a document of its term is committed. */
export function keepLease({ world, state, now }: Moment, post: Coordinatorship): void {
  const { term } = state.record;
  if (!mayLease(world, post, state.record.document)) return;
  const end = majorityLeaseEnd(world, state, post);
  const { lease } = state;
  const committed = committedFor({ world, state, now }, post, world.self.name);
  if (lease.end === end && lease.term === term && lease.committed === committed) return;
  const older = lease.term === term ? end : lease.end;
  state.lease = { end: Math.max(end, older), term, committed };
}

export function leaseBound(post: Coordinatorship, node: string): Ms {
  return post.leaseBounds[node] ?? post.oldLeasesEnd;
}

/** Has that node said that this version of the document, or a later one, is on its disk? */
export function hasStored({ answered }: Coordinatorship, node: string, version: Version): boolean {
  const status = answered[node];
  return status !== undefined && compareVersions(status.version, version) >= 0;
}
