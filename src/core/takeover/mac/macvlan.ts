/**
 * Manages the macvlans that hold virtual IPs with their own MAC, on the active NIC of their network. They are
 * created at startup, in the down state, on every NIC that may ever need one. While down they are invisible on the
 * wire, and a failover only has to bring one up.
 *
 *   missing ──add-macvlan, settings──▶ down ──set-link up, add-address──▶ up ──delete-address, set-link down──▶ down
 *
 * The mode is `bridge`, so that containers' macvlans on the same NIC can reach the address. `private` and `vepa` would
 * prevent that, and `passthru` takes the whole NIC. Replies leave through the network's routes with the NIC's own MAC,
 * which needs no second routing table and reuses the NIC's neighbor entries. The network learns the address's MAC from
 * ARP, neighbor discovery and announcements, which are sent from it.
 */

import { backOffDelayMs } from '../../../base/back-off.js';
import { isMacvlanName, macvlanAlias, macvlanName } from '../../../base/macvlan.js';
import type { Ms } from '../../../base/time.js';
import type { KernelNetworkChange } from '../../action.js';
import { hasConfiguredNic, configuredNicNames } from '../../health/interfaces/nic-index.js';
import type { NicObservation } from '../../input.js';
import { clearTakeoverAlarm, logEvent, raiseTakeoverAlarm } from '../alarms.js';
import type { TakeoverContext } from '../context.js';
import { evaluateBy } from '../floating/evaluation-schedule.js';
import { nicAddressKey } from '../floating/floating-address.js';
import { type MacvlanSpec, requiredMacvlans, findFloatingAddressOn } from '../floating/floating-interfaces.js';
import type { RequestedAddressChange } from '../floating/state.js';
import { requestKernelChange } from '../host/pending-changes.js';
import type { MacvlanState } from './state.js';

const RETRY_FIRST: Ms = 100;
const RETRY_LONGEST: Ms = 60_000;

/** Returns whether the macvlan exists on the right NIC with the right MAC, and this daemon has applied its settings. */
export function isMacvlanPrepared({ env, state }: TakeoverContext, name: string): boolean {
  const spec = requiredMacvlans(env.cluster, env.self).find((known) => known.name === name);
  const observed = env.host[name];
  if (spec === undefined || observed === undefined || !isInPlace(spec, observed)) return false;
  return state.floating.macvlans[name]?.settled === observed.ifindex;
}

/**
 * Returns whether the macvlan is on its NIC and has its MAC. The NIC's name may have passed to another device since the
 * macvlan was created.
 */
function isInPlace({ nic, mac }: MacvlanSpec, observed: NicObservation): boolean {
  return observed.below === nic && observed.mac === mac;
}

/** Returns whether the macvlan holds a virtual IP or is about to. */
export function isMacvlanInUse({ env, state }: TakeoverContext, name: string): boolean {
  const { ordered } = state.floating;
  // An address counts as gone once the kernel has acknowledged its deletion, even before the interface is read again.
  const isGone = (known: RequestedAddressChange | undefined): boolean =>
    known?.does === 'delete' && known.outcome === 'done';
  if (Object.values(ordered).some((known) => known.nic === name && !isGone(known))) return true;
  const there = env.host[name]?.addresses.filter(({ local }) => findFloatingAddressOn(env, name, local)) ?? [];
  return there.some((address) => !isGone(ordered[nicAddressKey(name, address)]));
}

/**
 * Returns whether no macvlan of this node other than `name` has an address with which it could send from that MAC. One
 * on a NIC without carrier counts too, because carrier may return before the poll notices. So does one on a NIC that is
 * no longer configured, until that macvlan is gone.
 */
export function isMacUnusedOnOtherNics(context: TakeoverContext, mac: string, name: string): boolean {
  const { cluster, self } = context.env;
  const { places } = context.state.former;
  if (places.some((nic) => !hasConfiguredNic(self, nic) && places.includes(macvlanName(nic, mac)))) return false;
  const others = requiredMacvlans(cluster, self).filter((one) => one.mac === mac && one.name !== name);
  return !others.some((one) => isMacvlanInUse(context, one.name));
}

/**
 * Creates the missing macvlans and sets the unused ones down. `wanted` lists the interfaces on which virtual IPs
 * belong now.
 */
export function reconcileMacvlans(context: TakeoverContext, wanted: ReadonlySet<string>): void {
  const { env, state, now } = context;
  for (const spec of requiredMacvlans(env.cluster, env.self)) {
    const below = env.host[spec.nic];
    if (below === undefined) continue;
    const known = (state.floating.macvlans[spec.name] ??= initialMacvlanState());
    const observed = env.host[spec.name];
    if (known.isChanging || now < known.retryAt) continue;
    const isThere = observed !== undefined && isInPlace(spec, observed);
    if (isThere && known.fresh) {
      known.fresh = false;
      known.settled = observed.ifindex;
    }
    // Wait for a macvlan that was created but has not been observed yet.
    const isAwaited = observed === undefined ? known.fresh : spec.name in env.moving;
    const isDue = isThere ? known.settled !== observed.ifindex : !isAwaited;
    if (state.stopping === null && isDue) {
      requestChange(context, spec, preparationSteps(spec, below, observed));
    } else if (observed?.admin === true && !wanted.has(spec.name) && !isMacvlanInUse(context, spec.name)) {
      requestChange(context, spec, [{ do: 'set-link', nic: spec.name, up: false }]);
    }
  }
}

function initialMacvlanState(): MacvlanState {
  return { isChanging: false, fresh: false, settled: 0, refusals: 0, retryAt: 0 };
}

