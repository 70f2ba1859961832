/**
 * Recognizes the virtual IPs of an earlier configuration. An earlier daemon left them on this host, and they
 * must not be mistaken for the node's own addresses.
 */

import type { Address } from '../../input.js';
import type { TakeoverContext } from '../context.js';
import { findFloatingAddress, isAddedByBaton, FLOATING_LIFETIME_S } from '../floating/floating-address.js';
import { addressKey, IFA_F_NODAD } from '../nic-config/identity.js';
import type { NicConfig } from '../nic-config/nic-config.js';

/**
 * Returns whether the address was a virtual IP in an earlier configuration. Such an address has baton's short
 * lifetime and its protocol tag. Kernels before Linux 5.18 store no tag, so there the NODAD flag identifies it, or the
 * saved record if another program added it and baton only extended its lifetime. A link-local address needs its `id`.
 */
export function isFormerFloatingAddress(
  { env, state }: TakeoverContext,
  address: Address,
  id = address.local,
): boolean {
  const { local, prefixLength, flags, validS, protocol } = address;
  if (validS === undefined || !isAddedByBaton(address)) return false;
  const isRecorded = state.former.addresses.includes(`${local}/${prefixLength}`);
  // A lifetime longer than baton's usual one is accepted only for an address that the previous daemon saved as
  // a virtual IP, because maintenance mode sets long lifetimes.
  if (validS > FLOATING_LIFETIME_S && !(isRecorded && (flags & IFA_F_NODAD) !== 0)) return false;
  if (findFloatingAddress(env.cluster, id) !== undefined) return false;
  // Exclude the node's own addresses that an interface failover moved, which also have baton's protocol tag.
  if (state.ownedResources.addresses.some((moved) => addressKey(moved.address) === addressKey(address))) return false;
  return protocol !== undefined || (flags & IFA_F_NODAD) !== 0 || isRecorded;
}

/** Returns the interface configuration without current or earlier virtual IPs, which do not stay with the node. */
export function withoutFloatingAddresses(context: TakeoverContext, nicConfig: NicConfig): NicConfig {
  const floats = (address: Address): boolean =>
    findFloatingAddress(context.env.cluster, address.local) !== undefined || isFormerFloatingAddress(context, address);
  if (!nicConfig.addresses.some(floats)) return nicConfig;
  return { ...nicConfig, addresses: nicConfig.addresses.filter((address) => !floats(address)) };
}
