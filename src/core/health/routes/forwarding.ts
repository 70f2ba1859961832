/** Tells a router that limits its ping replies from one that has failed. */

import { isRoutedNet } from '../../../base/configured/routed.js';
import { ipFamily, samePrefix, withoutZone } from '../../../base/ip.js';
import type { HealthContextWithoutActions } from '../state.js';

/**
 * Returns whether a monitor's NIC exchanges heartbeats with another subnet, which proves that its router forwards.
 * A cluster with packages also needs the way to its clients, which heartbeats do not prove.
 */
export function isRouterForwarding({ env, state }: HealthContextWithoutActions, nic: string): boolean {
  if (env.cluster.packages.length > 0) return false;
  const own = env.self.nets.flatMap(({ addresses }) => addresses);
  const isOnLink = (to: string): boolean =>
    own.some(({ family, address, prefixLength }) => family === ipFamily(to) && samePrefix(address, to, prefixLength));
  return Object.values(state.paths)
    .filter((path) => path.nic === nic && path.state === 'up' && isRoutedNet(env.cluster, path.net))
    .some(({ to }) => !isOnLink(withoutZone(to)));
}
