/**
 * Puts right what something else did to the addresses that baton defends: an address is gone from its NIC, or
 * appears on another NIC of the net, or a network manager has put a moved route back on the old NIC. This is done at once. If
 * the same thing happens again and again, baton waits longer each time, and raises an alarm.
 */
import type { Cause } from '../../cause.js';
import type { NodeNet } from '../../config/cluster.js';
import { PACKAGE_ROUTE, type NicObservation, type Route } from '../../input.js';
import { clear, raise } from '../account.js';
import { routeThere } from '../advertised.js';
import { holdOff, QUIET } from '../back-off.js';
import type { Context } from '../context.js';
import { isOfFormerFile } from '../former-address.js';
import { addressKey, isDead, routeKey, routeOnNic, routeText } from '../identity.js';
import { othersOf } from '../own-nets.js';
import { aged, type Portfolio } from '../portfolio.js';
import { begin } from './change.js';
import { asksAgain, duplicatesOf, tellDuplicates } from './duplicate.js';
import { fitting } from './fitting.js';
import { isBeingConfigured, joined, latecomers } from './latecomers.js';
import { ownedKeys } from './learning.js';
import { dueAgain, forgetTaken } from './refused-routes.js';
import type { NetState } from './state.js';

interface Damage {
  /** Defended addresses that the active NIC lacks. */
  missing: string[];
  /** Away from home: routes that baton put on the active NIC and that are gone. */
  lost: string[];
  /** Defended addresses and moved routes that lie on other NICs of the net. */
  astray: string[];
  /** Multicast groups that the last run of the daemon had joined on the active NIC: memberships end with their process. */
  ended: string[];
  /** What the kernel dropped with the link of the active NIC: IPv6 addresses that have an end, and routes. */
  dropped: string[];
  /** Routes that the active NIC refused, and that are to be tried again. */
  refused: string[];
  /** IPv6 addresses that another machine had, too, and that are to be asked for again. */
  disputed: string[];
  /** Away from home: what came to the primary for the first time, and is the net's. */
  late: string[];
}

/** Begins a change if something is to be mended and the back-off allows it. `active` is not down. */
export function mend(context: Context, own: NodeNet, net: NetState, active: NicObservation): boolean {
  const { now } = context;
  const { mending } = net;
  if (mending.times > 0 && now >= mending.holdUntil + QUIET) {
    mending.times = 0;
    clear(context, `rival ${net.net}`);
  }
  const late = latecomers(context, own, net);
  const known = joined(context, own, net, late);
  const wanted = defended(context, own, known, active);
  const found = damage(context, own, net, active, wanted);
  if (found.missing.length === 0) net.served = true;
  if (isBeingConfigured(context, own, net) && found.missing.length === 0) return false;
  sortOut(found, net, late);
  excuseLink(found, net);
  const byOthers = [...found.missing, ...found.lost, ...(net.leftOn == null ? found.astray : [])];
  const ofOurs = [
    ...found.astray,
    ...found.dropped,
    ...found.ended,
    ...found.refused,
    ...found.disputed,
    ...found.late,
  ];
  if (byOthers.length + ofOurs.length === 0 || now < mending.holdUntil || now < net.retryAt) return false;
  net.portfolio = known;
  const cause = causeOf(found, net);
  const wish = { kind: 'mend', to: active, cause, portfolio: wanted, evidence: {}, operator: null } as const;
  if (!begin(context, own, net, wish)) {
    // Somebody else put there what was refused.
    if (found.refused.length > 0) forgetTaken(context, own, net, active.nic, now);
    return false;
  }
  if (net.served && byOthers.length > 0) count(context, net, byOthers);
  return true;
}

/** What the host's configuration brings for the first time is nobody's rivalry. */
function sortOut(found: Damage, { configuredFrom }: NetState, late: readonly Route[]): void {
  const isFirst = (what: string): boolean =>
    configuredFrom !== null || late.some(({ destination }) => destination === what);
  found.late = [...new Set([...found.astray.filter(isFirst), ...late.map(({ destination }) => destination)])];
  found.astray = found.astray.filter((what) => !isFirst(what));
}

/** IPv4 addresses stay on a NIC that is set down, unless somebody takes them off. */
function excuseLink(found: Damage, { linkLost }: NetState): void {
  if (linkLost === null) return;
  found.dropped = [...found.missing.filter((key) => key.includes(':')), ...found.lost];
  found.missing = found.missing.filter((key) => !key.includes(':'));
  found.lost = [];
}

