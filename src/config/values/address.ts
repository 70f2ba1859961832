/** An IP address from the configuration file in canonical form, so that equal addresses are equal strings. */

import { isIP } from 'node:net';
import ip6addr, { type Addr } from 'ip6addr';
import type { IpPrefix } from '../../base/cluster.js';

export interface PlainAddress {
  family: 4 | 6;
  /** The address as a dotted quad or in RFC 5952 form. */
  address: string;
}

/**
 * Compresses the longest run of zero fields. RFC 5952 section 4.2.2 forbids compressing a single zero field, which
 * ip6addr would do.
 */
function compressZeroFields(fields: string): string {
  const parts = fields.split(':');
  let best = { from: 0, length: 1 };
  for (let from = 0; from < parts.length; from++) {
    let length = 0;
    while (parts[from + length] === '0') length++;
    if (length > best.length) best = { from, length };
  }
  if (best.length < 2) return parts.join(':');
  return `${parts.slice(0, best.from).join(':')}::${parts.slice(best.from + best.length).join(':')}`;
}

/** Parses an address, or returns null. ip6addr rejects some valid addresses with a dotted tail, such as `::1.2.3.4`. */
function tryParse(text: string): Addr | null {
  try {
    return ip6addr.parse(text);
  } catch {
    return null;
  }
}

/**
 * Parses an IP address, or returns null if it is invalid. Zones (`%eth0`), octets that look octal (`010.0.0.1`) and
 * IPv4-mapped IPv6 addresses are rejected.
 */
export function parseAddress(text: string): PlainAddress | null {
  const family = isIP(text);
  if (family === 0 || text.includes('%')) return null;
  const parsed = tryParse(text);
  if (!parsed) return null;
  if (family === 4) return { family: 4, address: parsed.toString() };
  if (parsed.kind() === 'ipv4') return null;
  return { family: 6, address: compressZeroFields(parsed.toString({ format: 'v6', zeroElide: false })) };
}

/**
 * Parses a prefix such as `10.77.0.1/24`, or returns null if it is invalid. If `hostLength` is set, a missing length
 * means /32 or /128; otherwise the length is required.
 */
export function parsePrefix(text: string, hostLength: boolean): IpPrefix | null {
  const match = /^([^/]+)(?:\/(\d{1,3}))?$/.exec(text);
  const plain = parseAddress(match?.[1] ?? '');
  if (!match || !plain) return null;
  const longest = plain.family === 4 ? 32 : 128;
  if (match[2] === undefined) return hostLength ? { ...plain, prefixLength: longest } : null;
  const prefixLength = Number(match[2]);
  if (prefixLength < 1 || prefixLength > longest) return null;
  return { ...plain, prefixLength };
}

/** Returns whether the prefix is a single address (/32 or /128), which says nothing about the host's neighbors. */
export function isHostPrefix({ family, prefixLength }: IpPrefix): boolean {
  return prefixLength === (family === 4 ? 32 : 128);
}

/** Returns whether the address lies in the subnet of that prefix. */
export function prefixContains(prefix: IpPrefix, address: string): boolean {
  return ip6addr.createCIDR(prefix.address, prefix.prefixLength).contains(address);
}

/** Returns the prefix's subnet, such as `10.77.0.0/24`. All prefixes in one subnet yield the same string. */
export function subnetCidr({ address, prefixLength }: IpPrefix): string {
  return `${ip6addr.createCIDR(address, prefixLength).address().toString()}/${prefixLength}`;
}

/** Returns the first prefix of each distinct subnet, so that a check on subnets need not be repeated for every node. */
export function firstPrefixPerSubnet(prefixes: readonly IpPrefix[]): IpPrefix[] {
  const subnets = new Map<string, IpPrefix>();
  for (const prefix of prefixes) {
    const subnet = subnetCidr(prefix);
    if (!subnets.has(subnet)) subnets.set(subnet, prefix);
  }
  return [...subnets.values()];
}

/** Returns why a host cannot have this address, as a phrase that follows "is". Returns null if it can. */
export function whyNotHostAddress(prefix: IpPrefix): string | null {
  const { family, address, prefixLength } = prefix;
  if (family === 4) {
    const first = Number(address.split('.')[0]);
    if (first === 0 || first >= 240) return 'a reserved address';
    if (first === 127) return 'a loopback address';
    if (first >= 224) return 'a multicast address';
    if (prefixLength < 31) {
      const net = ip6addr.createCIDR(address, prefixLength);
      if (net.first().toString() !== address && net.broadcast().toString() === address) {
        return 'the broadcast address of its prefix';
      }
      if (net.address().toString() === address) return 'the network address of its prefix';
    }
    return null;
  }
  if (address === '::') return 'the unspecified address';
  if (address === '::1') return 'a loopback address';
  if (address.startsWith('ff')) return 'a multicast address';
  return null;
}

/**
 * Returns why a host cannot have this address, given its own prefix length and that of each of `others` whose subnet
 * contains it. Returns null if it can.
 */
export function whyNotHostAddressInSubnets(prefix: IpPrefix, others: readonly IpPrefix[]): string | null {
  for (const { prefixLength } of [prefix, ...others.filter((other) => prefixContains(other, prefix.address))]) {
    const unfit = whyNotHostAddress({ ...prefix, prefixLength });
    if (unfit !== null) return `${prefix.address}/${prefixLength} is ${unfit}`;
  }
  return null;
}
