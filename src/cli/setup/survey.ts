/** Makes nets of what a host shows: which NICs share a wire, which of them has the addresses, and where the gateway is. Pure. */
import { isSingle } from '../config/address.js';
import type { Prefix } from '../config/cluster.js';
import type { Gateway, HostNic } from '../daemon/host.js';

export interface FoundNet {
  primary: string;
  standby: string[];
  /** One of each family at most: further ones move with their NIC all the same, and may be those of another cluster program. */
  addresses: Prefix[];
  gateway?: string;
}

export interface Survey {
  /** Those with a gateway first. */
  nets: FoundNet[];
  /** What was left out and why, and what the administrator has to see to. */
  notes: string[];
}

/** The host's ends of its containers and virtual machines. */
const OF_GUESTS = /^(?:docker|br-[\da-f]{12}|virbr|lxcbr|lxdbr|podman|cni|flannel|cali|veth|vnet|tap)/;

/** Null: it can be named in a cluster file. */
export function unfitness({ nic, master, kind, admin, carrier }: HostNic): string | null {
  if (master !== undefined) return `it is a port of ${master}`;
  if (OF_GUESTS.test(nic) || kind === 'macvlan') return 'it seems to belong to a guest or to another program';
  if (!admin) return `it is down; if it is to be a standby: ip link set ${nic} up`;
  return carrier ? null : 'it has no carrier';
}

export const isEthernet = ({ linkType, silent }: HostNic): boolean => linkType === 'ether' && !silent;

/** `pairs`: NICs of which the second has heard the first. */
export function survey(
  host: readonly HostNic[],
  pairs: readonly [string, string][],
  gateways: readonly Gateway[],
): Survey {
  const notes = host
    .filter(isEthernet)
    .flatMap((it) => (unfitness(it) ? `${it.nic} is left out: ${unfitness(it)}` : []));
  const nics = host.filter((it) => isEthernet(it) && unfitness(it) === null);
  const hears = (a: HostNic, b: HostNic): boolean => pairs.some(([from, to]) => from === b.nic && to === a.nic);
  const free = nics.filter((it) => ownAddresses(it).length === 0);
  const nets = nics
    .filter((it) => !free.includes(it))
    .map((primary): FoundNet => {
      const isLeased = primary.addresses.some(({ family, validS }) => family === 4 && validS !== undefined);
      if (isLeased)
        notes.push(`${primary.nic} has its address by DHCP: reserve it there; a standby needs a static one`);
      const beside = free.filter((it) => !isLeased && hears(it, primary) && hears(primary, it));
      const gateway = gateways.find(({ nic }) => nic === primary.nic)?.address;
      const addresses = ownAddresses(primary);
      return { primary: primary.nic, standby: beside.map(({ nic }) => nic), addresses, ...(gateway && { gateway }) };
    });
  for (const { nic } of free.filter((it) => !nets.some(({ standby }) => standby.includes(it.nic))))
    notes.push(`${nic} is left out: it has no address, and shares its wire with no NIC that has a static one`);
  return { nets: nets.sort((a, b) => Number(b.gateway !== undefined) - Number(a.gateway !== undefined)), notes };
}

/** IPv6 addresses from routers come and go. An address without a subnet counts only where there is no other. */
function ownAddresses({ addresses }: HostNic): Prefix[] {
  const lasting = addresses.filter(
    (it) => !it.linkLocal && !it.isEnding && (it.family === 4 || it.validS === undefined),
  );
  return ([4, 6] as const).flatMap((family) => {
    const all = lasting.filter((it) => it.family === family);
    const own = all.find((it) => !isSingle(it)) ?? all[0];
    return own ? { family, address: own.address, prefixLength: own.prefixLength } : [];
  });
}
