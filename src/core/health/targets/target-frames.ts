/**
 * Builds the ARP requests and neighbor solicitations for ping targets.
 *
 * A request without a sender address announces that its sender is about to take the address, so a host that is testing
 * that address gives it up (RFC 5227 section 2.1.1, RFC 4862 section 5.4.3). IPv6 never needs such a request, because
 * every MAC address yields a link-local address. `probes.ts` decides when IPv4 may send one.
 */

import type { Cluster } from '../../../base/cluster.js';
import { memoizeByObject } from '../../../base/computed-once.js';
import { formatIp, ipBytes, linkLocalAddressOfMac, samePrefix, isLinkLocal, ipFamily } from '../../../base/ip.js';
import type { NodeEnvironment } from '../../environment.js';
import type { Address, NicObservation } from '../../input.js';
import { arpProbe } from '../../wire/arp.js';
import { neighborProbeFrame, neighborSolicitationFrame } from '../../wire/ndp.js';

const IFA_F_TENTATIVE = 0x40;
/** The longest IPv4 prefix whose first address belongs to no host. */
const PREFIX_LENGTH_MAX = 30;

/** Returns the NIC's own link-local address. A request from a virtual IP would attract its clients. */
export function linkLocalOf(cluster: Cluster, observed: NicObservation): string | undefined {
  return observed.addresses.find(
    ({ local, flags }) => isLinkLocal(local) && !virtualIps(cluster).has(local) && (flags & IFA_F_TENTATIVE) === 0,
  )?.local;
}

/**
 * Builds an ARP probe or neighbor solicitation for an address that the cluster has or is about to add. It reveals none of
 * this node's addresses, except the NIC's IPv6 link-local address. It must not be used for a neighbor's address.
 * With `mac`, the probe goes to that host alone.
 */
export function buildAddressProbeFrame(
  cluster: Cluster,
  observed: NicObservation,
  address: string,
  mac?: string,
): Uint8Array {
  if (ipFamily(address) === 4) return arpProbe(observed.mac, address, mac);
  if (mac !== undefined) return buildTargetSolicitation(cluster, observed, address, mac);
  const source = linkLocalOf(cluster, observed);
  return source === undefined
    ? neighborProbeFrame(observed.mac, address)
    : neighborSolicitationFrame(observed.mac, source, address);
}

/** Builds a neighbor solicitation from the NIC's link-local address, or from the one that its MAC address yields. */
export function buildTargetSolicitation(
  cluster: Cluster,
  observed: NicObservation,
  target: string,
  mac?: string,
): Uint8Array {
  return neighborSolicitationFrame(
    observed.mac,
    linkLocalOf(cluster, observed) ?? linkLocalAddressOfMac(observed.mac),
    target,
    mac,
  );
}

const virtualIps = memoizeByObject(
  ({ packages }: Cluster): ReadonlySet<string> =>
    new Set(
      packages.flatMap(({ resources }) => resources.flatMap((it) => (it.kind === 'address' ? it.address.address : []))),
    ),
);

/**
 * Returns the node's own IPv4 address among these, preferably one in the target's subnet. A virtual IP does not qualify,
 * because a request from it would need a lease.
 */
export function ownSenderAddress(
  env: NodeEnvironment,
  addresses: readonly Address[],
  target: string,
): string | undefined {
  const own = addresses.filter(({ family, local }) => family === 4 && !virtualIps(env.cluster).has(local));
  return (own.find(({ local, prefixLength }) => samePrefix(local, target, prefixLength)) ?? own[0])?.local;
}

/**
 * Returns an IPv4 sender address that belongs to no host: the address of the target's subnet or, if that is unknown, one
 * of the link-local addresses that RFC 3927 section 2.1 reserves. Some targets ignore such a sender.
 */
export function unownedSenderAddress({ cluster, host }: NodeEnvironment, target: string): string {
  const known = [
    ...Object.values(host).flatMap(({ addresses }) => addresses.map((it) => ({ ...it, address: it.local }))),
    ...cluster.nodes.flatMap(({ nets }) => nets.flatMap(({ addresses }) => addresses)),
  ];
  const lengths = known.filter((it) => samePrefix(it.address, target, it.prefixLength)).map((it) => it.prefixLength);
  const length = Math.min(...lengths);
  if (length > PREFIX_LENGTH_MAX) return '169.254.255.1';
  return formatIp(ipBytes(target).map((octet, i) => octet & (0xff00 >> Math.max(0, Math.min(8, length - 8 * i)))));
}
