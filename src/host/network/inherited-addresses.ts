/** Finds the virtual IPs that keepalived is serving on this host, which baton must neither block nor remove. */

import type { Cluster, ClusterNode } from '../../base/cluster.js';
import { withZone } from '../../base/ip.js';
import type { FloatingAddress } from '../../core/takeover/floating/floating-address.js';
import { findFloatingAddressOn, type NodeConfig } from '../../core/takeover/floating/floating-interfaces.js';
import type { HostAddress, HostNic } from '../host.js';
import { listKeepalivedProcesses, runsVrrp } from '../keepalived-processes.js';
import { readGatedAddresses } from './host-gate.js';

/**
 * The lifetime with which `baton cutover` releases an address to batond. It is long so that an interrupted cutover
 * leaves the address in service, and it differs from that of maintenance mode.
 */
export const RELEASED_LIFETIME_S = 10 * 365 * 86_400;

/** Returns whether the address has no lifetime from batond, so that other software added it. */
export function isAddedOutsideBaton({ validS }: HostAddress): boolean {
  return validS === undefined || validS > RELEASED_LIFETIME_S / 2;
}

/** Looks up an address of this host. A macvlan, as from keepalived's `use_vmac`, is on the network of its parent. */
export function findHostVirtualIp(
  config: NodeConfig,
  { nic, kind, below }: HostNic,
  { address }: HostAddress,
): FloatingAddress | undefined {
  const found = findFloatingAddressOn(config, nic, address);
  return found ?? (kind === 'macvlan' && below ? findFloatingAddressOn(config, below, address) : undefined);
}

/** Returns the virtual IPs that other software has added to an interface that announces them. */
export function virtualIpsAddedOutsideBaton(
  config: NodeConfig,
  host: readonly HostNic[],
): { nic: HostNic; address: HostAddress; floating: FloatingAddress }[] {
  return host.flatMap((nic) =>
    nic.addresses.flatMap((address) => {
      const floating = findHostVirtualIp(config, nic, address);
      return floating && !nic.silent && isAddedOutsideBaton(address) ? { nic, address, floating } : [];
    }),
  );
}

/**
 * Returns the `id` of each virtual IP that is in service under keepalived, on a host that is one of `nodes`. One that the
 * gate already blocks is not in service.
 */
export async function findInheritedAddresses(
  cluster: Cluster,
  nodes: readonly ClusterNode[],
  host: readonly HostNic[],
): Promise<string[]> {
  const found = nodes.flatMap((self) => virtualIpsAddedOutsideBaton({ cluster, self }, host));
  if (found.length === 0) return [];
  const isKeepalivedRunning = listKeepalivedProcesses().some(runsVrrp);
  const served = found.filter(({ address }) => isKeepalivedRunning || address.validS !== undefined);
  const gated = served.length === 0 ? [] : await readGatedAddresses();
  const open = served.filter(({ nic, address }) => !gated.includes(withZone(address.address, nic.nic)));
  return [...new Set(open.map(({ floating }) => floating.id))];
}
