/**
 * Removes an address that baton added because the host lacked it, if the configuration no longer lists it or it turns out
 * to be a lease. Such an address carries baton's protocol tag on the primary interface. Any other address belongs to the
 * host, and stays (invariant S6).
 */

import type { NodeNet } from '../../../base/cluster.js';
import type { Address, NicObservation } from '../../input.js';
import type { Cause } from '../../reporting/cause.js';
import type { TakeoverContext } from '../context.js';
import { configuredAddressKeys } from '../host/own-nets.js';
import { hasPendingChange } from '../host/pending-changes.js';
import {
  detachRoutesFromLeavingSources,
  enablePromoteSecondaries,
  endangersSecondaries,
} from '../nic-config/dependent-addresses.js';
import { addressKey, BATON_ADDRESS_PROTOCOL } from '../nic-config/identity.js';
import { isSupplied } from './leased-addresses.js';
import { beginNetChange } from './net-change.js';
import { KernelChangePlan } from './plan-draft.js';
import type { NetState } from './state.js';

/** Returns whether the network must wait for the removal. Call it only if the interface `active` needs no repair. */
export function removeFormerOwnAddresses(
  context: TakeoverContext,
  own: NodeNet,
  net: NetState,
  active: NicObservation,
): boolean {
  const { env, state } = context;
  if (state.suppliedAddresses === undefined) return false;
  const configured = env.self.nets.flatMap(configuredAddressKeys);
  const former = state.suppliedAddresses.filter((key) => !configured.includes(key));
  const recorded = net.nicConfig.addresses.filter((address) => former.includes(addressKey(address)));
  if (recorded.length === 0) return false;
  // The kernel drops an interface's routes with its last address, so the new addresses must be there first.
  const present = active.addresses.map(addressKey);
  if (!configuredAddressKeys(own).every((key) => present.includes(key))) return false;
  const keys = recorded.filter(isTagged).map(addressKey);
  const leaving = active.addresses.filter((address) => isTagged(address) && keys.includes(addressKey(address)));
  if (leaving.length === 0) {
    const isGone = (address: Address): boolean =>
      keys.includes(addressKey(address)) && !present.includes(addressKey(address));
    net.nicConfig = { ...net.nicConfig, addresses: net.nicConfig.addresses.filter((address) => !isGone(address)) };
    state.suppliedAddresses = state.suppliedAddresses.filter((key) => !recorded.map(addressKey).includes(key));
    if (state.suppliedAddresses.length === 0) delete state.suppliedAddresses;
    return false;
  }
  return removeSuppliedAddresses(context, own, net, active, leaving, 'left-by-former-file');
}

/**
 * Removes a configured address that this daemon added before it could know that the interface uses DHCP. Returns whether
 * the network must wait for that. One that an earlier daemon added stays, so that an upgrade cuts off no heartbeats.
 */
export function withdrawLeasedAddresses(context: TakeoverContext, own: NodeNet, net: NetState): boolean {
  const { env, state, now } = context;
  const active = env.host[net.active];
  if (!active || !state.leased || !net.ownAddresses.supplied || now < net.outcomes.retryAt) return false;
  const keys = state.leased.filter((address) => net.ownAddresses.supplied!.includes(address));
  const leaving = active.addresses.filter((address) => isSupplied(address) && keys.includes(address.local));
  return leaving.length > 0 && removeSuppliedAddresses(context, own, net, active, leaving, 'leased');
}

function removeSuppliedAddresses(
  context: TakeoverContext,
  own: NodeNet,
  net: NetState,
  active: NicObservation,
  leaving: readonly Address[],
  cause: Cause,
): boolean {
  const { state } = context;
  const { nic } = active;
  for (const address of leaving) enablePromoteSecondaries(context, nic, address);
  if (hasPendingChange(state, (requester) => requester.for === 'settings')) return true;
  if (leaving.some((address) => endangersSecondaries(context, active, address))) return false;
  const staying = active.addresses.filter((address) => !leaving.includes(address)).map(({ local }) => local);
  detachRoutesFromLeavingSources(
    context,
    new Set(leaving.map(({ local }) => local).filter((it) => !staying.includes(it))),
  );
  const plan = new KernelChangePlan();
  for (const address of leaving) plan.push({ do: 'delete-address', nic, address }, { do: 'add-address', nic, address });
  const request = { kind: 'mend', to: active, cause, evidence: {}, operator: null } as const;
  return beginNetChange(context, own, net, { ...request, nicConfig: net.nicConfig }, plan);
}

function isTagged({ protocol }: Address): boolean {
  return protocol === BATON_ADDRESS_PROTOCOL;
}
