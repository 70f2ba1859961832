/** Determines how many nodes must be restarted with an edited file before it replaces the active configuration (rule F9). */

import type { Cluster } from '../base/cluster.js';
import type { ConfigTextId, Draft } from '../base/configured/revision.js';

/** Returns whether no other node has a say, so that the restart of this node activates a file that suits its host. */
export function isChangedAlone(active: Cluster, edited: Cluster): boolean {
  return active.nodes.length === 1 || edited.nodes.length === 1;
}

export function describeDraft(active: Cluster, edited: Cluster, id: ConfigTextId): Draft {
  const nodes = active.nodes.map(({ name }) => name).filter((name) => edited.nodes.some((it) => it.name === name));
  const channel = (cluster: Cluster): string =>
    JSON.stringify([
      [cluster.name, cluster.port, cluster.key],
      cluster.nets.map(({ name, heartbeat }) => [name, heartbeat]),
      nodes.map((node) => ownAddresses(cluster, node)),
    ]);
  // A node that is left behind on the old channel could never learn that the others have changed over.
  const needed = channel(active) === channel(edited) ? Math.floor(nodes.length / 2) + 1 : nodes.length;
  // One node is never enough, because a mistyped name of its only peer must not take it out of the cluster.
  return {
    id,
    digest: edited.digest,
    nodes,
    needed: Math.max(2, needed),
    ...(active.key !== edited.key && { hasOtherKey: true }),
  };
}

export function ownAddresses({ nodes }: Cluster, node: string): string[] {
  const nets = nodes.find(({ name }) => name === node)?.nets ?? [];
  return nets.flatMap(({ addresses }) => addresses.map(({ address }) => address));
}
