/** Decides whether `onTargetLoss: keep` lets an isolated node serve. */

import type { Cluster } from '../cluster.js';

/** With fence agents the setting is ignored, because a node that is cut off would fence its working peer. */
export function keepsServingWithoutTarget(cluster: Cluster): boolean {
  return cluster.onTargetLoss === 'keep' && cluster.fenceAgents.length === 0;
}
