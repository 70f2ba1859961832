/** Determines the networks that must work on a node for a package to run there. */

import type { Cluster, Package } from '../../../base/cluster.js';
import { clientNetsByPackage } from '../../../base/configured/client-nets.js';
import type { ClusterState } from '../../membership/replication/cluster-state.js';
import type { ClusterSnapshot } from '../state.js';
import { isNodeOutOfService, whyNodeIsUnavailable } from './eligibility.js';

type Nodes = ClusterSnapshot['nodes'];

/** A package needs all of its client networks, except those that one of the two rules below lets it do without. */
export function findNetRequirements(
  cluster: Cluster,
  nodes: Nodes,
  { orders: overrides, placements }: ClusterState,
): Pick<ClusterSnapshot, 'clientNets' | 'netsDownOnActiveNode'> {
  const clientNets = { ...clientNetsByPackage(cluster) };
  const netsDownOnActiveNode: Record<string, readonly string[]> = {};
  const isAvailable = (node: string): boolean =>
    !isNodeOutOfService(overrides, node) &&
    (nodes[node]!.isRestarting || whyNodeIsUnavailable({ nodes }, node) === null);
  for (const pkg of cluster.packages) {
    const nets = clientNets[pkg.name]!;
    if (nets.length < 2) continue;
    const downOn = (node: string): string[] => nets.filter((net) => nodes[node]?.nets[net] === false);
    const candidates = pkg.nodes.filter(isAvailable);
    const waived = netsWaivedByKeep(cluster, nets, candidates.map(downOn));
    const owner = placements[pkg.name]?.node ?? null;
    // Without a quorum, a peer that seems lost may still be serving on a network that this node lacks.
    if (cluster.quorum !== 'none' && owner !== null && downOn(owner).length > 0) {
      netsDownOnActiveNode[pkg.name] = downOn(owner);
      waived.push(...netsWaivedByQuorum(nets, downOn(owner), ownerFirst(candidates, owner).map(downOn)));
    }
    if (waived.length > 0) clientNets[pkg.name] = nets.filter((net) => !waived.includes(net));
  }
  return { clientNets, netsDownOnActiveNode };
}

function ownerFirst(candidates: Package['nodes'], owner: string): readonly string[] {
  return candidates.includes(owner) ? [owner, ...candidates.filter((node) => node !== owner)] : candidates;
}

/**
 * With `onTargetLoss: keep`, a package does without a network that is down on every node that could run it, so that a
 * gateway without an uplink still serves its LAN. `downByNode` lists the networks that each of those nodes lacks.
 */
function netsWaivedByKeep(cluster: Cluster, nets: readonly string[], downByNode: readonly string[][]): string[] {
  if (cluster.onTargetLoss !== 'keep') return [];
  const dead = nets.filter((net) => downByNode.every((down) => down.includes(net)));
  // Without heartbeats on the remaining networks, a peer that seems lost may be serving on all of them.
  const hasHeartbeats = cluster.nets.some(
    ({ name, heartbeat }) => heartbeat !== undefined && nets.includes(name) && !dead.includes(name),
  );
  return hasHeartbeats ? dead : [];
}

/**
 * Under a quorum, a package does without the networks that the best connected node lacks, provided that it already runs
 * without them (`forgone`). No client that is served loses its service by a move to such a node.
 */
function netsWaivedByQuorum(
  nets: readonly string[],
  forgone: readonly string[],
  downByNode: readonly string[][],
): string[] {
  const acceptable = downByNode.filter(
    (down) => down.length < nets.length && down.every((net) => forgone.includes(net)),
  );
  return acceptable.sort((a, b) => a.length - b.length)[0] ?? [];
}
