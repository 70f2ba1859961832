/** Determines the networks through which clients reach a package. */

import type { Cluster, Package } from '../cluster.js';
import { memoizeByObject } from '../computed-once.js';

/** Maps each package's name to its client networks. The list is empty for a package that has only programs. */
export const clientNetsByPackage = memoizeByObject(
  (cluster: Pick<Cluster, 'packages' | 'nets' | 'nodes'>): Readonly<Record<string, readonly string[]>> =>
    Object.fromEntries(cluster.packages.map((pkg) => [pkg.name, clientNets(cluster, pkg)])),
);

function clientNets({ nets, nodes }: Pick<Cluster, 'nets' | 'nodes'>, pkg: Package): string[] {
  const named = pkg.resources.flatMap((it) => (it.kind === 'address' ? [it.net] : []));
  if (named.length > 0 || (pkg.providerAddresses === undefined && pkg.probePort === undefined)) {
    return [...new Set(named)];
  }
  // A provider or a load balancer delivers to the node's own address, on a network that the file does not name.
  const members = nodes.filter(({ name }) => pkg.nodes.includes(name));
  const shared = nets.filter(
    ({ name, heartbeat }) =>
      heartbeat !== 'private' && members.every((node) => node.nets.some(({ net }) => net === name)),
  );
  const assumed = shared.find(({ routed }) => routed) ?? shared[0];
  return assumed === undefined ? [] : [assumed.name];
}

/** Returns the virtual IPs that remain while those networks are down. Returns undefined if none is down or none remains. */
export function addressesOnOtherNets({ resources }: Package, netsDown: readonly string[]): string[] | undefined {
  if (netsDown.length === 0) return undefined;
  const left = resources.flatMap((it) =>
    it.kind === 'address' && !netsDown.includes(it.net) ? it.address.address : [],
  );
  return left.length > 0 ? left : undefined;
}
