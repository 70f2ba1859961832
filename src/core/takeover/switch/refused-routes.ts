/**
 * Routes that the kernel does not take on a NIC. One of them must not hold a whole net on a NIC that is dead: the net moves
 * at once without it, an alarm names it, and it is tried again, later each time.
 */
import type { Step } from '../../action.js';
import type { NodeNet } from '../../config/cluster.js';
import type { Ms, SwitchFailure } from '../../input.js';
import { clear, raise } from '../account.js';
import { routeThere } from '../advertised.js';
import { pauseAfter } from '../back-off.js';
import type { Context } from '../context.js';
import { routeText } from '../identity.js';
import type { Portfolio } from '../portfolio.js';
import type { NetState, RefusedRoute } from './state.js';

const RETRY_FIRST: Ms = 30_000;
const RETRY_LONGEST: Ms = 3_600_000;
/** A NIC that refuses more than so many is not fit. */
const REFUSED_MAX = 8;
/** These are said of a NIC, whatever the route. */
const OF_THE_NIC = ['ENODEV', 'ENETDOWN', 'ENOBUFS', 'ENOMEM'];

/** True: that step is what the change failed of, and the next plan does without it. */
export function refuseRoute({ now }: Context, net: NetState, to: string, step: Step, failed: SwitchFailure): boolean {
  if ((step.do !== 'append-route' && step.do !== 'replace-route') || step.route.nic !== to) return false;
  const { destination, nextHops = [] } = step.route;
  if (OF_THE_NIC.includes(failed.code) && nextHops.every((leg) => leg.nic === to)) return false;
  const route = routeText(step.route);
  const known = net.refusedRoutes.find((x) => x.nic === to && x.route === route);
  // The plan had it all the same: another one would, too.
  if (known && known.until > now) return false;
  net.refusedRoutes = net.refusedRoutes.filter((x) => x !== known);
  if (refusedOn(net, to).filter(({ until }) => until > now).length >= REFUSED_MAX) {
    net.refusedRoutes = net.refusedRoutes.filter(({ nic }) => nic !== to);
    return false;
  }
  const times = (known?.times ?? 0) + 1;
  const until = now + pauseAfter(times - 1, RETRY_FIRST, RETRY_LONGEST);
  net.refusedRoutes.push({ nic: to, route, destination, why: `${failed.code} ${failed.text}`.trim(), until, times });
  return true;
}

export function refusedOn({ refusedRoutes }: NetState, on: string): RefusedRoute[] {
  return refusedRoutes.filter(({ nic }) => nic === on);
}

/** What a plan to that NIC is made of now. */
export function withoutRefused(portfolio: Portfolio, own: NodeNet, net: NetState, to: string, now: Ms): Portfolio {
  const refused = refusedOn(net, to).flatMap(({ route, until }) => (until > now ? route : []));
  if (refused.length === 0) return portfolio;
  const routes = portfolio.routes.filter((x) => !refused.includes(routeText(routeThere(x, own.primary, to))));
  return { ...portfolio, routes };
}

/**
 * A plan of that moment was carried out: there is what it did not have to do without. Of the others those count that are still
 * wanted, and the alarm of the net's last switch names them.
 */
export function forgetTaken(context: Context, own: NodeNet, net: NetState, to: string, plannedAt: Ms): void {
  net.refusedRoutes = refusedOn(net, to).filter(({ until }) => until > plannedAt);
  forgetUnwanted(own, net, net.portfolio, to);
  const key = `switch-failed ${net.net}`;
  const lacking = refusedOn(net, to).map(({ destination, why }) => `${destination} (${why})`);
  if (lacking.length === 0) clear(context, key);
  else raise(context, key, 'switch-failed', `${net.net} on ${to} lacks the route ${lacking.join(', ')}`);
}

/** Refused by the active NIC a while ago, and still wanted: to be tried again. */
export function dueAgain(own: NodeNet, net: NetState, wanted: Portfolio, now: Ms): string[] {
  forgetUnwanted(own, net, wanted, net.active);
  return refusedOn(net, net.active).flatMap(({ destination, until }) => (until <= now ? destination : []));
}

function forgetUnwanted(own: NodeNet, net: NetState, { routes }: Portfolio, on: string): void {
  if (net.refusedRoutes.length === 0) return;
  const wanted = new Set(routes.map((x) => routeText(routeThere(x, own.primary, on))));
  net.refusedRoutes = net.refusedRoutes.filter(({ nic, route }) => nic !== on || wanted.has(route));
}
