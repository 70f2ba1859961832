/** Finds the `route` resources that no kernel can accept. Such a route fails its whole package on every node. */
import { isLinkLocal } from '../../core/wire/ip.js';
import type { Cluster } from '../cluster.js';
import { findRouteDestination, routeOfResource } from '../host-commands.js';
import { NEWER_RULE, type ConfigFinding } from '../problem.js';
import { parseAddress, parsePrefix, subnetCidr } from '../values/address.js';

/** The types of route that need no next hop. */
const WITHOUT_NEXT_HOP = ['blackhole', 'unreachable', 'prohibit', 'throw', 'nhid'];

export interface NextHop {
  via: string | undefined;
  dev: string | undefined;
  isOnLink: boolean;
}

const valueOf = (words: readonly string[], key: string): string | undefined =>
  words.includes(key) ? (words[words.indexOf(key) + 1] ?? '') : undefined;

export function nextHopsOf(route: string): NextHop[] {
  const [first, ...hops] = route.split(/ +nexthop +/);
  return (hops.length > 0 ? hops : [first!]).map((hop) => {
    const words = hop.split(/ +/).filter((word) => word !== 'inet' && word !== 'inet6');
    const dev = valueOf(words, 'dev') ?? valueOf(words, 'oif');
    return { via: valueOf(words, 'via'), dev, isOnLink: words.includes('onlink') };
  });
}

export function checkRouteResources({ packages }: Cluster): ConfigFinding[] {
  return packages.flatMap(({ name, resources }) =>
    resources.flatMap((resource, i): ConfigFinding[] => {
      const route = routeOfResource(resource);
      const why = route === undefined ? null : whyKernelRejects(route);
      if (why === null) return [];
      const text = `the kernel cannot add the route "${route}", because ${why}`;
      return [{ path: ['packages', name, 'resources', i, 'route'], text, ...NEWER_RULE }];
    }),
  );
}

function whyKernelRejects(route: string): string | null {
  const words = route.trim().split(/ +/);
  // An encapsulation has addresses and keywords of its own.
  if (words.includes('encap')) return null;
  const hops = nextHopsOf(route);
  const destination = findRouteDestination(words)!;
  const [network = '', length = '0'] = destination.split('/');
  // The program `ip` also accepts abbreviated networks, such as 10/8.
  const isAbbreviated = destination === 'default' || /^\d+(?:\.\d+){0,2}$/.test(network);
  const addresses = [isAbbreviated ? undefined : network, valueOf(words, 'src'), ...hops.map(({ via }) => via)];
  const isIpv6 = route.includes(':');
  for (const address of addresses.filter((it) => it !== undefined)) {
    const family = parseAddress(address)?.family;
    if (family === undefined && !address.startsWith('::ffff:')) return `"${address}" is not an IP address`;
    if (family === 4 && isIpv6) return 'it mixes IPv4 and IPv6 addresses';
  }
  if (!(Number(length) <= (isIpv6 ? 128 : 32))) return `${length} is not a valid prefix length`;
  const prefix = isIpv6 ? null : parsePrefix(destination, false);
  if (prefix !== null && subnetCidr(prefix) !== destination)
    return `its destination is not the start of a network; write ${subnetCidr(prefix)}`;
  if (!/^(?:\d+|0x[\da-f]+)$/i.test(valueOf(words, 'metric') ?? '0')) return 'its metric is not a number';
  for (const { via, dev, isOnLink } of hops) {
    if (dev !== undefined) continue;
    if (via === undefined && !words.some((word) => WITHOUT_NEXT_HOP.includes(word)))
      return 'it has neither "via" nor "dev"';
    if (via !== undefined && (isOnLink || (isIpv6 && isLinkLocal(via))))
      return `the gateway ${via} needs an interface; add it, as in "via ${via} dev eth0"`;
  }
  return null;
}
