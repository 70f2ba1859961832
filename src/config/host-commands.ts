/**
 * Builds the commands for the `hostname`, `route` and `rule` resources. Each is idempotent. A failure exits with 2, so
 * that another node may try, and a monitor exits with 7 if the resource is certainly absent.
 */
import { PACKAGE_ROUTE_PROTOCOL } from '../core/input.js';
import type { CommandLine, PackageProgram, PackageResource } from './cluster.js';

/**
 * The keywords by which `ip route show` and `ip rule show` can filter, each followed by a value. `dev` is excluded,
 * because an interface failover changes it.
 */
const SELECTORS = {
  route: ['table', 'via', 'metric'],
  rule: ['from', 'to', 'fwmark', 'iif', 'oif', 'table', 'lookup', 'pref', 'priority'],
};
/** The keywords that are followed by an address other than the route's destination. */
const BEFORE_OTHER_ADDRESS = ['via', 'inet', 'inet6', 'src', 'dev'];

/** Wraps a script in a shell command. This is safe because the schema allows no shell metacharacters in the values. */
const shell = (script: string): CommandLine => ['/bin/sh', '-c', script];

export function hostnameResourceCommands(name: string): PackageProgram['commands'] {
  return {
    start: shell(`hostname ${name} || exit 2`),
    halt: shell('hostname -F /etc/hostname || hostname "$BATON_NODE" || exit 2'),
    monitor: shell(`[ "$(hostname)" = ${name} ] || exit 7`),
  };
}

/** Returns the destination among the arguments of a route, or undefined if there is none. */
export function findRouteDestination(tokens: readonly string[]): string | undefined {
  return tokens.find(
    (token, i) => /^default$|^[\da-f]*[.:/]/i.test(token) && !BEFORE_OTHER_ADDRESS.includes(tokens[i - 1] ?? ''),
  );
}

export function routingResourceCommands(what: 'route' | 'rule', text: string): PackageProgram['commands'] {
  const tokens = text.split(' nexthop ')[0]!.trim().split(/ +/);
  const ip = `ip ${text.includes(':') ? '-6' : '-4'} ${what}`;
  const selectors = tokens.flatMap((token, i) => (SELECTORS[what].includes(token) ? tokens.slice(i, i + 2) : []));
  // Tag the route with baton's routing protocol number, so that a failover between NICs does not restore a route that
  // its package has removed.
  const tag = `proto ${PACKAGE_ROUTE_PROTOCOL}`;
  if (what === 'route') selectors.unshift(tag, findRouteDestination(tokens) ?? '');
  const [add, remove] =
    what === 'route' ? [`append ${tag} ${text}`, `flush ${selectors.join(' ')}`] : [`add ${text}`, `delete ${text}`];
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
