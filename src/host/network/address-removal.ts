/** The command that takes an address off a NIC, and only this address. Pure. */
import { samePrefix } from '../frame/ip.js';
import type { HostAddress, HostNic } from './host.js';

export function showAddress({ address, prefixLength }: HostAddress): string {
  return `${address}/${prefixLength}`;
}

/** For a shell. With the first IPv4 address of a subnet the kernel deletes all others of it, unless it is told to keep them. */
export function removalOf({ nic, addresses }: HostNic, address: HostAddress): string {
  const later = addresses.slice(addresses.indexOf(address) + 1);
  const { family, prefixLength } = address;
  const goAlong =
    family === 4 &&
    later.some(
      (it) =>
        it.family === 4 && it.prefixLength === prefixLength && samePrefix(address.address, it.address, prefixLength),
    );
  const keep = goAlong ? `sysctl -w net/ipv4/conf/${nic}/promote_secondaries=1; ` : '';
  return `${keep}ip address del ${showAddress(address)} dev ${nic}`;
}

/** Has none of these NICs another one? `passing`: addresses that come and go with their package. */
export function isOnlyOne(address: HostAddress, nics: readonly HostNic[], passing: ReadonlySet<string>): boolean {
  return !nics.some(({ addresses }) =>
    addresses.some((it) => it !== address && !it.linkLocal && !passing.has(it.address)),
  );
}
