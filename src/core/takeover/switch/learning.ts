/**
 * The portfolio of a net follows what the administrator changes on its active NIC. A loss changes nothing in it: baton
 * learns only while that NIC has a link and nothing is suspected. What is new counts at once. What is gone counts only after a
 * settle time, for a network manager may strip a NIC that lost its link before the loss is noticed here.
 */
import type { NodeNet, Prefix } from '../../config/cluster.js';
import { isMacvlanName } from '../../frame/macvlan.js';
import { PACKAGE_ROUTE, type Address, type Ms, type NicObservation, type Route } from '../../input.js';
import { journal, record } from '../account.js';
import { isAdvertised, routeThere } from '../advertised.js';
import type { Context } from '../context.js';
import { floatingOf } from '../floating-address.js';
import { isOfFormerFile, stationary } from '../former-address.js';
import {
  ADDRESS_PROTOCOL,
  addressKey,
  neighbourKey,
  routeKey,
  routeOnNic,
  routeText,
  sortedJson,
} from '../identity.js';
import { netsOfNic, nicsOf } from '../own-nets.js';
import { aged, fateOf, gist, isSamePortfolio, type Portfolio, readPortfolio } from '../portfolio.js';
import { persist } from '../run-record.js';
import { refusedOn } from './refused-routes.js';
import { residentsIn, withoutResidents } from './residents.js';
import type { NetState, Residents } from './state.js';

const SETTLE: Ms = 1000;
/** Routes of one kind that are named; of the others, how many. */
const NAMED_MAX = 5;
const IFA_F_PERMANENT = 0x80;

/** An address of the cluster file as it is raised where it is not there. */
function raised({ family, address, prefixLength }: Prefix): Address {
  return { family, local: address, prefixLength, scope: 0, flags: family === 6 ? 0x02 : 0, protocol: ADDRESS_PROTOCOL };
}

/** Addresses that are defended: those of the cluster file and those that baton moved. */
export function ownedKeys({ state }: Context, own: NodeNet): Set<string> {
  const mine = nicsOf(own);
  const moved = state.ledger.addresses.filter((x) => mine.includes(x.nic)).map((x) => addressKey(x.address));
  return new Set([...own.addresses.map((prefix) => addressKey(raised(prefix))), ...moved]);
}

/** The portfolio with every address of the cluster file in it. */
export function withFile(portfolio: Portfolio, own: NodeNet): Portfolio {
  const known = new Set(portfolio.addresses.map(addressKey));
  const lacking = own.addresses.map(raised).filter((address) => !known.has(addressKey(address)));
  return lacking.length === 0 ? portfolio : { ...portfolio, addresses: [...portfolio.addresses, ...lacking] };
}

/**
 * Two nets may share a standby: what belongs to the other one's portfolio is not this one's, also while that is still on its
 * way here, or not yet seen to be gone.
 */
export function readCarrier(context: Context, own: NodeNet, net: NetState, seen: NicObservation): Portfolio {
  const read = readNet(context, own, net, seen);
  return seen.nic === net.active ? withoutResidents(read, net.residents) : read;
}

/** What that standby has already beside the net that is about to come to it. */
export function residentsOf(context: Context, own: NodeNet, net: NetState, standby: NicObservation): Residents {
  return residentsIn(readNet(context, own, net, standby), net.portfolio);
}

function readNet(context: Context, own: NodeNet, net: NetState, seen: NicObservation): Portfolio {
  const { world, state, now } = context;
  const read = stationary(context, readPortfolio(seen, own.primary, state.seenAt[seen.nic] ?? now));
  const sharing = netsOfNic(world.self, seen.nic);
  if (sharing.length < 2) return read;
  const strangers = sharing.flatMap((other) => (other.net === net.net ? [] : (state.nets[other.net] ?? [])));
  const addresses = new Set(strangers.flatMap((x) => x.portfolio.addresses.map(addressKey)));
  const keyOf = (route: Route): string => `${route.destination} ${route.table} ${route.metric ?? ''}`;
  const theirs = strangers.flatMap((x) => x.portfolio.routes.filter((route) => !isAdvertised(route)));
  const routes = new Set(theirs.map(keyOf));
  return {
    ...read,
    addresses: read.addresses.filter((address) => !addresses.has(addressKey(address))),
    // All nets of one standby have the same routers.
    routes: read.routes.filter((route) => isAdvertised(route) || !routes.has(keyOf(route))),
  };
}

