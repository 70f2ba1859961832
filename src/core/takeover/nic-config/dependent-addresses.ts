/**
 * Protects what depends on an IPv4 address. With the address, the kernel also removes the secondaries of its subnet,
 * unless `promote_secondaries` is set, and the routes that name it as their source. If a network configuration lists a
 * service address first, the host's own address is its secondary. Removing an address, or letting it expire, must not
 * cost the host its own addresses and routes.
 */

import { memoizeByObject } from '../../../base/computed-once.js';
import { PACKAGE_ROUTE_PROTOCOL } from '../../../base/configured/routed.js';
import { samePrefix } from '../../../base/ip.js';
import type { Address, NicObservation, Route } from '../../input.js';
import type { TakeoverContext } from '../context.js';
import { buildRunDirectoryRecord } from '../daemon-run/run-record.js';
import { floatingAddresses, nicAddressKey } from '../floating/floating-address.js';
import { recordSysctlChanges } from '../host/owned-resources.js';
import { requestKernelChange } from '../host/pending-changes.js';
import { PROMOTE_SECONDARIES_SYSCTL, type SysctlChange, sysctlStep } from '../host/settings.js';
import { canonicalRouteText } from './identity.js';
import { routeHandlingOnFailover } from './nic-config.js';

/** The address flag IFA_F_SECONDARY. */
const SECONDARY = 0x01;

export const isSecondary = ({ flags }: Address): boolean => (flags & SECONDARY) !== 0;

/**
 * Sets `promote_secondaries` on the NIC if the address has secondaries. Call it before removing the address, and for an
 * address that would expire without a daemon.
 */
export function enablePromoteSecondaries(context: TakeoverContext, nic: string, address: Address): void {
  const { env, state } = context;
  if (address.family === 6 || (address.flags & SECONDARY) !== 0) return;
  const observed = env.host[nic];
  const original = observed?.settings[PROMOTE_SECONDARIES_SYSCTL];
  if (observed === undefined || original === undefined || original === '1') return;
  const { ifindex } = observed;
  if (
    state.ownedResources.settings.some(
      (x) => x.nic === nic && x.ifindex === ifindex && x.name === PROMOTE_SECONDARIES_SYSCTL,
    )
  ) {
    return;
  }
  if (state.settingsRefused?.includes(`${nic} ${ifindex} ${PROMOTE_SECONDARIES_SYSCTL}`) === true) return;
  if (!secondariesOn(observed).some((other) => isSecondaryOf(other, address))) return;
  const record: SysctlChange = { nic, ifindex, name: PROMOTE_SECONDARIES_SYSCTL, original, value: '1' };
  recordSysctlChanges(state, [record]);
  const steps = [sysctlStep(record, record.value)];
  requestKernelChange(
    context,
    { for: 'settings', records: [record] },
    { steps, record: buildRunDirectoryRecord(context) },
  );
}

/** Returns whether removing the address would take its secondaries along, because the kernel refused `promote_secondaries`. */
export function endangersSecondaries({ state }: TakeoverContext, observed: NicObservation, address: Address): boolean {
  if (address.family === 6 || (address.flags & SECONDARY) !== 0) return false;
  const isRefused = state.settingsRefused?.includes(
    `${observed.nic} ${observed.ifindex} ${PROMOTE_SECONDARIES_SYSCTL}`,
  );
  return isRefused === true && secondariesOn(observed).some((other) => isSecondaryOf(other, address));
}

/**
 * Records that removing a virtual IP may also have removed its secondaries, so that no other program is blamed.
 * That happens if `promote_secondaries` is off, for example because /proc/sys is read-only.
 */
export function markSecondariesRemoved({ env, state, now }: TakeoverContext, nic: string, address: Address): void {
  const { family, local, prefixLength, flags } = address;
  if (family === 6 || prefixLength === 32 || (flags & SECONDARY) !== 0) return;
  if (env.host[nic]?.settings[PROMOTE_SECONDARIES_SYSCTL] === '1') return;
  const { until } = state.floating;
  for (const { prefix } of floatingAddresses(env.cluster)) {
    if (prefix.prefixLength !== prefixLength || !samePrefix(prefix.address, local, prefixLength)) continue;
    const key = nicAddressKey(nic, { ...address, local: prefix.address });
    if (key in until) until[key] = now;
  }
}

/**
 * Returns a NIC's secondary IPv4 addresses. The result is cached because it is usually empty, however many addresses
 * there are.
 */
const secondariesOn = memoizeByObject(({ addresses }: NicObservation): readonly Address[] =>
  addresses.filter(({ family, flags }) => family === 4 && (flags & SECONDARY) !== 0),
);

export function isSecondaryOf(secondary: Address, { local, prefixLength }: Address): boolean {
  return secondary.prefixLength === prefixLength && samePrefix(secondary.local, local, prefixLength);
}

/**
 * Rewrites the IPv4 routes whose source address is being removed without that source, so that the kernel chooses
 * another. IPv6 routes lose their source automatically and stay.
 */
export function detachRoutesFromLeavingSources(context: TakeoverContext, leaving: ReadonlySet<string>): void {
  if (leaving.size === 0) return;
  const kept = new Map<string, Route>();
  for (const { routes, addresses } of Object.values(context.env.host)) {
    for (const route of routes) {
      const { family, preferredSource, ...rest } = route;
      if (family === 6 || preferredSource === undefined || !leaving.has(preferredSource)) continue;
      // Skip the routes that a package added, because that package may have just been stopped.
      if (route.protocol !== PACKAGE_ROUTE_PROTOCOL && routeHandlingOnFailover(route, addresses) === 'moves') {
        kept.set(canonicalRouteText(route), { family, ...rest });
      }
    }
  }
  // Request each route separately, so that a refused one blocks neither the others nor the address.
  for (const route of kept.values()) {
    requestKernelChange(context, { for: 'floating' }, { steps: [{ do: 'replace-route', route }] });
  }
}
