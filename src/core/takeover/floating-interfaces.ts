/**
 * All places where floating addresses may lie on this node: its NICs, and the macvlans on them for addresses that have a MAC of
 * their own. This follows from the cluster file alone.
 */
import { computedOnce } from '../computed-once.js';
import type { Cluster, ClusterNode } from '../config/cluster.js';
import { macvlanName } from '../frame/macvlan.js';
import { nicNames } from '../health/place.js';
import type { World } from '../world.js';
import { floatingAddresses } from './floating-address.js';
import { nicsOf } from './own-nets.js';

/** One that this node may need. */
export interface Macvlan {
  name: string;
  nic: string;
  mac: string;
  /** Does any of its addresses want IPv6? */
  v6: boolean;
}

const macvlans = computedOnce((self: ClusterNode, cluster: Cluster): readonly Macvlan[] => {
  const mine = new Set(cluster.packages.filter(({ nodes }) => nodes.includes(self.name)).map(({ name }) => name));
  const byName = new Map<string, Macvlan>();
  for (const { package: owner, net, prefix, mac } of floatingAddresses(cluster)) {
    if (mac === undefined || !mine.has(owner)) continue;
    for (const nic of self.nets.filter((own) => own.net === net).flatMap(nicsOf)) {
      const name = macvlanName(nic, mac);
      byName.set(name, { name, nic, mac, v6: prefix.family === 6 || (byName.get(name)?.v6 ?? false) });
    }
  }
  return [...byName.values()];
});

/** All that this node may ever need. */
export function macvlansOf(cluster: Cluster, self: ClusterNode): readonly Macvlan[] {
  return macvlans(self, cluster);
}

const places = computedOnce((self: ClusterNode, cluster: Cluster): readonly string[] => [
  ...nicNames(self),
  ...macvlansOf(cluster, self).map(({ name }) => name),
]);

/** NICs of the cluster file on this node, and the macvlans on them: all that floating addresses may lie on. */
export function placesOf({ cluster, self }: Pick<World, 'cluster' | 'self'>): readonly string[] {
  return places(self, cluster);
}
