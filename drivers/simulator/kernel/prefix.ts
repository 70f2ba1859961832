/** Handles IP prefixes in the canonical text form that routes and addresses use. */

import { formatIp, ipBytes, ipFamily, samePrefix } from '../../../src/base/ip.js';

export interface IpPrefix {
  family: 4 | 6;
  base: string;
  length: number;
}

const known = new Map<string, IpPrefix>();

/** Parses a prefix such as `10.77.0.0/24`. An address without a length is a host prefix. */
export function parseNetwork(text: string): IpPrefix {
  const found = known.get(text);
  if (found) return found;
  const [base, length] = text.split('/') as [string, string | undefined];
  const family = ipFamily(base);
  const network = { family, base, length: length === undefined ? (family === 4 ? 32 : 128) : Number(length) };
  known.set(text, network);
  return network;
}

export function prefixContains(destination: string, address: string): boolean {
  const network = parseNetwork(destination);
  return network.family === ipFamily(address) && samePrefix(network.base, address, network.length);
}

/** Returns the prefix that contains the address: `10.77.0.1` and 24 give `10.77.0.0/24`. */
export function networkPrefix(address: string, length: number): string {
  const bytes = ipBytes(address);
  for (let i = 0; i < bytes.length; i++) bytes[i]! &= 0xff & (0xff00 >> Math.min(8, Math.max(0, length - i * 8)));
  return `${formatIp(bytes)}/${length}`;
}

/** Returns the link-local address that the kernel derives from a MAC (RFC 4291 appendix A). */
export function linkLocalFromMac(mac: string): string {
  const octets = mac.split(':').map((octet) => parseInt(octet, 16));
  octets[0]! ^= 2;
  const id = [...octets.slice(0, 3), 0xff, 0xfe, ...octets.slice(3)];
  return formatIp(Uint8Array.from([0xfe, 0x80, 0, 0, 0, 0, 0, 0, ...id]));
}
