/** Finds the virtual IPs that keepalived is serving on this host, which baton must neither block nor remove. */
import { readGatedAddresses } from './host-gate.js';
import type { Cluster } from '../../config/cluster.js';
import { findFloatingAddress } from '../../core/takeover/floating-address.js';
import type { HostAddress, HostNic } from '../host.js';
import { listKeepalivedProcesses, runsVrrp } from '../keepalived-processes.js';

/**
 * The lifetime with which `baton cutover` releases an address to batond. It is long so that an interrupted cutover
 * leaves the address in service, and it differs from that of maintenance mode.
 */
export const RELEASED_LIFETIME_S = 10 * 365 * 86_400;

/** Returns whether the address has no lifetime from batond, so that other software added it. */
export function isAddedOutsideBaton({ validS }: HostAddress): boolean {
  return validS === undefined || validS > RELEASED_LIFETIME_S / 2;
}

/** Returns the virtual IPs that other software has added to an interface that announces them. */
export function virtualIpsAddedOutsideBaton(
  cluster: Cluster,
  host: readonly HostNic[],
): { nic: HostNic; address: HostAddress }[] {
  return host.flatMap((nic) =>
    nic.addresses
      .filter((address) => !nic.silent && findFloatingAddress(cluster, address.address) && isAddedOutsideBaton(address))
      .map((address) => ({ nic, address })),
  );
}

/** Returns the virtual IPs that are in service under keepalived. One that the gate already blocks is not. */
export async function findInheritedAddresses(cluster: Cluster, host: readonly HostNic[]): Promise<string[]> {
  const found = virtualIpsAddedOutsideBaton(cluster, host).map(({ address }) => address);
  if (found.length === 0) return [];
  const isKeepalivedRunning = listKeepalivedProcesses().some(runsVrrp);
  const served = found.filter(({ validS }) => isKeepalivedRunning || validS !== undefined);
  const gated = served.length === 0 ? [] : await readGatedAddresses();
  return [...new Set(served.map(({ address }) => address))].filter((address) => !gated.includes(address));
}