function causeOf({ missing, lost, astray, dropped, refused, disputed, late }: Damage, net: NetState): Cause {
  if (missing.length > 0) return net.served ? 'removed-by-other' : 'raised-at-start';
  if (astray.length > 0) return net.leftOn == null ? 'put-back-by-other' : 'not-taken-back';
  if (lost.length > 0) return 'removed-by-other';
  if (dropped.length > 0) return 'dropped-with-link';
  if (late.length > 0) return 'configured-late';
  if (refused.length > 0) return 'refused-before';
  return disputed.length > 0 ? 'asked-again' : 'raised-at-start';
}

function count(context: Context, net: NetState, what: string[]): void {
  const { mending } = net;
  mending.times++;
  mending.lastAt = context.now;
  const { holdUntil, isAlarming } = holdOff(mending.times, context.now);
  mending.holdUntil = holdUntil;
  if (isAlarming) {
    raise(
      context,
      `rival ${net.net}`,
      'rival-manager',
      `something else keeps changing ${what.join(', ')} on ${net.active}`,
    );
  }
}

/** The portfolio but for what is not defended and not there: that may be the administrator's wish. */
function defended(context: Context, own: NodeNet, known: Portfolio, active: NicObservation): Portfolio {
  const owned = ownedKeys(context, own);
  const there = new Set(active.addresses.map(addressKey));
  const portfolio = fitting(aged(known, context.now), active);
  const given = portfolio.addresses.filter((x) => !owned.has(addressKey(x)) && !there.has(addressKey(x)));
  if (given.length === 0) return portfolio;
  const gone = new Set(given.map((x) => x.local));
  return {
    ...portfolio,
    addresses: portfolio.addresses.filter((x) => !given.includes(x)),
    routes: portfolio.routes.filter((x) => x.preferredSource === undefined || !gone.has(x.preferredSource)),
  };
}

/**
 * A network manager that replaces a route takes it from the standby, and loses it with the address that is taken off its
 * NIC again: then it is on neither.
 */
function movedRoutesLost({ state }: Context, own: NodeNet, active: NicObservation, wanted: Portfolio): string[] {
  const keyOn = (route: Route): string => routeKey(routeThere(route, own.primary, active.nic));
  const there = new Set(active.routes.map(routeKey));
  // The route of a package is watched by its monitor, and goes with its halt.
  const ours = state.ledger.routes.filter(({ protocol }) => protocol !== PACKAGE_ROUTE);
  const moved = new Set(ours.filter((route) => isOver(route, active.nic)).map(routeKey));
  return wanted.routes.filter((x) => moved.has(keyOn(x)) && !there.has(keyOn(x))).map((x) => x.destination);
}

function isOver(route: Route, nic: string): boolean {
  return route.nic === nic || (route.nextHops ?? []).some((leg) => leg.nic === nic);
}

function damage(context: Context, own: NodeNet, net: NetState, active: NicObservation, wanted: Portfolio): Damage {
  const owned = ownedKeys(context, own);
  // One that was a floating address before is on its way out, and comes back as this node's own.
  const alive = new Set(active.addresses.filter((x) => !isDead(x) && !isOfFormerFile(context, x)).map(addressKey));
  const defendedKeys = wanted.addresses.map(addressKey).filter((key) => owned.has(key));
  const duplicate = duplicatesOf(context, own);
  tellDuplicates(context, net, active, duplicate);
  const missing = defendedKeys.filter((key) => !alive.has(key) && !duplicate.includes(key));
  const lost: string[] = [];
  const ended: string[] = [];
  const others = othersOf(context.world, own, active.nic);
  const elsewhere = new Set(others.flatMap((seen) => seen.addresses.map(addressKey)));
  const astray = defendedKeys.filter((key) => elsewhere.has(key));
  // At home a route on a standby is somebody else's affair; away from home it is ours, put back.
  if (net.active !== own.primary) {
    lost.push(...movedRoutesLost(context, own, active, wanted));
    const joined = context.state.ledger.groups.flatMap(({ nic, group }) => (nic === active.nic ? [group] : []));
    ended.push(...joined.filter((group) => wanted.groups.includes(group) && !active.groups.includes(group)));
    const moved = new Set(wanted.routes.map((route) => routeText(routeThere(route, own.primary, active.nic))));
    for (const { nic, routes } of others) {
      for (const route of routes) {
        if (moved.has(routeText(routeOnNic(route, nic, active.nic)))) astray.push(route.destination);
      }
    }
  }
  const disputed = asksAgain(context, net) ? duplicate : [];
  const refused = dueAgain(own, net, wanted, context.now);
  return { missing, lost, astray, dropped: [], ended, refused, disputed, late: [] };
}
