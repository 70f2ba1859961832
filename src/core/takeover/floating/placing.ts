/**
 * Floating addresses in the kernel: where each should lie, where it lies or is about to, and the steps between.
 *
 *   wanted place ─┐
 *   ordered ───────┼──difference──▶ change-host ──▶ ordered, until the NIC was looked at after the answer
 *   host ─────────┘
 *
 * What was ordered counts as done for the next difference, since the hands work in order; and as not undone for the
 * question whether the kernel may have the address (rule N5).
 */
import type { ErrorCode } from '../../cause.js';
import type { Step } from '../../action.js';
import { computedOnce } from '../../computed-once.js';
import type { Address, Ms, NicObservation, SwitchFailure } from '../../input.js';
import { clear, journal, raise } from '../account.js';
import { pauseAfter } from '../back-off.js';
import type { Context } from '../context.js';
import { type FloatingAddress, floatingAddresses, floatingOf, placeKey, raisedFloating } from '../floating-address.js';
import { keepRoutes, keepSecondaries, mayHaveTakenAlong } from '../heirs.js';
import { isDead } from '../identity.js';
import { rightPlaceOf } from '../mac/right-place.js';
import { askKernel } from '../pending-changes.js';
import { placesOf } from '../places.js';
import { drop } from '../state.js';
import { hasExpired, lifetimeS, mustRenew } from './lifetime.js';
import type { Ordered } from './state.js';
import { isHeldOff, tampered, wentWithLink } from './tampering.js';

const RETRY_FIRST: Ms = 50;
const RETRY_LONGEST: Ms = 10_000;
/** A look that was promised and does not come is asked for. */
const LOOK_LATE: Ms = 1000;

/** Of the alarm that the kernel refuses something of that address. */
function refusalKey(address: string): string {
  return `floating refused ${address}`;
}

export interface Place {
  nic: string;
  address: Address;
}

/** Address → where it lies once all that was ordered is done. */
function places({ world, state }: Context): Map<string, Place[]> {
  const found = new Map<string, Place[]>();
  const put = (place: Place): void => {
    const known = found.get(place.address.local);
    if (known) known.push(place);
    else found.set(place.address.local, [place]);
  };
  const { ordered } = state.floating;
  for (const nic of placesOf(world)) {
    for (const address of world.host[nic]?.addresses ?? []) {
      if (floatingOf(world.cluster, address.local) && !(placeKey(nic, address) in ordered)) put({ nic, address });
    }
  }
  for (const { nic, address, does } of Object.values(ordered)) if (does === 'add') put({ nic, address });
  return found;
}

/** Puts each of the `served` addresses where it belongs, and takes all others off, but for those of `spared` packages. */
export function placeAddresses(
  context: Context,
  served: ReadonlySet<FloatingAddress>,
  spared: ReadonlySet<string>,
): void {
  const there = places(context);
  const adds: Step[] = [];
  const first: Step[] = [];
  const deletes: Step[] = [];
  const used = new Set<string>();
  const leaving = new Set<string>();
  for (const floating of floatingAddresses(context.world.cluster)) {
    if (spared.has(floating.package)) continue;
    const found = there.get(floating.prefix.address) ?? [];
    const isServed = served.has(floating);
    const nic = isServed ? rightPlaceOf(context, floating) : null;
    const home = isServed ? rightPlaceOf(context, floating, true) : null;
    const kept = found.find((place) => home !== null && isAt(place, home, floating));
    for (const place of found) {
      keepSecondaries(context, place.nic, place.address);
      if (place === kept && !isDead(place.address)) continue;
      if (!takeOff(context, floating, place)) continue;
      if (!isServed) leaving.add(place.address.local);
      (place === kept ? first : deletes).push({ do: 'delete-address', nic: place.nic, address: place.address });
    }
    if (nic === null) {
      if (found.length === 0) clear(context, refusalKey(floating.prefix.address));
      continue;
    }
    used.add(nic);
    const step = kept && !isDead(kept.address) ? renewal(context, floating, kept) : addition(context, floating, nic);
    if (step !== null) adds.push(step);
  }
  keepRoutes(context, leaving);
  order(context, [...first, ...raised(context, used), ...adds, ...deletes]);
}

/** Macvlans are down until they are needed. */
function raised({ world }: Context, used: ReadonlySet<string>): Step[] {
  return [...used]
    .filter((nic) => world.host[nic]?.below !== undefined && !world.host[nic].admin && !(nic in world.moving))
    .map((nic) => ({ do: 'set-link', nic, up: true }));
}

function isAt({ nic, address }: Place, wanted: string, { prefix }: FloatingAddress): boolean {
  if (nic !== wanted || address.local !== prefix.address) return false;
  return address.family === 6 || address.prefixLength === prefix.prefixLength;
}

