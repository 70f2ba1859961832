/** Determines which voters this node can reach now, and whether they are a majority. */

import { NEVER } from '../../../base/time.js';
import type { NodeEnvironment } from '../../environment.js';
import { canArbiterVote } from '../arbiter/arbiter.js';
import { ARBITER_VOTER_NAME, type ClusterState } from '../replication/cluster-state.js';
import type { MembershipContextWithoutActions, MembershipState, VoterKey } from '../state.js';
import { isQuorum } from './quorum.js';

/** Returns whether the voters that this node can reach form a majority without the nodes in `except`. */
export function reachesMajority(
  context: MembershipContextWithoutActions,
  clusterState: ClusterState,
  except: readonly string[] = [],
): boolean {
  return isQuorum(clusterState.voters, allBut([...unavailableVoters(context, clusterState), ...except]));
}

/** Returns the voters that are absent, and the arbiter if it can be read but not written. */
export function unavailableVoters(
  { env, state }: MembershipContextWithoutActions,
  clusterState: ClusterState,
): string[] {
  return [...absentVoters(env, state, clusterState), ...(canArbiterVote(state) ? [] : [ARBITER_VOTER_NAME])];
}

export function allBut(names: readonly string[]): (voter: VoterKey) => boolean {
  return (voter) => !names.includes(voter.slice(0, voter.lastIndexOf('/')));
}

/**
 * Returns the voters that are unreachable or whose storage ID differs from the one in the cluster state. During a voter
 * change, both the old and the new voters are considered.
 */
export function absentVoters(env: NodeEnvironment, state: MembershipState, { voters }: ClusterState): string[] {
  const absent = [...voters.next, ...(voters.previous ?? [])]
    .filter(({ name, storageId }) => {
      if (name === ARBITER_VOTER_NAME) {
        return state.arbiter?.seen?.record.storageId !== storageId || !isArbiterReached(state);
      }
      if (name === env.self.name) return storageId !== state.record.storageId;
      const { health, header } = state.peers[name] ?? {};
      return health !== 'alive' || header?.storageId !== storageId;
    })
    .map(({ name }) => name);
  return [...new Set(absent)];
}

/** Returns whether the last request to the arbiter was answered or is not overdue yet. */
export function isArbiterReached({ arbiter }: MembershipState): boolean {
  return arbiter !== null && arbiter.missed === 0 && arbiter.answeredAt !== NEVER;
}
