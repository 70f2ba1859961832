/** Parses the virtual IPs and the routers that `baton init` is given, and finds their networks. The functions are pure. */

import { isIP } from 'node:net';
import type { IpPrefix } from '../../base/cluster.js';
import { isLinkLocal } from '../../base/ip.js';
import { isHostPrefix, parsePrefix } from '../../config/values/address.js';
import type { DefaultGateway } from '../../host/host.js';
import { CommandFailure, EXIT } from '../command.js';
import { isUsableTarget, subnetHolds, type DiscoveredNet } from './survey.js';

export interface GivenAddress extends IpPrefix {
  nic: string | undefined;
}

export interface PlacedAddress extends IpPrefix {
  nic: string;
}

/** The interface follows a percent sign, either before the prefix length, as in RFC 4007, or after it. */
const ZONE = /%([^/]+)/;

function refuse(text: string): never {
  throw new CommandFailure(text, EXIT.usage);
}

export function parseGivenAddress(text: string): GivenAddress {
  const prefix = parsePrefix(text.replace(ZONE, ''), true);
  if (prefix !== null) return { ...prefix, nic: ZONE.exec(text)?.[1] };
  refuse(
    `found "${text}"; expected a static IP address such as 192.168.1.53\nIf it is part of a check, put the whole check in quotes.`,
  );
}

/** `inSubnet` is the network on which this host has a subnet with the address. */
export function placeVirtualIp(
  given: GivenAddress,
  nets: readonly DiscoveredNet[],
  inSubnet: DiscoveredNet | undefined,
): PlacedAddress {
  const { address, family } = given;
  const unaddressed = nets.filter(({ addresses }) => addresses.length === 0).map(({ primary }) => primary);
  const isAmbiguous = isLinkLocal(address) ? nets.length > 1 : inSubnet === undefined && unaddressed.length > 1;
  const nic = given.nic ?? inSubnet?.primary ?? unaddressed[0] ?? nets[0]!.primary;
  if (given.nic === undefined && isAmbiguous) {
    refuse(`${address} fits several networks; name its interface, as in ${address}%${nic}`);
  }
  if (unaddressed.includes(nic) && isHostPrefix(given) && !isLinkLocal(address)) {
    refuse(
      `${nic} has no address, so ${address} needs its prefix length, as in ${address}/${family === 4 ? 24 : 64}%${nic}`,
    );
  }
  return { ...given, nic };
}

export function placeRouter(router: GivenAddress, virtualIps: readonly PlacedAddress[]): PlacedAddress {
  const { address } = router;
  const near = virtualIps.filter((it) => (isLinkLocal(address) ? it.nic === router.nic : subnetHolds(it, address)));
  if (near.length > 0 && near.every((it) => it.address !== address)) return { ...router, nic: near[0]!.nic };
  refuse(
    `--gateway: ${address} must be another machine on the network of a virtual IP\nGive that virtual IP its prefix length, and a link-local router its interface, as in fe80::1%eth1.`,
  );
}

/** Records whether the network has virtual IPs. Given routers, and not the host's routes, decide which is the uplink. */
export function withRoles(
  { gateway: found, ...net }: DiscoveredNet,
  virtualIps: readonly PlacedAddress[],
  routers: readonly PlacedAddress[],
): DiscoveredNet {
  const here = (all: readonly PlacedAddress[]): string[] =>
    all.filter(({ nic }) => nic === net.primary).map(({ address }) => address);
  const hasRouter = here(routers).length > 0;
  if (hasRouter && net.isLeased) {
    refuse(`${net.primary} uses DHCP, and baton cannot move an uplink that uses DHCP or PPPoE`);
  }
  const gateway = here(routers).find((address) => isUsableTarget(address, net.addresses)) ?? found;
  return {
    ...net,
    hasVirtualIp: here(virtualIps).length > 0,
    ...(routers.length > 0 && { isUplink: hasRouter }),
    ...(gateway && !here(virtualIps).includes(gateway) && { gateway }),
  };
}

export function adviseOnRoutes(
  nets: readonly DiscoveredNet[],
  routers: readonly PlacedAddress[],
  present: readonly DefaultGateway[],
): string[] {
  const unaddressed = nets.find(({ addresses, hasVirtualIp }) => hasVirtualIp && addresses.length === 0);
  if (routers.length === 0 && unaddressed) {
    return [`if the default route leads through ${unaddressed.primary}, repeat this command with: --gateway ROUTER`];
  }
  return present
    .filter(({ address, nic }) => routers.some((it) => it.family === isIP(address) && it.nic !== nic))
    .map(
      ({ address }) =>
        `this host's default route via ${address} takes precedence over --gateway unless it has a higher metric, such as 2000`,
    );
}

/** A route without an interface suits every node, but the kernel needs one for a link-local router. */
export function defaultRouteVia({ address, nic }: GivenAddress): string {
  return `default via ${address}${isLinkLocal(address) ? ` dev ${nic}` : ''}`;
}

/** The same link-local address on another interface is another address. */
export function isSameAddress(first: PlacedAddress, second: Pick<PlacedAddress, 'address' | 'nic'>): boolean {
  return first.address === second.address && (first.nic === second.nic || !isLinkLocal(first.address));
}
