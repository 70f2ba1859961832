/**
 * A network discovered on a host. This file's pure functions determine which NICs share a segment, which of them has
 * the addresses, and where the gateway is.
 */
import { prefixContains, isHostPrefix } from '../../config/values/address.js';
import type { IpPrefix } from '../../config/cluster.js';
import type { DefaultGateway, HostNic } from '../../host/host.js';

export interface DiscoveredNet {
  primary: string;
  standby: string[];
  /**
   * The primary NIC's addresses, at most one per family. Further addresses move with their NIC anyway, and may belong
   * to other cluster software.
   */
  addresses: IpPrefix[];
  gateway?: string;
}

export interface HostNetworkSurvey {
  /** The discovered networks. The ones with a gateway come first. */
  nets: DiscoveredNet[];
  /** Notes on what was left out and why, and on what the administrator has to do. */
  notes: string[];
}

/** Matches the names of the host-side interfaces of containers and virtual machines. */
const GUEST_NIC_NAMES = /^(?:docker|br-[\da-f]{12}|virbr|lxcbr|lxdbr|podman|cni|flannel|cali|veth|vnet|tap)/;

/** Returns why the NIC cannot be used in a configuration, or null if it can. */
export function whyNicIsUnusable({ nic, master, kind, admin, carrier }: HostNic): string | null {
  if (master !== undefined) return `it is a port of ${master}`;
  if (GUEST_NIC_NAMES.test(nic) || kind === 'macvlan')
    return 'it appears to belong to a container, a virtual machine or another program';
  if (!admin) return `it is down; to use it, run: ip link set ${nic} up`;
  return carrier ? null : 'it has no carrier; to use it, check its cable and switch port';
}

export const isEthernet = ({ linkType, silent }: HostNic): boolean => linkType === 'ether' && !silent;

/**
 * Groups the host's NICs into networks. `pairs` lists the NIC pairs in which the second has received frames from the
 * first.
 */
export function surveyHostNetworks(
  host: readonly HostNic[],
  pairs: readonly [string, string][],
  gateways: readonly DefaultGateway[],
): HostNetworkSurvey {
  const notes = host
    .filter(isEthernet)
    .flatMap((it) => (whyNicIsUnusable(it) ? `${it.nic} was left out because ${whyNicIsUnusable(it)}` : []));
  const nics = host.filter((it) => isEthernet(it) && whyNicIsUnusable(it) === null);
  const receives = (a: HostNic, b: HostNic): boolean => pairs.some(([from, to]) => from === b.nic && to === a.nic);
  const free = nics.filter((it) => ownAddresses(it).length === 0);
  const nets = nics
    .filter((it) => !free.includes(it))
    .map((primary): DiscoveredNet => {
      const isLeased = primary.addresses.some(({ family, validS }) => family === 4 && validS !== undefined);
      if (isLeased)
        notes.push(
          `${primary.nic} gets its address by DHCP, so it cannot have a standby interface; give it a static address, or at least reserve the address on the DHCP server`,
        );
      const beside = free.filter((it) => !isLeased && receives(it, primary) && receives(primary, it));
      const addresses = ownAddresses(primary);
      const routers = gateways.filter(({ nic }) => nic === primary.nic).map(({ address }) => address);
      const gateway = routers.find((router) => isUsableTarget(router, addresses));
      if (routers.length > 0 && gateway === undefined)
        notes.push(
          `the gateway ${routers[0]!} is outside the first subnet of ${primary.nic}, so it was not made a ping target; add a machine in that subnet to the network's targets`,
        );
      return { primary: primary.nic, standby: beside.map(({ nic }) => nic), addresses, ...(gateway && { gateway }) };
    });
  for (const { nic } of free.filter((it) => !nets.some(({ standby }) => standby.includes(it.nic))))
    notes.push(
      `${nic} was left out because it has no address and cannot reach an interface with a static address; to use it as a standby, connect it to the same layer 2 network as that interface (a switch port with spanning tree can take 30 seconds to forward)`,
    );
  return { nets: nets.sort((a, b) => Number(b.gateway !== undefined) - Number(a.gateway !== undefined)), notes };
}

/**
 * Returns whether the router can be a ping target. Validation rejects a target outside the subnet of the node's
 * address, but a /32 or /128 says nothing about the subnet.
 */
function isUsableTarget(router: string, addresses: readonly IpPrefix[]): boolean {
  const own = addresses.find(({ family }) => family === (router.includes(':') ? 6 : 4));
  return own === undefined || isHostPrefix(own) || router.startsWith('fe80:') || prefixContains(own, router);
}

/**
 * Returns the NIC's permanent addresses, one per family. IPv6 addresses from router advertisements are skipped because
 * they change, and a /32 or /128 is used only if there is no other.
 */
function ownAddresses({ addresses }: HostNic): IpPrefix[] {
  const lasting = addresses.filter(
    (it) => !it.linkLocal && !it.isEnding && (it.family === 4 || it.validS === undefined),
  );
  return ([4, 6] as const).flatMap((family) => {
    const all = lasting.filter((it) => it.family === family);
    const own = all.find((it) => !isHostPrefix(it)) ?? all[0];
    return own ? { family, address: own.address, prefixLength: own.prefixLength } : [];
  });
}
