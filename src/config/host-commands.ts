/**
 * Builds the commands for the `hostname`, `route` and `rule` resources. Each is idempotent. A failure exits with 2, so
 * that another node may try, and a monitor exits with 7 if the resource is certainly absent.
 */

import type { CommandLine, PackageProgram, PackageResource } from '../base/cluster.js';
import { PACKAGE_ROUTE_PROTOCOL } from '../base/configured/routed.js';
import {
  findRouteDestination,
  parseRoute,
  TYPES_WITHOUT_NEXT_HOP,
  valueAfter,
  type PackageRoute,
} from './values/route.js';

/**
 * The keywords by which `ip route show` and `ip rule show` can filter, each followed by a value. `dev` is excluded,
 * because an interface failover changes it.
 */
const SELECTORS = {
  route: ['table', 'via', 'metric'],
  rule: ['from', 'to', 'fwmark', 'iif', 'oif', 'table', 'lookup', 'pref', 'priority'],
};
/** The tag keeps a failover between NICs from restoring a route that its package has removed. */
const TAG = `proto ${PACKAGE_ROUTE_PROTOCOL}`;
export const IPV6_DEFAULT_METRIC = 1024;

/** Wraps a script in a shell command. This is safe because the schema allows no shell metacharacters in the values. */
const shell = (script: string): CommandLine => ['/bin/sh', '-c', script];

export function hostnameResourceCommands(name: string): PackageProgram['commands'] {
  return {
    start: shell(`hostname ${name} || exit 2`),
    halt: shell('hostname -F /etc/hostname || hostname "$BATON_NODE" || exit 2'),
    monitor: shell(`[ "$(hostname)" = ${name} ] || exit 7`),
  };
}

export function routeResourceCommands(text: string): PackageProgram['commands'] {
  const route = parseRoute(text);
  const ip = `ip -${route.family} route`;
  const tagged = `${TAG} ${route.words.join(' ')}`;
  const own = [TAG, ...selectorsOf(route), ...gatewaySelectorOf(route)].join(' ');
  const hasOwn = `${ip} show ${own} 2>/dev/null | grep -q .`;
  const isThere = route.family === 6 ? `${hasOwn} || { ${hasEqualIpv6Route(route)}; }` : hasOwn;
  // IPv6 merges routes that differ in their gateway, and shows only the protocol of the first. `delete` still finds ours.
  const mayBeMerged = route.family === 6 && route.hops.every(({ via }) => via !== undefined);
  const unmerge = mayBeMerged ? `${ip} delete ${tagged} 2>/dev/null; ` : '';
  return {
    start: shell(`${isThere} || ${ip} append ${tagged} || exit 2`),
    halt: shell(`${unmerge}! ${hasOwn} || ${ip} flush ${own} || exit 2`),
    monitor: shell(`${isThere} || exit 7`),
    // The host's own route is no leftover of the package.
    look: shell(`${hasOwn} || exit 7`),
  };
}

function selectorsOf({ family, words, destination }: PackageRoute): string[] {
  const keys = ['table', 'vrf', 'metric'];
  // An encapsulation has a `tos` of its own.
  if (!words.includes('encap')) keys.push(family === 6 ? 'from' : 'tos');
  return [destination, ...keys.filter((key) => words.includes(key)).map((key) => `${key} ${valueAfter(words, key)}`)];
}

function gatewaySelectorOf({ family, words, hops }: PackageRoute): string[] {
  const { via } = hops[0]!;
  if (via === undefined || words.includes('nexthop')) return [];
  return [family === 4 && via.includes(':') ? `via inet6 ${via}` : `via ${via}`];
}

/** IPv6 refuses a route that the host already has under another protocol. That route serves, and stays the host's. */
function hasEqualIpv6Route(route: PackageRoute): string {
  const { words, hops } = route;
  const metric = valueAfter(words, 'priority') ?? valueAfter(words, 'preference') ?? IPV6_DEFAULT_METRIC;
  const selectors = [...selectorsOf(route), ...(words.includes('metric') ? [] : [`metric ${metric}`])];
  const type = words.find((word) => TYPES_WITHOUT_NEXT_HOP.includes(word)) ?? 'unicast';
  const show = `ip -6 -o route show ${selectors.join(' ')} type ${type} 2>/dev/null`;
  const tests = hops.map(({ via, dev }) => {
    const device = dev === undefined ? 'dev' : `dev ${dev}`;
    return via === undefined ? `grep -vw via | grep -qF ' ${device} '` : `grep -qF ' via ${via} ${device} '`;
  });
  return tests.map((test) => `${show} | ${test}`).join(' && ');
}

/**
 * Returns commands that pass the text to `ip` as it is written. A rule runs them. For a route, they only determine the
 * program's ID and the configuration's digest, which must be equal in all versions.
 */
export function literalRoutingCommands(what: 'route' | 'rule', text: string): PackageProgram['commands'] {
  const tokens = text.split(' nexthop ')[0]!.trim().split(/ +/);
  const ip = `ip ${text.includes(':') ? '-6' : '-4'} ${what}`;
  const selectors = tokens.flatMap((token, i) => (SELECTORS[what].includes(token) ? tokens.slice(i, i + 2) : []));
  if (what === 'route') selectors.unshift(TAG, findRouteDestination(tokens) ?? '');
  const [add, remove] =
    what === 'route' ? [`append ${TAG} ${text}`, `flush ${selectors.join(' ')}`] : [`add ${text}`, `delete ${text}`];
  const isThere = `${ip} show ${selectors.join(' ')} 2>/dev/null | grep -q .`;
  return {
    start: shell(`${isThere} || ${ip} ${add} || exit 2`),
    halt: shell(`! ${isThere} || ${ip} ${remove} || exit 2`),
    monitor: shell(`${isThere} || exit 7`),
  };
}

/** Returns the arguments of a `route` resource. */
export function routeOfResource(resource: PackageResource): string | undefined {
  return resource.kind === 'address' ? undefined : resource.route;
}
