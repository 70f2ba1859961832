/**
 * Macvlans: a floating address with a MAC of its own lies on one, on the active NIC of its net. They are made at start,
 * set down, on every NIC that may ever need one: down they are not on the wire, and a takeover only sets one up.
 *
 *   missing ──add-macvlan, settings──▶ down ──set-link up, add-address──▶ up ──delete-address, set-link down──▶ down
 *
 * Mode `bridge`: macvlans of containers on the same NIC reach the address; `private` and `vepa` keep them from it, and
 * `passthru` takes the whole NIC. Answers leave by the routes of the net, under the NIC's own MAC: that needs no second
 * table of routes, and uses the neighbours that the NIC knows already. The net learns the MAC from ARP, neighbour
 * discovery and announcements, which leave under it.
 */
import type { Step } from '../../action.js';
import { isMacvlanName, macvlanAlias, macvlanName } from '../../frame/macvlan.js';
import { hasNic, nicNames } from '../../health/place.js';
import type { Ms, NicObservation } from '../../input.js';
import { clear, journal, raise } from '../account.js';
import { pauseAfter } from '../back-off.js';
import type { Context } from '../context.js';
import { floatingOf, placeKey } from '../floating-address.js';
import type { Ordered } from '../floating/state.js';
import { askKernel } from '../pending-changes.js';
import { type Macvlan, macvlansOf } from '../places.js';
import type { MacvlanState } from './state.js';

const RETRY_FIRST: Ms = 100;
const RETRY_LONGEST: Ms = 60_000;

/** Is it there as it should be, made by this run or known to it? */
export function isPrepared({ world, state }: Context, name: string): boolean {
  const one = macvlansOf(world.cluster, world.self).find((known) => known.name === name);
  const seen = world.host[name];
  if (one === undefined || seen === undefined || !isInPlace(one, seen)) return false;
  return state.floating.macvlans[name]?.settled === seen.ifindex;
}

/** Is it on its NIC, under its MAC? The name of that NIC may have passed to another card since it was made. */
function isInPlace({ nic, mac }: Macvlan, seen: NicObservation): boolean {
  return seen.below === nic && seen.mac === mac;
}

/** Does it carry a floating address, or is it about to? */
export function isInUse({ world, state }: Context, name: string): boolean {
  const { ordered } = state.floating;
  // A deletion that the kernel acknowledged is as good as a look.
  const isGone = (known: Ordered | undefined): boolean => known?.does === 'delete' && known.outcome === 'done';
  if (Object.values(ordered).some((known) => known.nic === name && !isGone(known))) return true;
  const there = world.host[name]?.addresses.filter(({ local }) => floatingOf(world.cluster, local)) ?? [];
  return there.some((address) => !isGone(ordered[placeKey(name, address)]));
}

/**
 * No NIC of this node but the one of `name` sends under that MAC: none has an address to speak from. One without carrier
 * counts too: that may be back at any moment, before the poll sees it. So does one that has left the cluster file, until its
 * macvlan is gone.
 */
export function isSilentElsewhere(context: Context, mac: string, name: string): boolean {
  const { cluster, self } = context.world;
  const { places } = context.state.former;
  if (places.some((nic) => !hasNic(self, nic) && places.includes(macvlanName(nic, mac)))) return false;
  const others = macvlansOf(cluster, self).filter((one) => one.mac === mac && one.name !== name);
  return !others.some((one) => isInUse(context, one.name));
}

/** Makes those that are missing, and sets down those that nobody needs. `wanted`: on which floating addresses belong now. */
export function tendMacvlans(context: Context, wanted: ReadonlySet<string>): void {
  const { world, state, now } = context;
  for (const one of macvlansOf(world.cluster, world.self)) {
    const below = world.host[one.nic];
    if (below === undefined) continue;
    const known = (state.floating.macvlans[one.name] ??= unknown());
    const seen = world.host[one.name];
    if (known.isChanging || now < known.retryAt) continue;
    const isThere = seen !== undefined && isInPlace(one, seen);
    if (isThere && known.fresh) {
      known.fresh = false;
      known.settled = seen.ifindex;
    }
    // What was made and not looked at since is waited for.
    const isAwaited = seen === undefined ? known.fresh : one.name in world.moving;
    const isDue = isThere ? known.settled !== seen.ifindex : !isAwaited;
    if (state.stopping === null && isDue) order(context, one, preparation(one, below, seen));
    else if (seen?.admin === true && !wanted.has(one.name) && !isInUse(context, one.name))
      order(context, one, [{ do: 'set-link', nic: one.name, up: false }]);
  }
}

