/** Estimates the maximum size of a cluster state, which a fixed-size storage area must have room for. */

import type { Cluster } from '../../../base/cluster.js';
import { ARBITER_VOTER_NAME, type ClusterState, type OperatorOverrides, type StateVersion } from './cluster-state.js';

/**
 * The factor by which the size estimate is increased, to leave room for fields that later versions of baton add to the
 * stored operator commands.
 */
const ALLOWANCE = 1.5;
/** The largest version that is assumed. Ten digits last for some hundred years at one increment per second. */
const LARGEST_VERSION: StateVersion = { term: 9_999_999_999, revision: 9_999_999_999 };

/**
 * Returns an upper bound on the cluster state's size as JSON, assuming that every voter is changing, every package is
 * placed and every possible operator command is in effect.
 */
export function clusterStateBytesMax({
  nodes,
  packages,
  digest,
}: Pick<Cluster, 'nodes' | 'packages' | 'digest'>): number {
  const names = nodes.map(({ name }) => name);
  const longest = names.reduce((a, b) => (b.length > a.length ? b : a), '');
  const voters = [...names, ARBITER_VOTER_NAME].map((name) => ({ name, storageId: '0'.repeat(32) }));
  const overrides: OperatorOverrides = {
    clusterHalted: false,
    haltedNodes: names,
    removedNodes: names,
    packages: Object.fromEntries(packages.map(({ name }) => [name, { enabled: false, halted: false, at: longest }])),
  };
  const placements = Object.fromEntries(
    packages.map(({ name }) => [name, { node: longest, epoch: LARGEST_VERSION, state: 'halt' as const }]),
  );
  const whole: ClusterState = {
    version: LARGEST_VERSION,
    voters: { next: voters, previous: voters },
    placements,
    orders: overrides,
    digest,
    overMs: 86_400_000,
  };
  return Math.ceil(ALLOWANCE * JSON.stringify(whole).length);
}
