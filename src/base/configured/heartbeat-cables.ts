/** Finds the private heartbeat networks that have only two ends, as a direct cable between two servers does. */

import type { Cluster } from '../cluster.js';
import { memoizeByObject } from '../computed-once.js';

export interface CableEnd {
  node: string;
  nic: string;
}

export interface HeartbeatCable {
  net: string;
  ends: CableEnd[];
}

/** A router, a ping target, a listed switch or a virtual IP shows that more than the two interfaces are connected. */
export const heartbeatCables = memoizeByObject(({ nets, nodes, packages, switches = {} }: Cluster): HeartbeatCable[] =>
  nets.flatMap(({ name: net, heartbeat, routed, targets }) => {
    // The only network of a cluster also carries its clients.
    if (heartbeat !== 'private' || routed || targets.length > 0 || nets.length === 1) return [];
    const ends = nodes.flatMap((node) => {
      const nics = node.nets.flatMap((it) => (it.net === net ? [it.primary, ...it.standby] : []));
      return nics.map((nic) => ({ node: node.name, nic }));
    });
    if (ends.length !== 2 || ends[0]!.node === ends[1]!.node) return [];
    const switched = Object.values(switches).flat();
    const hasSwitch = ends.some(({ node, nic }) => switched.includes(`${node}.${nic}`));
    const hasClients = packages.some(({ resources }) => resources.some((it) => 'net' in it && it.net === net));
    return hasSwitch || hasClients ? [] : [{ net, ends }];
  }),
);
