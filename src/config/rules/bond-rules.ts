/** Warns about `bondPorts: steer` on a network on which baton would never change a bond's port. */

import type { Cluster, Net } from '../../base/cluster.js';
import type { ConfigFinding } from '../problem.js';

export function warnIneffectiveSteering(cluster: Cluster): ConfigFinding[] {
  return cluster.nets.flatMap((net): ConfigFinding[] => {
    if (net.bondPorts !== 'steer' || (!net.routed && hasPingTarget(cluster, net))) return [];
    const text = net.routed
      ? 'bondPorts: steer has no effect, because baton does not test the ports of a bond on a routed network; remove it'
      : 'bondPorts: steer has no effect without a ping target, which shows whether another port works better; add one such as the router: targets: [ADDRESS]';
    return [{ path: ['nets', net.name, 'bondPorts'], text }];
  });
}

/** Networks that share a standby interface also share their ping targets. */
function hasPingTarget({ nets, nodes }: Cluster, { name }: Net): boolean {
  const joined = new Set([name]);
  for (const reached of joined) {
    for (const node of nodes) {
      const shared = node.nets.find(({ net }) => net === reached)?.standby ?? [];
      for (const { net, standby } of node.nets) if (standby.some((nic) => shared.includes(nic))) joined.add(net);
    }
  }
  return nets.some((net) => joined.has(net.name) && net.targets.length > 0);
}
