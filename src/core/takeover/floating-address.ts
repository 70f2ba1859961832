/** The floating addresses of the cluster file: known on every node, whoever holds them. */
import { computedOnce } from '../computed-once.js';
import type { Cluster, Prefix } from '../config/cluster.js';
import { samePrefix } from '../frame/ip.js';
import type { Address } from '../input.js';
import { ADDRESS_PROTOCOL, addressKey, NO_PREFIX_ROUTE, NODAD } from './identity.js';

export interface FloatingAddress {
  package: string;
  net: string;
  prefix: Prefix;
  /** May it be chosen as source of new connections? */
  source: boolean;
  /** Of its own, that travels with it; absent: that of the NIC on which it lies. */
  mac?: string;
}

/** In the order of the file. */
const known = computedOnce((cluster: Cluster) => {
  const byPackage = new Map(
    cluster.packages.map(({ name, resources }) => [
      name,
      resources.flatMap((resource): FloatingAddress[] => {
        if (resource.kind !== 'address') return [];
        const { net, address: prefix, source, mac } = resource;
        return [{ package: name, net, prefix, source, ...(mac !== undefined && { mac }) }];
      }),
    ]),
  );
  const all = [...byPackage.values()].flat();
  const macs = new Set(all.flatMap(({ mac }) => mac ?? []));
  const nets = [...new Set(all.map(({ net }) => net))];
  return { all, macs, nets, byAddress: new Map(all.map((floating) => [floating.prefix.address, floating])), byPackage };
});

export function floatingAddresses(cluster: Cluster): readonly FloatingAddress[] {
  return known(cluster).all;
}

/** Nets that have any. */
export function floatingNets(cluster: Cluster): readonly string[] {
  return known(cluster).nets;
}

/** MACs that travel with floating addresses. */
export function floatingMacs(cluster: Cluster): ReadonlySet<string> {
  return known(cluster).macs;
}

/** Canonical texts without prefix length. */
export function floatingTexts(cluster: Cluster): string[] {
  return floatingAddresses(cluster).map(({ prefix }) => prefix.address);
}

/** `address`: canonical text without prefix length. */
export function floatingOf(cluster: Cluster, address: string): FloatingAddress | undefined {
  return known(cluster).byAddress.get(address);
}

export function addressesOf(cluster: Cluster, name: string): readonly FloatingAddress[] {
  return known(cluster).byPackage.get(name) ?? [];
}

/**
 * As it is added: without duplicate-address detection, which is dark for a second or two, and deprecated at once if it must not be
 * chosen as source (RFC 4862 section 5.5.4). Lifetime in whole seconds, as the kernel counts. `stationary`: what the node has on
 * the net itself. It reaches the subnet of the floating address by that, or else needs the route that comes with the prefix.
 */
export function raisedFloating(
  { prefix, source }: FloatingAddress,
  validS: number,
  stationary: readonly Address[],
): Address {
  const { family, address, prefixLength } = prefix;
  const isReached = stationary.some((own) => own.family === family && samePrefix(own.local, address, own.prefixLength));
  return {
    family,
    local: address,
    prefixLength,
    scope: 0,
    flags: isReached ? NODAD | NO_PREFIX_ROUTE : NODAD,
    protocol: ADDRESS_PROTOCOL,
    validS,
    preferredS: source ? validS : 0,
  };
}

/**
 * Was one of these put there by a run of baton? Before Linux 5.18 the kernel keeps no tag (IFA_PROTO); but what somebody adds by
 * hand has no end.
 */
export function isRaisedByUs({ protocol, validS }: Address): boolean {
  return protocol === undefined ? validS !== undefined : protocol === ADDRESS_PROTOCOL;
}

/** Where one lies: what the kernel tells apart. */
export function placeKey(nic: string, address: Address): string {
  return `${nic} ${addressKey(address)}`;
}

export const LIFETIME_S = 30;
