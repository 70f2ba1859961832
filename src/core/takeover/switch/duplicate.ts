/**
 * Handles IPv6 addresses that another host also uses. The kernel's duplicate address detection has found the conflict
 * and does not use the local address (RFC 4862 section 5.4.5). baton accepts that, and makes the kernel repeat the
 * detection once a minute and whenever the address moves.
 */

import type { NodeNet } from '../../../base/cluster.js';
import type { Ms } from '../../../base/time.js';
import type { NicObservation } from '../../input.js';
import { isMovableAddress } from '../../io/movable-address.js';
import { clearTakeoverAlarm, raiseTakeoverAlarm } from '../alarms.js';
import type { TakeoverContext } from '../context.js';
import { primaryAndStandbyNics } from '../host/own-nets.js';
import { hasFailedDad, IFA_F_TENTATIVE } from '../nic-config/identity.js';
import type { NetState } from './state.js';

/**
 * Returns the IPv6 addresses that failed duplicate address detection. `observed` lists all interfaces of one network on
 * this node. An address that works on one of them is left out, because the apparent other host was this node itself.
 */
export function findDuplicateAddresses(observed: readonly NicObservation[]): string[] {
  const all = observed.flatMap(({ addresses }) => addresses.filter((x) => x.family === 6 && isMovableAddress(x)));
  const failed = all.filter(hasFailedDad);
  if (failed.length === 0) return [];
  const alive = new Set(all.filter((address) => !hasFailedDad(address)).map(({ local }) => local));
  return [...new Set(failed.map(({ local }) => local))].filter((local) => !alive.has(local));
}

export function duplicateAddressesOfNet({ env }: TakeoverContext, own: NodeNet): string[] {
  return findDuplicateAddresses(primaryAndStandbyNics(own).flatMap((nic) => env.host[nic] ?? []));
}

const DAD_RETRY_MS: Ms = 60_000;

/** Returns whether it is time to repeat duplicate address detection, because the conflicting host may be gone by now. */
export function isDadRetryDue({ now }: TakeoverContext, net: NetState | undefined): boolean {
  return net?.askAgainAt != null && now >= net.askAgainAt;
}

/** Raises or clears the alarm for duplicate addresses on the active interface, and schedules the next detection attempt. */
export function reportDuplicateAddresses(
  context: TakeoverContext,
  net: NetState,
  { nic, addresses }: NicObservation,
  found: string[],
): void {
  const key = `duplicate ${net.net}` as const;
  const here = found.filter((local) => addresses.some((address) => address.local === local));
  net.askAgainAt = here.length === 0 ? null : (net.askAgainAt ?? context.now + DAD_RETRY_MS);
  if (here.length > 0) {
    raiseTakeoverAlarm(context, key, 'address-conflict', {
      kind: 'duplicate',
      address: here[0]!,
      net: net.net,
      on: nic,
      addresses: here,
    });
  } else if (!addresses.some(({ flags, family }) => family === 6 && flags & IFA_F_TENTATIVE)) {
    clearTakeoverAlarm(context, key);
  }
}
