/** Computes with sets of voters as the manual describes them, independently of the daemon's code. */

import type { Cluster } from '../../base/cluster.js';
import { hasVotingArbiter } from '../../base/configured/arbiter-location.js';
import { ARBITER } from './voter-conditions.js';

export interface VoterSet {
  /** The names, in the order of the configuration. */
  names: readonly string[];
  /** The voters whose stored state has been lost since, so that they no longer count in this set. */
  lost: readonly string[];
  /** Whether a member has booted since. It is set only where that can matter (rule E11). */
  hasBooted: boolean;
  /** Whether other voters have lent their votes to this set (rule V5). */
  isLoan: boolean;
}

export function isMajority(present: readonly string[], of: readonly string[]): boolean {
  return 2 * of.filter((name) => present.includes(name)).length > of.length;
}

/**
 * Returns whether the present voters may elect a coordinator. After a boot, they must be half of the configured voters,
 * and a sole voter needs more than half.
 */
export function canElect(present: readonly string[], set: VoterSet, configured: readonly string[]): boolean {
  const intact = present.filter((name) => !set.lost.includes(name));
  const absent = configured.filter((name) => !present.includes(name));
  const isEnoughAfterBoot = set.names.length === 1 ? isMajority(present, configured) : !isMajority(absent, configured);
  return isMajority(intact, set.names) && (!set.hasBooted || isEnoughAfterBoot);
}

export function subsets(names: readonly string[]): string[][] {
  return names.reduce<string[][]>((all, name) => all.flatMap((some) => [some, [...some, name]]), [[]]);
}

/**
 * Rule V1: returns the voters that may follow `before` if these nodes answer. There are several results if one of
 * several offline nodes remains a voter, and none if the voters must stay as they are.
 */
export function votersAfter(cluster: Cluster, before: readonly string[], answering: string[]): string[][] {
  const { nodes, quorum } = cluster;
  const offline = before.filter((name) => name !== ARBITER && !answering.includes(name));
  const withOffline = offline.length > 0 ? offline.map((name) => [...answering, name]) : [answering];
  const isEven = answering.length % 2 === 0;
  if (typeof quorum !== 'object' || !hasVotingArbiter(cluster)) {
    return (isEven ? withOffline : [answering]).filter(({ length }) => length >= Math.min(3, nodes.length));
  }
  const sets = !isEven && quorum.onArbiterLoss === 'surrender' ? withOffline : [answering];
  return sets.map((names) => (names.length % 2 === 0 ? [...names, ARBITER] : names));
}
