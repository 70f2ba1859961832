/** Determines the addresses and ports at which the simulated clients use a package. */

import type { CheckTarget, Package } from '../../../src/base/cluster.js';
import { memoizeByObject } from '../../../src/base/computed-once.js';
import { destinationOfCheck } from '../../../src/base/configured/check-kinds.js';
import { isLinkLocal } from '../../../src/base/ip.js';
import { endpointOfCheck, loopbackAddresses } from '../../../src/base/model/check-endpoint.js';
import type { ServicePort } from '../../../src/core/io/probe-io.js';

export type ClientPort = Omit<ServicePort, 'address'>;

/** Returns the addresses at which clients use the package. A link-local one is only their next hop. */
export function clientAddressesOf({ resources, providerAddresses = [] }: Package): string[] {
  const virtual = resources.flatMap((it) =>
    it.kind === 'address' && !isLinkLocal(it.address.address) ? it.address.address : [],
  );
  return [...new Set([...virtual, ...providerAddresses.map(({ address }) => address)])];
}

export const packagesByAddress = memoizeByObject(
  (packages: readonly Package[]): ReadonlyMap<string, Package> =>
    new Map(packages.flatMap((pkg) => clientAddressesOf(pkg).map((address) => [address, pkg] as const))),
);

const checkedPortsOf = memoizeByObject(({ checks = [] }: Package): (number | undefined)[] =>
  checks.map(({ target }) => endpointOfCheck(target)?.port),
);

export function protocolOf(target: CheckTarget): ServicePort['protocol'] {
  return destinationOfCheck(target)?.protocol ?? 'tcp';
}

/** Returns the number (from 1) of the first health check that tests the port's service, or 0 if none does. */
export function serviceOnPort(pkg: Package, port: number): number {
  return checkedPortsOf(pkg).indexOf(port) + 1;
}

/**
 * Returns the package's declared ports, or else the port of its first local health check. A weighted check does not
 * count, because the package is meant to work while it fails.
 */
export const clientPortsOf = memoizeByObject(({ ports, checks = [] }: Package): readonly ClientPort[] => {
  if (ports !== undefined) return ports;
  for (const { target, weight } of checks) {
    const endpoint = weight === undefined ? endpointOfCheck(target) : null;
    if (endpoint && loopbackAddresses(endpoint.host)) return [{ protocol: protocolOf(target), port: endpoint.port }];
  }
  return [];
});
