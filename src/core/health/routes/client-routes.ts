/**
 * Finds the networks on which this node has no route to the clients of a routed package. Only a missing route counts,
 * because a router that ignores pings may still forward.
 */

import type { Cluster, Package } from '../../../base/cluster.js';
import { memoizeByObject } from '../../../base/computed-once.js';
import { clientNetsByPackage } from '../../../base/configured/client-nets.js';
import { isRoutedPackage } from '../../../base/configured/routed.js';
import { ipFamily, samePrefix } from '../../../base/ip.js';
import type { NicObservation, Route } from '../../input.js';
import type { MissingRoute } from '../../wire/health-flags.js';
import type { HealthContextWithoutActions } from '../state.js';

/** The addresses of one family that clients reach through a router, on one network. */
export interface ClientPath {
  net: string;
  family: 4 | 6;
  addresses: string[];
}

function pathsOf(cluster: Cluster, candidate: Package): ClientPath[] {
  if (!isRoutedPackage(cluster, candidate)) return [];
  return clientNetsByPackage(cluster)[candidate.name]!.flatMap((net) => {
    const virtualIps = candidate.resources.flatMap((it) => (it.kind === 'address' && it.net === net ? it.address : []));
    const all = [...virtualIps, ...(candidate.providerAddresses ?? [])].map(({ address }) => address.split('/')[0]!);
    return ([4, 6] as const).flatMap((family) => {
      const addresses = all.filter((address) => ipFamily(address) === family);
      return addresses.length === 0 ? [] : { net, family, addresses };
    });
  });
}

/** Maps each package's name to its paths. The list is empty unless a route or a provider leads clients to the package. */
export const clientPathsByPackage = memoizeByObject(
  (cluster: Cluster): ReadonlyMap<string, readonly ClientPath[]> =>
    new Map(cluster.packages.map((candidate) => [candidate.name, pathsOf(cluster, candidate)])),
);

/** Merges the paths of all packages. */
const clientPaths = memoizeByObject((cluster: Cluster): readonly ClientPath[] => {
  const merged = new Map<string, ClientPath>();
  for (const { net, family, addresses } of [...clientPathsByPackage(cluster).values()].flat()) {
    const key = `${net} ${family}`;
    merged.set(key, { net, family, addresses: [...(merged.get(key)?.addresses ?? []), ...addresses] });
  }
  return [...merged.values()];
});

/** `hasDefaultRoute` tells whether any routing table has a default route of the family. */
export function findMissingRoutes(
  { env, state }: HealthContextWithoutActions,
  hasDefaultRoute: (family: 4 | 6) => boolean,
): MissingRoute[] {
  return clientPaths(env.cluster).flatMap((path): MissingRoute[] => {
    const { family } = path;
    const net = env.self.nets.findIndex((own) => own.net === path.net);
    const own = env.self.nets[net];
    if (own === undefined || hasDefaultRoute(family)) return [];
    const nics = [own.primary, ...own.standby].flatMap((nic) => env.host[nic] ?? []);
    if (nics.length === 0) return [];
    // If the addresses are in the node's own subnet and no default route was ever there, the clients may be local too.
    const hasRemoteClients =
      Object.values(state.defaultRoutes).some(
        (known) => known.family === family && nics.some(({ nic }) => known.nics?.includes(nic)),
      ) || path.addresses.every((address) => !nics.some((nic) => isOnLink(nic, address)));
    const mayHaveOtherRoute = nics.some(({ routes }) =>
      routes.some((route) => mayLeadToClients(env.cluster, route, family)),
    );
    return [{ net, family, isCutOff: hasRemoteClients && !mayHaveOtherRoute }];
  });
}

const subnetsOf = memoizeByObject(({ addresses }: NicObservation) =>
  addresses.filter(({ family, prefixLength }) => prefixLength < (family === 4 ? 32 : 128)),
);

function isOnLink(nic: NicObservation, address: string): boolean {
  return subnetsOf(nic).some(({ local, prefixLength }) => samePrefix(local, address, prefixLength));
}

/** Returns whether the route leads through a router to anything but a single host or another node's subnet. */
function mayLeadToClients({ nodes }: Cluster, route: Route, family: 4 | 6): boolean {
  if (route.family !== family || (route.gateway === undefined && route.nextHops === undefined)) return false;
  const [prefix = '', text] = route.destination.split('/');
  const length = Number(text);
  const nodeAddresses = nodes.flatMap(({ nets }) => nets.flatMap(({ addresses }) => addresses));
  return (
    length < (family === 4 ? 32 : 128) &&
    !nodeAddresses.some(({ address, prefixLength }) => prefixLength <= length && samePrefix(address, prefix, length))
  );
}
