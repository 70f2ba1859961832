/**
 * With an IPv4 address the kernel takes other things off: the secondaries of its subnet, unless `promote_secondaries` is set,
 * and routes that name it as their source. Where a service address stands first in a network configuration the host's own is
 * its secondary. What baton takes off, or lets end by itself, must leave the host its own addresses and routes.
 */
import { computedOnce } from '../computed-once.js';
import { samePrefix } from '../frame/ip.js';
import { PACKAGE_ROUTE, type Address, type NicObservation, type Route } from '../input.js';
import type { Context } from './context.js';
import { floatingAddresses, placeKey } from './floating-address.js';
import { routeText } from './identity.js';
import { askKernel } from './pending-changes.js';
import { fateOf } from './portfolio.js';
import { runRecord } from './run-record.js';
import { PROMOTE, type SettingRecord, settingStep } from './settings.js';

/** IFA_F_SECONDARY. */
const SECONDARY = 0x01;

/** Ordered before the address goes, and for one that would end without a daemon. */
export function keepSecondaries(context: Context, nic: string, address: Address): void {
  const { world, state } = context;
  if (address.family === 6 || (address.flags & SECONDARY) !== 0) return;
  const seen = world.host[nic];
  const original = seen?.settings[PROMOTE];
  if (seen === undefined || original === undefined || original === '1') return;
  const { ifindex } = seen;
  if (state.ledger.settings.some((x) => x.nic === nic && x.ifindex === ifindex && x.name === PROMOTE)) return;
  if (state.settingsRefused?.includes(`${nic} ${ifindex} ${PROMOTE}`) === true) return;
  if (!secondariesOn(seen).some((other) => isBehind(other, address))) return;
  const record: SettingRecord = { nic, ifindex, name: PROMOTE, original, value: '1' };
  state.ledger = { ...state.ledger, settings: [...state.ledger.settings, record] };
  const steps = [settingStep(record, record.value)];
  askKernel(context, { for: 'settings', records: [record] }, { steps, record: runRecord(context) });
}

/**
 * That floating address was taken off. Where secondaries are not promoted, as /proc/sys may be read-only, others went with it: nobody
 * else took them.
 */
export function mayHaveTakenAlong({ world, state, now }: Context, nic: string, address: Address): void {
  const { family, local, prefixLength, flags } = address;
  if (family === 6 || prefixLength === 32 || (flags & SECONDARY) !== 0) return;
  if (world.host[nic]?.settings[PROMOTE] === '1') return;
  const { until } = state.floating;
  for (const { prefix } of floatingAddresses(world.cluster)) {
    if (prefix.prefixLength !== prefixLength || !samePrefix(prefix.address, local, prefixLength)) continue;
    const key = placeKey(nic, { ...address, local: prefix.address });
    if (key in until) until[key] = now;
  }
}

/** Mostly none, however many addresses there are. */
const secondariesOn = computedOnce(({ addresses }: NicObservation): readonly Address[] =>
  addresses.filter(({ family, flags }) => family === 4 && (flags & SECONDARY) !== 0),
);

function isBehind(secondary: Address, { local, prefixLength }: Address): boolean {
  return secondary.prefixLength === prefixLength && samePrefix(secondary.local, local, prefixLength);
}

/** Without that source the kernel chooses another address of the host. IPv6 routes lose theirs by themselves, and stay. */
export function keepRoutes(context: Context, leaving: ReadonlySet<string>): void {
  if (leaving.size === 0) return;
  const kept = new Map<string, Route>();
  for (const { routes, addresses } of Object.values(context.world.host)) {
    for (const route of routes) {
      const { family, preferredSource, ...rest } = route;
      if (family === 6 || preferredSource === undefined || !leaving.has(preferredSource)) continue;
      // That of a package may have been halted a moment ago.
      if (route.protocol !== PACKAGE_ROUTE && fateOf(route, addresses) === 'moves')
        kept.set(routeText(route), { family, ...rest });
    }
  }
  // Each for itself: one that is refused holds up no other, and not the address either.
  for (const route of kept.values())
    askKernel(context, { for: 'floating' }, { steps: [{ do: 'replace-route', route }] });
}
