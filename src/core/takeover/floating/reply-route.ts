/**
 * Ensures that a virtual IP has a route back to its clients, without which it cannot answer. An address without a
 * prefix length brings no route, so it depends on the node's own addresses and routes. An IPv6 address that no route
 * covers is added as a /64, the size of an IPv6 subnet (RFC 4291 section 2.5.1). IPv4 has no such rule, so baton raises
 * an alarm there, as it does if IPv6 is disabled.
 */

import type { IpPrefix } from '../../../base/cluster.js';
import { isRoutedNet } from '../../../base/configured/routed.js';
import { samePrefix, isLinkLocal } from '../../../base/ip.js';
import type { Ms } from '../../../base/time.js';
import type { Route } from '../../input.js';
import type { UnanswerableCause } from '../../reporting/alarm.js';
import { clearTakeoverAlarm, raiseTakeoverAlarm } from '../alarms.js';
import type { TakeoverContext } from '../context.js';
import { activeNicForNet } from '../host/own-nets.js';
import { IFA_F_NOPREFIXROUTE } from '../nic-config/identity.js';
import type { TakeoverState } from '../state.js';
import { floatingAddressesOfPackage, type FloatingAddress, floatingAddresses } from './floating-address.js';

const SUBNET_LENGTH_6 = 64;
/** The delay before the alarm, because routes are briefly missing while the host boots or restarts its network. */
const ALARM_AFTER: Ms = 5000;

export function isSingle({ family, prefixLength }: Pick<IpPrefix, 'family' | 'prefixLength'>): boolean {
  return prefixLength === (family === 4 ? 32 : 128);
}

/** Returns the virtual IP with the prefix length that it needs on this node. */
export function withPrefixLengthForReplies(context: TakeoverContext, floating: FloatingAddress): FloatingAddress {
  const { prefix } = floating;
  if (prefix.family === 4 || hasReplyRoute(context, floating)) return floating;
  return { ...floating, prefix: { ...prefix, prefixLength: SUBNET_LENGTH_6 } };
}

/**
 * Returns whether the node can reach the address's neighbors, through its own address in their subnet or through any
 * route.
 */
function hasReplyRoute(context: TakeoverContext, floating: FloatingAddress): boolean {
  const { env, state } = context;
  const { package: owner, net, prefix } = floating;
  // On a routed network, the routes to the clients usually belong to a routing daemon, and baton does not record them.
  if (bringsSubnetRoute(context, floating) || isRoutedNet(env.cluster, net)) return true;
  if (isLinkLocal(prefix.address)) return false;
  const contains = (family: 4 | 6, address: string, prefixLength: number): boolean =>
    family === prefix.family &&
    !isSingle({ family, prefixLength }) &&
    samePrefix(address, prefix.address, prefixLength);
  const covers = ({ family, destination }: Route): boolean => {
    const [address = '', length] = destination.split('/');
    return contains(family, address, Number(length));
  };
  const nicConfig = state.nets[net]?.nicConfig;
  if (nicConfig?.addresses.some((own) => contains(own.family, own.local, own.prefixLength))) return true;
  if (Object.values(state.nets).some((each) => each.nicConfig.routes.some(covers))) return true;
  // The subnet route of another package's address leaves with that package, so it does not count.
  return floatingAddressesOfPackage(env.cluster, owner).some(
    (other) =>
      contains(other.prefix.family, other.prefix.address, other.prefix.prefixLength) &&
      bringsSubnetRoute(context, other),
  );
}

/** An IPv4 address that was added beside a DHCP address has no route of its own, and gets none when that lease ends. */
function bringsSubnetRoute(context: TakeoverContext, { net, prefix }: FloatingAddress): boolean {
  if (isSingle(prefix)) return false;
  if (prefix.family === 6 || !lacksOwnAddress(context, net)) return true;
  const added = context.env.host[activeNicForNet(context, net) ?? '']?.addresses.find(
    ({ local }) => local === prefix.address,
  );
  return added === undefined || (added.flags & IFA_F_NOPREFIXROUTE) === 0;
}

function lacksOwnAddress({ state }: TakeoverContext, net: string): boolean {
  return state.nets[net]?.ownAddresses.lackingSince !== undefined;
}

/** Returns why the address could not answer on this node, or null if it could. */
function whyCannotAnswer(context: TakeoverContext, floating: FloatingAddress): UnanswerableCause | null {
  const { env } = context;
  const { net, prefix } = floating;
  const nic = activeNicForNet(context, net);
  if (nic === null) return null;
  if (prefix.family === 6) {
    // A kernel without IPv6 does not have the setting.
    const disabled = env.host[nic]!.settings['ipv6/conf/{nic}/disable_ipv6'];
    return disabled === undefined ? 'no-ipv6' : disabled === '0' ? null : 'ipv6-disabled';
  }
  return hasReplyRoute(context, floating) ? null : 'no-route';
}

/** Returns whether the address is an IPv6 address, and IPv6 is disabled on its interface or in the kernel. */
export function lacksIpv6For(context: TakeoverContext, floating: FloatingAddress): boolean {
  return floating.prefix.family === 6 && whyCannotAnswer(context, floating) !== null;
}

/** Raises an alarm for each virtual IP that this node may have to serve and could not. */
export function raiseMissingReplyRouteAlarms(context: TakeoverContext): void {
  const { env, state, now } = context;
  const mine = new Set(env.cluster.packages.flatMap(({ name, nodes }) => (nodes.includes(env.self.name) ? name : [])));
  const before = state.floating.unanswerable ?? {};
  const since: Record<string, Ms> = {};
  for (const floating of floatingAddresses(env.cluster)) {
    const problem = mine.has(floating.package) ? whyCannotAnswer(context, floating) : null;
    if (problem === null) continue;
    const address = floating.id;
    since[address] = before[address] ?? now;
    if (now < since[address] + ALARM_AFTER) continue;
    raiseTakeoverAlarm(context, `unanswerable ${address}`, 'unsuitable', {
      package: floating.package,
      address,
      cause: problem,
      ...(problem === 'no-route' && lacksOwnAddress(context, floating.net) && { lacksOwnAddress: true }),
      on: activeNicForNet(context, floating.net)!,
    });
  }
  for (const address in before) if (!(address in since)) clearTakeoverAlarm(context, `unanswerable ${address}`);
  if (Object.keys(since).length > 0) state.floating.unanswerable = since;
  else delete state.floating.unanswerable;
}

/** Returns whether the virtual IP has been unable to answer clients for longer than a repair takes. */
export function isUnanswerable({ floating }: TakeoverState, id: string, now: Ms): boolean {
  return now >= (floating.unanswerable?.[id] ?? Infinity) + ALARM_AFTER;
}

/** Returns the time at which the next alarm is due, or Infinity if none is. */
export function nextReplyRouteAlarmAt({ state, now }: TakeoverContext): Ms {
  const due = Object.values(state.floating.unanswerable ?? {}).map((since) => since + ALARM_AFTER);
  return Math.min(...due.filter((at) => at > now));
}
