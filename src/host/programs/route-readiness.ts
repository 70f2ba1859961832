/** Checks that this host understands the packages' routes, and has the interfaces and the gateways that they name. */

import { toolOutput } from '../../../drivers/host-tool.js';
import type { Cluster, ClusterNode, Package } from '../../base/cluster.js';
import { isLinkLocal, samePrefix } from '../../base/ip.js';
import { routeOfResource } from '../../config/host-commands.js';
import { parseAddress } from '../../config/values/address.js';
import { parseRoute, type NextHop } from '../../config/values/route.js';
import { listHostNics, type HostNic } from '../host.js';
import type { ProgramFinding } from './program-finding.js';
import { routeSourcesOf } from './route-sources.js';
import { checkRouteSyntax } from './route-syntax.js';

export async function checkPackageRoutes(cluster: Cluster, self: ClusterNode, pkg: Package): Promise<ProgramFinding[]> {
  const found = await checkRouteSyntax(pkg, 'this-host');
  for (const { address, route, isPresent } of routeSourcesOf(cluster, self.name, pkg)) {
    if (!isPresent) {
      found.push({
        severity: 'warning',
        text: `package ${pkg.name} cannot start on this host, because its route "${route}" needs the address ${address}`,
        fix: `remove "src ${address}" from the route, or name a virtual IP there`,
      });
    }
  }
  if (pkg.dependsOn.length > 0) return found;
  let mayReachMore = false;
  for (const resource of pkg.resources.filter(({ kind }) => kind !== 'address')) {
    const route = routeOfResource(resource);
    // An earlier program may create an interface, such as a tunnel, and an earlier route may lead to the gateway.
    if (route === undefined) break;
    const [hops, nics] = [parseRoute(route).hops, await listHostNics()];
    const report = (why: string, fix: string): void =>
      void found.push({
        severity: 'error',
        text: `the route "${route}" of package ${pkg.name} cannot be added, because ${why}`,
        fix,
      });
    for (const hop of hops) {
      if (!hasInterface(cluster, hop, nics)) {
        report(`this host has no interface ${hop.dev}`, 'correct the name after "dev"');
      } else if (!mayReachMore && !(await isGatewayNear(cluster, self, hop, nics))) {
        report(`${hop.via} is in none of this host's subnets`, 'correct the gateway, or add "dev INTERFACE onlink"');
      }
    }
    mayReachMore ||= hops.some(({ via }) => via === undefined);
  }
  return found;
}

/** The interface of a virtual MAC address may not exist until its package starts. */
function hasInterface({ packages }: Cluster, { dev }: NextHop, nics: readonly HostNic[]): boolean {
  if (dev === undefined || nics.some(({ nic, altnames }) => nic === dev || altnames?.includes(dev))) return true;
  return packages.some(({ resources }) => resources.some((it) => it.kind === 'address' && it.mac !== undefined));
}

async function isGatewayNear(
  cluster: Cluster,
  self: ClusterNode,
  { via, isOnLink }: NextHop,
  nics: readonly HostNic[],
): Promise<boolean> {
  const gateway = parseAddress(via ?? '');
  if (gateway === null || isOnLink || isLinkLocal(gateway.address)) return true;
  const subnets = [
    ...nics.flatMap(({ addresses }) => addresses),
    ...self.nets.flatMap(({ addresses }) => addresses),
    ...cluster.packages.flatMap(({ resources }) =>
      resources.flatMap((it) => (it.kind === 'address' ? it.address : [])),
    ),
  ];
  if (subnets.some((it) => it.family === gateway.family && samePrefix(it.address, gateway.address, it.prefixLength))) {
    return true;
  }
  const routes = await toolOutput('ip', [
    `-${gateway.family}`,
    '-j',
    'route',
    'show',
    'table',
    'all',
    'match',
    gateway.address,
  ]);
  return (JSON.parse(routes) as { gateway?: string; dev?: string }[]).some((it) => it.dev !== undefined && !it.gateway);
}
