/** Finds a joining host's interfaces on the networks where no node has an address, and which no subnet therefore identifies. */

import type { Cluster } from '../../base/cluster.js';
import { floatingAddressStrings, floatingNets } from '../../core/takeover/floating/floating-address.js';
import { listHostNics } from '../../host/host.js';
import { findAddressOwner } from '../../host/network/address-probe.js';
import { CommandFailure } from '../command.js';
import { findKeepalivedVirtualIps, withoutVirtualIps } from './keepalived/virtual-ips.js';
import { ownAddresses, whyNicIsUnusable } from './survey.js';

/** Maps interfaces to networks. The user's choice counts most, then a ping target's answer, and then the other nodes' name. */
export async function matchUnaddressedNets(cluster: Cluster, named: readonly string[]): Promise<Map<string, string>> {
  const host = withoutVirtualIps(await listHostNics(), findKeepalivedVirtualIps());
  const matches = new Map<string, string>();
  for (const { name, targets } of cluster.nets) {
    const theirs = cluster.nodes.flatMap(({ nets }) => nets.filter(({ net }) => net === name));
    if (theirs.length === 0 || theirs.some(({ addresses }) => addresses.length > 0)) continue;
    const free = host.filter((it) => !whyNicIsUnusable(it) && ownAddresses(it).length === 0 && !matches.has(it.nic));
    // A link-local target may be a virtual IP on another network.
    const target = targets.find(({ address }) => !floatingAddressStrings(cluster).includes(address));
    const answers = await Promise.all(free.map(async (nic) => target && findAddressOwner(nic, target.address)));
    const clues = [
      free.filter(({ nic }) => named.includes(nic)),
      free.filter((_, i) => answers[i]),
      free.filter(({ nic }) => theirs.some(({ primary }) => primary === nic)),
    ].filter((nics) => nics.length > 0);
    const found = clues[0]?.find((nic) => clues.every((nics) => nics.includes(nic))) ?? clues[0]?.[0];
    if (found !== undefined) {
      matches.set(found.nic, name);
    } else if (named.length === 0 && floatingNets(cluster).includes(name)) {
      throw new CommandFailure(
        `no interface of this host was found on network ${name}, where the nodes have no address\nConnect one that has no address, set it up with "ip link set NAME up", and add: --interface NAME`,
      );
    }
  }
  return matches;
}