/** False: not now. */
function takeOff(context: Context, floating: FloatingAddress, { nic, address }: Place): boolean {
  const { state, now } = context;
  const key = placeKey(nic, address);
  const refusal = state.floating.refusals[key];
  if (refusal !== undefined) return now >= refusal.until;
  if (key in state.floating.until || key in state.floating.ordered) return true;
  if (isHeldOff(context, floating)) return false;
  tampered(context, floating, nic, 'put-by-other');
  return true;
}

function stationaryOn({ state }: Context, { net }: FloatingAddress): readonly Address[] {
  return state.nets[net]?.portfolio.addresses ?? [];
}

function addition(context: Context, floating: FloatingAddress, nic: string): Step | null {
  const { state, now } = context;
  const validS = lifetimeS(context);
  if (validS <= 0) return null;
  const address = raisedFloating(floating, validS, stationaryOn(context, floating));
  const key = placeKey(nic, address);
  if ((state.floating.refusals[key]?.until ?? 0) > now) return null;
  const until = state.floating.until[key];
  // It was there by our doing, and neither we nor the kernel took it off.
  if (until !== undefined && !hasExpired(until, now)) {
    if (isHeldOff(context, floating)) return null;
    tampered(context, floating, nic, 'removed-by-other');
  }
  delete state.floating.until[key];
  return { do: 'add-address', nic, address };
}

function renewal(context: Context, floating: FloatingAddress, { nic, address }: Place): Step | null {
  const key = placeKey(nic, address);
  const { refusals, ordered } = context.state.floating;
  // What is under way is judged when it is done, and what was not done is not there.
  if ((ordered[key] !== undefined && ordered[key].outcome !== 'done') || (refusals[key]?.until ?? 0) > context.now)
    return null;
  if (!mustRenew(context, key, nic, address)) return null;
  const renewed = raisedFloating(floating, lifetimeS(context), stationaryOn(context, floating));
  // IPv6 tells addresses apart without their prefix length: it keeps the one that it has.
  return { do: 'add-address', nic, address: { ...renewed, prefixLength: address.prefixLength }, renew: true };
}

function order(context: Context, steps: Step[]): void {
  if (steps.length === 0) return;
  const { state, now } = context;
  const { floating } = state;
  const id = askKernel(
    context,
    { for: 'floating' },
    { steps },
    steps.every((step) => isOffDeadMacvlan(context, step)),
  );
  steps.forEach((step, i) => {
    if (step.do !== 'add-address' && step.do !== 'delete-address') return;
    const { nic, address } = step;
    const key = placeKey(nic, address);
    const does = step.do === 'add-address' ? 'add' : 'delete';
    const renew = step.do === 'add-address' && step.renew === true;
    floating.ordered[key] = { change: id, step: i, nic, address, does, renew, outcome: null, at: now };
    if (does === 'delete') delete floating.until[key];
  });
}

/** It reaches nobody there, and its MAC is tried elsewhere only after this: it comes before the steps of the switch. */
function isOffDeadMacvlan({ world, verdict }: Context, step: Step): boolean {
  const below = step.do === 'delete-address' ? world.host[step.nic]?.below : undefined;
  return below !== undefined && verdict(below).reason === 'carrier';
}

/** The kernel has answered. Returns what lies where it belongs by it. */
export function placed(context: Context, id: number, failed: SwitchFailure | undefined): Place[] {
  const { state, now } = context;
  const { floating } = state;
  const added: Place[] = [];
  for (const [key, ordered] of Object.entries(floating.ordered)) {
    if (ordered.change !== id) continue;
    const isDone = failed === undefined || ordered.step < failed.step;
    if (isDone && ordered.does === 'add') {
      floating.until[key] = ordered.at + (ordered.address.validS ?? 0) * 1000;
      if (!ordered.renew) added.push(ordered);
    } else if (!isDone && ordered.does === 'delete') floating.until[key] = ordered.at;
    if (isDone && ordered.does === 'delete') mayHaveTakenAlong(context, ordered.nic, ordered.address);
    ordered.outcome = isDone ? 'done' : 'failed';
    ordered.at = now;
    if (!isDone) continue;
    delete floating.refusals[key];
    clear(context, refusalKey(ordered.address.local));
  }
  if (failed !== undefined) refuse(context, id, failed);
  return added;
}

