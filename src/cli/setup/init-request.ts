/** Describes a request to `baton init`, and compares it with an existing file. The functions are pure. */

import type { Cluster } from '../../base/cluster.js';
import { routeOfResource } from '../../config/host-commands.js';
import type { CheckSetting } from './check-flag.js';
import { defaultRouteVia, type GivenAddress } from './init-addresses.js';
import { PACKAGE_NAME } from './init-draft.js';
import type { LocalNode } from './local-daemon.js';
import { formatPrefix } from './network-choice.js';
import { virtualIpsOn } from './preconditions.js';

export interface InitRequest {
  self: LocalNode;
  /** A link monitor has no addresses, routers or checks. */
  isMonitor: boolean;
  wantsStandby: boolean;
  addresses: GivenAddress[];
  routers: GivenAddress[];
  checks: CheckSetting[];
  cluster: string | undefined;
  interfaces: string[];
}

export function findOtherName(present: Cluster, { self, cluster }: InitRequest): string | null {
  if (!present.nodes.some(({ name }) => name === self.name)) return `no node named ${self.name}`;
  return cluster === undefined || cluster === present.name ? null : `the cluster name ${present.name}`;
}

/** Returns what the file has instead of the requested addresses, routes and interfaces, or null. */
export function findOtherAddresses(
  present: Cluster,
  { self, addresses, routers, interfaces }: InitRequest,
): string | null {
  const packages = present.packages.filter(({ name }) => name === PACKAGE_NAME);
  const served = virtualIpsOn({ ...present, packages }, self.name);
  const isServed = (given: GivenAddress): boolean =>
    served.some((it) => formatPrefix(it) === formatPrefix(given) && it.nic === (given.nic ?? it.nic));
  if (served.length !== addresses.length || !addresses.every(isServed)) {
    return `other virtual IPs (${served.map(({ address }) => address).join(', ') || 'none'})`;
  }
  const routes = packages[0]!.resources.map(routeOfResource).filter((route) => route?.startsWith('default '));
  if (routes.join() !== routers.map(defaultRouteVia).join()) return `other routes (${routes.join(', ') || 'none'})`;
  const primaries = present.nodes.find(({ name }) => name === self.name)!.nets.map(({ primary }) => primary);
  return interfaces.every((name) => primaries.includes(name)) ? null : `the interface ${primaries.join(', ')}`;
}

/** Returns what a monitor watches instead of the requested interfaces, or null. A request that names none accepts any. */
export function findOtherWatchedNics(present: Cluster, { self, interfaces }: InitRequest): string | null {
  const watched = present.nodes.find(({ name }) => name === self.name)!.nets.map(({ primary }) => primary);
  const isSame = watched.every((nic) => interfaces.includes(nic)) && interfaces.every((nic) => watched.includes(nic));
  return interfaces.length === 0 || isSame ? null : `other interfaces (${watched.join(', ')})`;
}
