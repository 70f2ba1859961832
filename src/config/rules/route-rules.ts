/**
 * Finds the `route` resources that no kernel can accept. Such a route fails its whole package on every node. The syntax
 * is left to `ip` (`host/programs/route-syntax.ts`).
 */

import type { Cluster } from '../../base/cluster.js';
import { isLinkLocal } from '../../base/ip.js';
import { routeOfResource } from '../host-commands.js';
import { formatKeyPath, NEWER_RULE, type ConfigFinding, type ConfigKeyPath } from '../problem.js';
import { parseAddress, parsePrefix, subnetCidr } from '../values/address.js';
import { parseRoute, TYPES_WITHOUT_NEXT_HOP } from '../values/route.js';

const pathOfRoute = (pkg: string, index: number): ConfigKeyPath => ['packages', pkg, 'resources', index, 'route'];

export function checkRouteResources({ packages }: Cluster): ConfigFinding[] {
  return packages.flatMap(({ name, resources }) =>
    resources.flatMap((resource, i): ConfigFinding[] => {
      const route = routeOfResource(resource);
      const why = route === undefined ? null : whyKernelRejects(route);
      if (why === null) return [];
      const text = `the kernel cannot add the route "${route}", because ${why}`;
      return [{ path: pathOfRoute(name, i), text, ...NEWER_RULE }];
    }),
  );
}

/** Returns the key paths of the routes that their packages already have in the `active` configuration. */
export function unchangedRoutePaths({ packages }: Cluster, active: Cluster): string[] {
  return packages.flatMap(({ name, resources }) => {
    const known = active.packages.find((pkg) => pkg.name === name)?.resources.map(routeOfResource) ?? [];
    return resources
      .map(routeOfResource)
      .flatMap((route, i) => (route !== undefined && known.includes(route) ? formatKeyPath(pathOfRoute(name, i)) : []));
  });
}

function whyKernelRejects(route: string): string | null {
  const { family, words, destination, hops } = parseRoute(route);
  // An encapsulation has addresses and keywords of its own.
  if (words.includes('encap')) return null;
  const prefix = family === 4 ? parsePrefix(destination, false) : null;
  if (prefix !== null && subnetCidr(prefix) !== `${prefix.address}/${prefix.prefixLength}`) {
    return `its destination is not the start of a network; write ${subnetCidr(prefix)}`;
  }
  // The program `ip` accepts abbreviated types.
  const needsNextHop = !words.some(
    (word) => word === 'nhid' || TYPES_WITHOUT_NEXT_HOP.some((type) => type.startsWith(word)),
  );
  for (const { via, dev, isOnLink } of hops) {
    if (dev !== undefined) continue;
    if (via === undefined && needsNextHop) return 'it has neither "via" nor "dev"';
    if (via !== undefined && (isOnLink || (parseAddress(via)?.family === 6 && isLinkLocal(via)))) {
      return `the gateway ${via} needs an interface; add it, as in "via ${via} dev eth0"`;
    }
  }
  return null;
}