/** The refused step is tried again by itself, later each time, and those behind it at once. */
function refuse(context: Context, id: number, failed: SwitchFailure): void {
  const { state, now, world } = context;
  const left = Object.entries(state.floating.ordered).filter(([, x]) => x.change === id && x.outcome === 'failed');
  const guilty = left.filter(([, { step }]) => step === failed.step);
  for (const [key, { nic, address, does }] of guilty.length > 0 ? guilty : left) {
    const times = (state.floating.refusals[key]?.times ?? 0) + 1;
    state.floating.refusals[key] = { times, until: now + pauseAfter(times - 1, RETRY_FIRST, RETRY_LONGEST) };
    const owner = floatingOf(world.cluster, address.local)?.package ?? '';
    const evidence = { does, text: failed.text, times };
    journal(context, {
      event: 'switch-failed',
      nic,
      address: address.local,
      package: owner,
      cause: failed.code as ErrorCode,
      evidence,
    });
    const text = `${does} ${address.local} on ${nic}: ${failed.code} ${failed.text}`.trim();
    raise(context, refusalKey(address.local), 'switch-failed', text);
  }
}

/** These NICs were looked at: what was answered before is seen now, and what ended by itself is forgotten, wherever it belongs by now. */
export function placesSeen(context: Context, nics: readonly string[]): void {
  const { world, state, now } = context;
  const { ordered, until, unlit } = state.floating;
  const looked = new Set(nics);
  for (const [key, { nic, outcome }] of Object.entries(ordered)) {
    if (outcome !== null && looked.has(nic)) delete ordered[key];
  }
  for (const nic of nics) {
    const seen = world.host[nic];
    const ended = Object.keys(until).filter(
      (key) =>
        key.startsWith(`${nic} `) &&
        !(key in ordered) &&
        (hasExpired(until[key]!, now) || wentWithLink(context, seen, key)),
    );
    const kept = new Set(ended.length === 0 ? [] : seen?.addresses.map((address) => placeKey(nic, address)));
    for (const key of ended) if (!kept.has(key)) delete until[key];
    if (unlit?.includes(nic) && (seen === undefined || (seen.admin && seen.carrier)))
      state.floating.unlit = state.floating.unlit!.filter((other) => other !== nic);
  }
}

export function watchPlaces({ state, now, out }: Context): void {
  const late = new Set<string>();
  for (const ordered of Object.values(state.floating.ordered)) {
    if (ordered.outcome === null || now - ordered.at < LOOK_LATE) continue;
    ordered.at = now;
    late.add(ordered.nic);
  }
  if (late.size === 0) return;
  out.push({ kind: 'observe', nics: [...late] });
  drop(state, 'look-late');
}

/**
 * Has the kernel one of them, or may it have? A deletion that it acknowledged is as good as a look (N5): all looks until the
 * next one of that NIC are older. Whoever puts the address back after that is found as at any other time, and meets a gate
 * that does not know it.
 */
export function mayBeThere(
  { world, state }: Pick<Context, 'world' | 'state'>,
  addresses: readonly FloatingAddress[],
): boolean {
  const mine = new Set(addresses.map(({ prefix }) => prefix.address));
  const { ordered } = state.floating;
  const isGone = (known: Ordered | undefined): boolean => known?.does === 'delete' && known.outcome === 'done';
  if (Object.values(ordered).some((known) => mine.has(known.address.local) && !isGone(known))) return true;
  return placesOf(world).some((nic) =>
    world.host[nic]?.addresses.some((address) => mine.has(address.local) && !isGone(ordered[placeKey(nic, address)])),
  );
}

/** Does each lie where it belongs? */
export function areThere(context: Context, addresses: readonly FloatingAddress[]): boolean {
  return addresses.every((floating) => {
    const place = rightPlaceOf(context, floating);
    return place !== null && isThere(context, place, floating);
  });
}

/** Is the address on that NIC, by the newest truth there is? Until a NIC was looked at again that is the outcome of the change. */
export function isThere({ world, state }: Context, nic: string, floating: FloatingAddress): boolean {
  const { address, prefixLength, family } = floating.prefix;
  const key = placeKey(nic, { family, local: address, prefixLength, scope: 0, flags: 0 });
  const ordered = state.floating.ordered[key];
  if (ordered !== undefined) {
    return ordered.does === 'add' && (ordered.outcome === 'done' || ordered.renew);
  }
  const seen = world.host[nic];
  return seen !== undefined && alivePlaces(seen).has(key);
}

/** Asked for each address of a package, and before each frame that announces one. */
const alivePlaces = computedOnce(
  ({ nic, addresses }: NicObservation): ReadonlySet<string> =>
    new Set(addresses.filter((address) => !isDead(address)).map((address) => placeKey(nic, address))),
);

/** When time alone matters; Infinity: never. */
export function placesDeadline({ state, now }: Context): Ms {
  const { refusals, ordered } = state.floating;
  let at = Infinity;
  for (const { until } of Object.values(refusals)) if (until > now) at = Math.min(at, until);
  for (const each of Object.values(ordered)) if (each.outcome !== null) at = Math.min(at, each.at + LOOK_LATE);
  return at;
}