function unknown(): MacvlanState {
  return { isChanging: false, fresh: false, settled: 0, refusals: 0, retryAt: 0 };
}

function order(context: Context, { name }: Macvlan, steps: Step[]): void {
  const known = context.state.floating.macvlans[name];
  if (known) known.isChanging = true;
  askKernel(context, { for: 'macvlan', name }, { steps });
}

function preparation({ name, nic, mac, v6 }: Macvlan, below: NicObservation, seen: NicObservation | undefined): Step[] {
  const steps: Step[] = [];
  if (seen !== undefined && (seen.mac !== mac || seen.below !== nic)) steps.push({ do: 'delete-macvlan', nic: name });
  steps.push({ do: 'add-macvlan', nic: name, below: nic, mac, alias: macvlanAlias(nic, mac) });
  const hasV6 = below.settings['ipv6/conf/{nic}/disable_ipv6'] !== undefined;
  for (const [setting, value] of [...SETTINGS_V4, ...(hasV6 ? settingsV6(v6) : [])])
    steps.push({ do: 'set-sysctl', nic: name, name: setting.replace('{nic}', name), value });
  return steps;
}

/** Without `arp_ignore` it answers for every address of the host; `rp_filter` 2 beats `all` = 1, which 0 does not. */
const SETTINGS_V4: readonly [string, string][] = [
  ['ipv4/conf/{nic}/arp_ignore', '1'],
  ['ipv4/conf/{nic}/arp_announce', '2'],
  ['ipv4/conf/{nic}/rp_filter', '2'],
];

/**
 * No address by itself, neither link-local nor autoconfigured, so that nothing speaks under the MAC but what answers for
 * floating addresses. Without an IPv6 address to carry, no IPv6 at all. MLDv1 says once that a group is left (RFC 2710
 * section 4), MLDv2 again up to a second later (RFC 3810 section 6.1), when another node may speak under the MAC.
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

/** The kernel has answered. */
export function macvlanChanged(context: Context, name: string, failure: string | null): void {
  const { state, now } = context;
  const known = state.floating.macvlans[name];
  if (known === undefined) return;
  known.isChanging = false;
  if (failure === null) {
    // Setting one down settles nothing; what is settled stays so.
    known.fresh = known.settled === 0 || context.world.host[name]?.ifindex !== known.settled;
    known.refusals = 0;
    known.retryAt = 0;
    clear(context, `macvlan ${name}`);
    return;
  }
  known.retryAt = now + pauseAfter(known.refusals, RETRY_FIRST, RETRY_LONGEST);
  known.refusals++;
  state.floating.lookAt = Math.min(state.floating.lookAt ?? Infinity, known.retryAt);
  journal(context, {
    event: 'switch-failed',
    nic: name,
    cause: 'macvlan',
    evidence: { failure, times: known.refusals },
  });
  raise(context, `macvlan ${name}`, 'switch-failed', `the macvlan ${name}: ${failure}`);
}

/** It is gone, or its NIC is. */
export function forgetMacvlan({ state }: Context, name: string): void {
  const known = state.floating.macvlans[name];
  if (known?.isChanging === false) delete state.floating.macvlans[name];
}

/** Those that an earlier run left and that this cluster file does not know. */
export function clearMacvlans(context: Context): void {
  const steps = superfluous(context, false);
  if (steps.length === 0) return;
  journal(context, {
    event: 'mended',
    cause: 'left-by-earlier-run',
    evidence: { macvlans: steps.map(({ nic }) => nic) },
  });
  askKernel(context, { for: 'leftovers', of: 'macvlans' }, { steps });
}

/** Macvlans of baton's on NICs of this node that no address of the file needs, and with `all` the others too. */
export function superfluous({ world }: Context, all: boolean): (Step & { do: 'delete-macvlan' })[] {
  const needed = new Set(all ? [] : macvlansOf(world.cluster, world.self).map(({ name }) => name));
  const there = nicNames(world.self).flatMap((nic) => world.host[nic]?.children ?? []);
  return [...new Set(there)]
    .filter((name) => isMacvlanName(name) && !needed.has(name))
    .map((nic) => ({ do: 'delete-macvlan', nic }));
}

export function macvlansDeadline({ state, now }: Context): Ms {
  let at = Infinity;
  for (const { retryAt } of Object.values(state.floating.macvlans)) if (retryAt > now) at = Math.min(at, retryAt);
  return at;
}

/** The MAC under which the address is to be known while it lies on `place`; null: that place is not there. */
export function macAt({ world }: Context, place: string | null): string | null {
  return place === null ? null : (world.host[place]?.mac ?? null);
}
