/**
 * Keeps a virtual IP from becoming the source address of the node's own connections. Unless a route names a source,
 * Linux takes the first IPv4 address of the gateway's subnet, or else the first of the interface. An address that a DHCP
 * client or network manager removes and adds again comes last, so a virtual IP must then be added again too.
 */

import type { Cluster } from '../../../base/cluster.js';
import { memoizeByObject } from '../../../base/computed-once.js';
import type { Address, NicObservation } from '../../input.js';
import type { TakeoverContext } from '../context.js';
import { endangersSecondaries, isSecondary, isSecondaryOf } from '../nic-config/dependent-addresses.js';
import { findFloatingAddress } from './floating-address.js';

const SCOPE_GLOBAL = 0;

/** Indexes the order of a NIC's global IPv4 addresses. It is cached, because it is needed for every virtual IP. */
const addressOrder = memoizeByObject((cluster: Cluster) =>
  memoizeByObject(({ addresses }: NicObservation) => {
    const all = addresses
      .filter(({ family, scope }) => family === 4 && scope === SCOPE_GLOBAL)
      .map((address, position) => ({ ...address, position }));
    return {
      positions: new Map(all.map(({ local, position }) => [local, position])),
      own: all.filter(({ local }) => findFloatingAddress(cluster, local) === undefined),
    };
  }),
);

/** Returns whether the kernel prefers this virtual IP to the node's own addresses, and adding it again would end that. */
export function precedesOwnAddress(context: TakeoverContext, nic: string, address: Address): boolean {
  const observed = context.env.host[nic];
  if (address.family === 6 || observed === undefined) return false;
  const { positions, own } = addressOrder(context.env.cluster)(observed);
  const position = positions.get(address.local) ?? Infinity;
  if ((own.at(-1)?.position ?? -1) < position || endangersSecondaries(context, observed, address)) return false;
  const inSubnet = own.filter((other) => isSecondaryOf(other, address));
  // A new address that is the first of its subnet precedes all secondary addresses, so it could never follow those.
  const first = inSubnet[0] ?? own.find((other) => !isSecondary(other));
  return first !== undefined && first.position > position;
}