/** Takes over what is on the active NIC. Call only while that is up, and nothing is under way. */
export function learn(context: Context, own: NodeNet, net: NetState, seen: NicObservation): void {
  const { now } = context;
  const before = aged(net.portfolio, now);
  const fresh = readCarrier(context, own, net, seen);
  // Mostly a NIC was looked at for the sake of another one, or of a neighbour of no concern.
  if (isSamePortfolio(before, fresh)) {
    net.missingSince = {};
    net.portfolio = { ...before, at: fresh.at };
    nameUnmoved(context, net, seen);
    return;
  }
  const owned = ownedKeys(context, own);
  const away = net.active !== own.primary;
  const refused = refusedOn(net, net.active).map(({ route }) => route);
  const isRefused = (x: Route): boolean =>
    refused.length > 0 && refused.includes(routeText(routeThere(x, own.primary, net.active)));
  // While an address of ours is gone, the kernel or a rival took its routes along: that is no wish of anybody's.
  const there = new Set(fresh.addresses.map(addressKey));
  const robbed = before.addresses.some((address) => owned.has(addressKey(address)) && !there.has(addressKey(address)));
  const missing: Record<string, Ms> = {};
  const keep = (kind: string, name: string, isOwned: boolean): boolean => {
    if (isOwned || net.linkLost !== null) return true;
    const key = `${kind} ${name}`;
    const since = robbed ? now : (net.missingSince[key] ?? now);
    if (now - since >= SETTLE) return false;
    missing[key] = since;
    return true;
  };
  const merged: Portfolio = {
    at: fresh.at,
    addresses: merge(
      before.addresses,
      fresh.addresses,
      addressKey,
      (x) => keep('address', addressKey(x), owned.has(addressKey(x))),
      away ? asKnown : undefined,
    ),
    // The route of a package is gone because it was halted; if not, its monitor brings it back.
    routes: merge(
      before.routes,
      fresh.routes,
      routeText,
      (x) => x.protocol !== PACKAGE_ROUTE && keep('route', routeText(x), isRefused(x)),
    ),
    neighbours: merge(before.neighbours, fresh.neighbours, neighbourKey, (x) =>
      keep('neighbour', neighbourKey(x), false),
    ),
    groups: merge(
      before.groups,
      fresh.groups,
      (x) => x,
      (x) => keep('group', x, isJoinedByUs(context, own, x)),
    ),
  };
  net.missingSince = missing;
  const changed = gist(net.portfolio) !== gist(merged);
  net.portfolio = merged;
  nameUnmoved(context, net, seen);
  if (changed) {
    record(context, net.net, `portfolio as on ${seen.nic}`, 'observed', {
      addresses: merged.addresses.map((x) => x.local),
      routes: merged.routes.length,
    });
    persist(context);
  }
}

/**
 * Legs of a multipath route that lead over other nets are learnt whatever is wrong here: they move with those nets, and the
 * kernel takes none over a NIC that was left.
 */
export function learnOtherLegs({ world }: Context, own: NodeNet, net: NetState): void {
  const { routes } = net.portfolio;
  if (!routes.some((route) => isShared(route, own.primary))) return;
  const seen = nicsOf(own).flatMap((nic) => {
    const there = world.host[nic]?.routes.filter((route) => isShared(route, nic)) ?? [];
    return there.map((route) => routeOnNic(route, nic, own.primary));
  });
  const keyOf = (route: Route): string =>
    `${routeKey(route)} ${sortedJson(route.nextHops?.filter((leg) => leg.nic === own.primary))}`;
  const known = new Map(seen.map((route) => [keyOf(route), route]));
  const present = routes.map((route) => (isShared(route, own.primary) && known.get(keyOf(route))) || route);
  net.portfolio = {
    ...net.portfolio,
    routes: [...new Map(present.map((route) => [routeText(route), route])).values()],
  };
}

