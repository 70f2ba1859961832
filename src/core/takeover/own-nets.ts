/** The nets and NICs of this node, as the cluster file has them. */
import { computedOnce } from '../computed-once.js';
import type { ClusterNode, Net, NodeNet } from '../config/cluster.js';
import type { Input, NicObservation } from '../input.js';
import type { World } from '../world.js';

export const nicsOf = computedOnce((own: NodeNet): readonly string[] => [own.primary, ...own.standby]);
const netsByNic = computedOnce(({ nets }: ClusterNode) => {
  const byNic = new Map<string, NodeNet[]>();
  for (const own of nets) for (const nic of nicsOf(own)) byNic.set(nic, [...(byNic.get(nic) ?? []), own]);
  return byNic;
});

/** The nets that a NIC belongs to; two nets may share a standby. */
export function netsOfNic(self: ClusterNode, nic: string): readonly NodeNet[] {
  return netsByNic(self).get(nic) ?? [];
}

/** The nets that an input may concern. Frames and answers are many, and tell of the nets of their NIC only. */
export function netsConcerned(self: ClusterNode, input: Input): readonly NodeNet[] {
  return input.kind === 'frame-received' || input.kind === 'echo-answered' ? netsOfNic(self, input.nic) : self.nets;
}

export function homesOf(self: ClusterNode): string[] {
  return self.nets.map((own) => own.primary);
}

export function netOf(world: World, name: string): Net | undefined {
  return world.cluster.nets.find((net) => net.name === name);
}

/** The NICs of this net that exist, but for `target`. */
export function othersOf(world: World, own: NodeNet, target: string): NicObservation[] {
  return nicsOf(own)
    .filter((nic) => nic !== target)
    .flatMap((nic) => world.host[nic] ?? []);
}