function requestChange(context: TakeoverContext, { name }: MacvlanSpec, steps: KernelNetworkChange[]): void {
  const known = context.state.floating.macvlans[name];
  if (known) known.isChanging = true;
  requestKernelChange(context, { for: 'macvlan', name }, { steps });
}

function preparationSteps(
  { name, nic, mac, v6 }: MacvlanSpec,
  below: NicObservation,
  observed: NicObservation | undefined,
): KernelNetworkChange[] {
  const steps: KernelNetworkChange[] = [];
  if (observed !== undefined && (observed.mac !== mac || observed.below !== nic)) {
    steps.push({ do: 'delete-macvlan', nic: name });
  }
  steps.push({ do: 'add-macvlan', nic: name, below: nic, mac, alias: macvlanAlias(nic, mac) });
  const hasV6 = below.settings['ipv6/conf/{nic}/disable_ipv6'] !== undefined;
  for (const [setting, value] of [...SETTINGS_V4, ...(hasV6 ? settingsV6(v6) : [])]) {
    steps.push({ do: 'set-sysctl', nic: name, name: setting.replace('{nic}', name), value });
  }
  return steps;
}

/**
 * The IPv4 sysctls of a macvlan. Without `arp_ignore` it would answer for every address of the host. `rp_filter` is 2
 * because that overrides `all` = 1, which 0 does not.
 */
const SETTINGS_V4: readonly [string, string][] = [
  ['ipv4/conf/{nic}/arp_ignore', '1'],
  ['ipv4/conf/{nic}/arp_announce', '2'],
  ['ipv4/conf/{nic}/rp_filter', '2'],
];

/**
 * Returns the IPv6 sysctls of a macvlan. It gets no link-local or autoconfigured address, so that only the virtual
 * IPs send from its MAC, and IPv6 is disabled if it has no IPv6 address to hold. MLDv1 is forced because it
 * reports leaving a group once (RFC 2710 section 4). MLDv2 repeats that up to a second later (RFC 3810 section 6.1),
 * when another node may be using the MAC.
 */
function settingsV6(wanted: boolean): [string, string][] {
  return [
    ['ipv6/conf/{nic}/disable_ipv6', wanted ? '0' : '1'],
    ['ipv6/conf/{nic}/addr_gen_mode', '1'],
    ['ipv6/conf/{nic}/accept_ra', '0'],
    ['ipv6/conf/{nic}/autoconf', '0'],
    ['ipv6/conf/{nic}/accept_dad', '0'],
    ['ipv6/conf/{nic}/keep_addr_on_down', '0'],
    ['ipv6/conf/{nic}/force_mld_version', '1'],
  ];
}

/** Handles the kernel's response to a macvlan change. */
export function handleMacvlanChangeResult(context: TakeoverContext, name: string, failure: string | null): void {
  const { state, now } = context;
  const known = state.floating.macvlans[name];
  if (known === undefined) return;
  known.isChanging = false;
  if (failure === null) {
    // Mark the macvlan as newly configured (`fresh`) only if its settings had not been applied to this device before.
    // Merely setting it down does not count.
    known.fresh = known.settled === 0 || context.env.host[name]?.ifindex !== known.settled;
    known.refusals = 0;
    known.retryAt = 0;
    clearTakeoverAlarm(context, `macvlan ${name}`);
    return;
  }
  known.retryAt = now + backOffDelayMs(known.refusals, RETRY_FIRST, RETRY_LONGEST);
  known.refusals++;
  evaluateBy(state.floating, known.retryAt);
  logEvent(context, {
    event: 'switch-failed',
    nic: name,
    cause: 'macvlan',
    evidence: { failure, times: known.refusals },
  });
  raiseTakeoverAlarm(context, `macvlan ${name}`, 'switch-failed', { kind: 'macvlan', nic: name, error: failure });
}

/** Discards the state of a macvlan that has disappeared, or whose NIC has. */
export function forgetMacvlan({ state }: TakeoverContext, name: string): void {
  const known = state.floating.macvlans[name];
  if (known?.isChanging === false) delete state.floating.macvlans[name];
}

/** Deletes the macvlans that an earlier daemon left and this configuration does not need. */
export function removeStaleMacvlans(context: TakeoverContext): void {
  const steps = macvlanDeletionSteps(context, false);
  if (steps.length === 0) return;
  logEvent(context, {
    event: 'mended',
    cause: 'left-by-earlier-run',
    evidence: { macvlans: steps.map(({ nic }) => nic) },
  });
  requestKernelChange(context, { for: 'leftovers', of: 'macvlans' }, { steps });
}

/**
 * Returns the steps that delete baton's macvlans on this node's NICs: the ones that no configured address needs or,
 * with `all`, every one.
 */
export function macvlanDeletionSteps(
  { env }: TakeoverContext,
  all: boolean,
): (KernelNetworkChange & { do: 'delete-macvlan' })[] {
  const needed = new Set(all ? [] : requiredMacvlans(env.cluster, env.self).map(({ name }) => name));
  const there = configuredNicNames(env.self).flatMap((nic) => env.host[nic]?.children ?? []);
  return [...new Set(there)]
    .filter((name) => isMacvlanName(name) && !needed.has(name))
    .map((nic) => ({ do: 'delete-macvlan', nic }));
}

export function macvlansDeadline({ state, now }: TakeoverContext): Ms {
  let at = Infinity;
  for (const { retryAt } of Object.values(state.floating.macvlans)) if (retryAt > now) at = Math.min(at, retryAt);
  return at;
}

/**
 * Returns the MAC under which an address is known while it is on that interface, or null if the interface does not
 * exist.
 */
export function macOfInterface({ env }: TakeoverContext, interfaceName: string | null): string | null {
  return interfaceName === null ? null : (env.host[interfaceName]?.mac ?? null);
}
