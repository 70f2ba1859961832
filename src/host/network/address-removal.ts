/** Pure functions that build the shell command for removing one address, and no other, from a NIC. */

import { samePrefix } from '../../base/ip.js';
import type { HostAddress, HostNic } from '../host.js';

export function formatHostAddress({ address, prefixLength }: HostAddress): string {
  return `${address}/${prefixLength}`;
}

/**
 * Returns the shell command that removes the address. Deleting a subnet's primary IPv4 address also deletes its
 * secondaries, unless `promote_secondaries` is set.
 */
export function addressRemovalCommand({ nic, addresses }: HostNic, address: HostAddress): string {
  const later = addresses.slice(addresses.indexOf(address) + 1);
  const { family, prefixLength } = address;
  const hasSecondaries =
    family === 4 &&
    later.some(
      (it) =>
        it.family === 4 && it.prefixLength === prefixLength && samePrefix(address.address, it.address, prefixLength),
    );
  const keep = hasSecondaries ? `sysctl -w net/ipv4/conf/${nic}/promote_secondaries=1; ` : '';
  return `${keep}ip address del ${formatHostAddress(address)} dev ${nic}`;
}

/**
 * Returns whether these NICs have no other address, ignoring link-local ones and the `floating` addresses that move
 * with their package.
 */
export function isOnlyPermanentAddress(
  address: HostAddress,
  nics: readonly HostNic[],
  floating: ReadonlySet<string>,
): boolean {
  return !nics.some(({ addresses }) =>
    addresses.some((it) => it !== address && !it.linkLocal && !floating.has(it.address)),
  );
}