function isShared({ nextHops }: Route, nic: string): boolean {
  return nextHops?.some((leg) => leg.nic !== nic) ?? false;
}

/** On a standby an address wears baton's tag and flags: what it is at home stays known, only its lifetimes go on. */
function asKnown(before: Address, fresh: Address): Address {
  const known: Address = { ...before };
  delete known.validS;
  delete known.preferredS;
  if (fresh.validS !== undefined) known.validS = fresh.validS;
  if (fresh.preferredS !== undefined) known.preferredS = fresh.preferredS;
  return known;
}

/** A group that baton joined for receivers bound to the old NIC stays wanted though no socket shows it. */
function isJoinedByUs({ state }: Context, own: NodeNet, group: string): boolean {
  const mine = nicsOf(own);
  return state.ledger.groups.some((x) => x.group === group && mine.includes(x.nic));
}

/** In the order seen, as long as nothing that is kept is missing; else the known order with what is new behind it. */
function merge<T>(
  before: readonly T[],
  fresh: readonly T[],
  key: (item: T) => string,
  keep: (item: T) => boolean,
  blend: (before: T, fresh: T) => T = (_, x) => x,
): T[] {
  const old = new Map(before.map((item) => [key(item), item]));
  const seen = new Map(fresh.map((item) => [key(item), item]));
  const latest = (name: string, item: T): T => {
    const known = old.get(name);
    return known === undefined ? item : blend(known, item);
  };
  const missing = before.filter((item) => !seen.has(key(item)) && keep(item));
  if (missing.length === 0) return [...seen].map(([name, item]) => latest(name, item));
  const kept = new Set(missing.map(key));
  const known = [...old].filter(([name]) => seen.has(name) || kept.has(name));
  const added = [...seen].filter(([name]) => !old.has(name));
  return [...known.map(([name, item]) => latest(name, seen.get(name) ?? item)), ...added.map(([, item]) => item)];
}

/** A routing daemon may have a whole table of routes here, another one each second: it is named again only when the kinds change. */
function nameUnmoved(context: Context, net: NetState, seen: NicObservation): void {
  const routes = new Map<string, string[]>();
  for (const route of seen.routes) {
    const fate = fateOf(route, seen.addresses);
    if (typeof fate !== 'object') continue;
    const known = routes.get(fate.stays);
    if (known) known.push(route.destination);
    else routes.set(fate.stays, [route.destination]);
  }
  const strange = seen.children.filter((child) => !isMacvlanName(child));
  const children = strange.map((child) => `device ${child} on top of it`);
  const text = [...routes.keys(), ...children].sort().join(', ');
  if (text === net.notMoved) return;
  net.notMoved = text;
  if (text === '') return;
  const kinds = [...routes].map(([why, destinations]) => `${some(destinations)} (${why})`);
  const what = [...kinds, ...children].sort();
  journal(context, { event: 'not-moved', net: net.net, nic: seen.nic, cause: 'not-ours', evidence: { what } });
}

function some(destinations: readonly string[]): string {
  const shown = destinations.slice(0, NAMED_MAX).sort();
  const more = destinations.length - shown.length;
  return `route ${shown.join(', ')}${more > 0 ? ` and ${more} more` : ''}`;
}

/**
 * An IPv4 address with a lifetime is a DHCP client's: it would be taken off the NIC on which that client does not look for it.
 * Or it is a floating address, be it one that the present cluster file does not have any more.
 */
export function dhcpAddressOn(context: Context, seen: NicObservation): Address | undefined {
  return seen.addresses.find(
    (x) =>
      x.family === 4 &&
      x.validS !== undefined &&
      (x.flags & IFA_F_PERMANENT) === 0 &&
      x.protocol !== ADDRESS_PROTOCOL &&
      !floatingOf(context.world.cluster, x.local) &&
      !isOfFormerFile(context, x),
  );
}

/** When a settling removal is due; null: none. */
export function settleAt(net: NetState): Ms | null {
  const times = Object.values(net.missingSince);
  return times.length === 0 ? null : Math.min(...times) + SETTLE;
}
