/**
 * Computes majorities of the cluster state's voters (rules Q1, Q2). During a voter change, a quorum needs a majority of
 * both sets:
 *
 *   next       a b c          needs two of these three
 *   previous   c d @arbiter   and two of these three, so {b c d} is a quorum and {a b c} is not
 */

import { memoizeByObject } from '../../../base/computed-once.js';
import { NEVER, type Ms } from '../../../base/time.js';
import type { ClusterState, Voter } from '../replication/cluster-state.js';
import { voterKey, type VoterKey } from '../state.js';

type Voters = ClusterState['voters'];

function voterSets({ next, previous }: Voters): Voter[][] {
  return previous === undefined ? [next] : [next, previous];
}

/** Caches each voter's key, which is safe because the voters of a cluster state never change. */
const keyOf = memoizeByObject(voterKey);

/**
 * Returns whether the voters for which `has` is true form a strict majority of `next` and, if present, of `previous`.
 * Both name and storage ID must match (rule Q1).
 */
export function isQuorum(voters: Voters, has: (voter: VoterKey) => boolean): boolean {
  return voterSets(voters).every(
    (voterSet) => 2 * voterSet.filter((voter) => has(keyOf(voter))).length > voterSet.length,
  );
}

/**
 * Returns the latest time q such that the voters with a time of q or later form a quorum (rule Q2), or `NEVER` if there
 * is none.
 */
export function quorumTime(voters: Voters, timeOf: (voter: VoterKey) => Ms | undefined): Ms {
  const newest = majorityTime(voters.next, timeOf);
  return voters.previous === undefined ? newest : Math.min(newest, majorityTime(voters.previous, timeOf));
}

function majorityTime(voterSet: readonly Voter[], timeOf: (voter: VoterKey) => Ms | undefined): Ms {
  const newestFirst: Ms[] = [];
  for (const voter of voterSet) {
    const time = timeOf(keyOf(voter)) ?? NEVER;
    let at = newestFirst.length;
    for (; at > 0 && newestFirst[at - 1]! < time; at--) newestFirst[at] = newestFirst[at - 1]!;
    newestFirst[at] = time;
  }
  return newestFirst[voterSet.length >> 1] ?? NEVER;
}

export function voterNames(voters: readonly Voter[]): string[] {
  return voters.map(({ name }) => name);
}

export function isVoter(voters: Voters, voter: Voter): boolean {
  return voterSets(voters).some((voterSet) => voterSet.some((it) => voterKey(it) === voterKey(voter)));
}
