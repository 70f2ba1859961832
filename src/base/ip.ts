/**
 * Converts IP addresses between their 4 or 16 bytes on the wire and the canonical text that is used everywhere else
 * (RFC 5952 for IPv6).
 */

export const UNSPECIFIED_V4 = '0.0.0.0';
export const UNSPECIFIED_V6 = '::';
/** The IPv6 link-local all-nodes multicast address (RFC 4291 section 2.7.1). */
export const ALL_NODES_MULTICAST = 'ff02::1';

const DOT = 0x2e;
const DIGIT_0 = 0x30;
const GROUP = /^[0-9a-f]{1,4}$/i;

/**
 * Parses an IP address without zone or prefix length. Returns 4 bytes for IPv4, 16 bytes for IPv6, and null for any
 * other text.
 */
export function parseIp(text: string): Uint8Array | null {
  return text.includes(':') ? parseV6(text) : parseV4(text);
}

/**
 * Returns the bytes of an IP address that is known to be valid. Throws an Error for any other text, because that
 * indicates a bug rather than bad input.
 */
export function ipBytes(text: string): Uint8Array {
  const bytes = parseIp(text);
  if (bytes === null) throw new Error(`"${text}" is not an IP address`);
  return bytes;
}

/** Formats 4 or 16 bytes as a canonical IP address. */
export function formatIp(bytes: Uint8Array): string {
  return bytes.length === 4 ? readIpv4(bytes, 0) : formatV6(bytes);
}

/** Formats the IPv4 address at `offset`. All four bytes must be within the array. */
export function readIpv4(from: Uint8Array, offset: number): string {
  return `${from[offset]!}.${from[offset + 1]!}.${from[offset + 2]!}.${from[offset + 3]!}`;
}

export function ipFamily(text: string): 4 | 6 {
  return text.includes(':') ? 6 : 4;
}

/** Returns whether the address is an IPv6 link-local one (fe80::/10). */
export function isLinkLocal(address: string): boolean {
  return address[4] === ':' && /^fe[89ab][\da-f]:/i.test(address);
}

/**
 * Qualifies a link-local address with the name of its network or interface, as in `fe80::1%lan` (RFC 4007 section 11).
 * Any other address is unique without a zone, and is returned unchanged.
 */
export function withZone(address: string, zone: string): string {
  return isLinkLocal(address) ? `${address}%${zone}` : address;
}

export function withoutZone(address: string): string {
  const at = address.indexOf('%');
  return at < 0 ? address : address.slice(0, at);
}

/**
 * Returns the solicited-node multicast group in which the owner of `address` listens for solicitations (RFC 4291
 * section 2.7.1).
 */
export function solicitedNodeAddress(address: string): string {
  const group = ipBytes('ff02::1:ff00:0');
  group.set(ipBytes(address).subarray(13), 13);
  return formatIp(group);
}

/** Returns the Ethernet MAC address of an IP multicast group (RFC 1112 section 6.4, RFC 2464 section 7). */
export function multicastMacAddress(group: string): string {
  const bytes = ipBytes(group);
  const mac =
    bytes.length === 4
      ? [0x01, 0x00, 0x5e, (bytes[1] ?? 0) & 0x7f, bytes[2] ?? 0, bytes[3] ?? 0]
      : [0x33, 0x33, ...bytes.subarray(12)];
  return mac.map((octet) => octet.toString(16).padStart(2, '0')).join(':');
}

/** Returns the IPv6 link-local address that a MAC address yields (RFC 4291 appendix A). */
export function linkLocalAddressOfMac(mac: string): string {
  const [first = 0, ...rest] = mac.split(':').map((octet) => parseInt(octet, 16));
  return formatIp(
    Uint8Array.of(0xfe, 0x80, 0, 0, 0, 0, 0, 0, first ^ 2, ...rest.slice(0, 2), 0xff, 0xfe, ...rest.slice(2)),
  );
}

/**
 * Returns whether the first `prefixLength` bits of two addresses are equal. Addresses of different families never
 * match.
 */
export function samePrefix(first: string, second: string, prefixLength: number): boolean {
  const [v4, otherV4] = [ipv4Number(first), ipv4Number(second)];
  if (v4 !== null && otherV4 !== null) return Math.clz32(v4 ^ otherV4) >= Math.min(32, prefixLength);
  const a = ipBytes(first);
  const b = ipBytes(second);
  if (a.length !== b.length) return false;
  for (let i = 0; i * 8 < prefixLength; i++) {
    const mask = 0xff & (0xff00 >> Math.min(8, prefixLength - i * 8));
    if (((a[i] ?? 0) & mask) !== ((b[i] ?? 0) & mask)) return false;
  }
  return true;
}

function parseV4(text: string): Uint8Array | null {
  const value = ipv4Number(text);
  return value === null ? null : Uint8Array.of(value >> 24, value >> 16, value >> 8, value);
}

/**
 * Returns the 32 bits of an IPv4 address, or null for other text, including octets with a leading zero. It works digit
 * by digit for speed, because the simulator calls it for every frame and route.
 */
function ipv4Number(text: string): number | null {
  let bits = 0;
  let octets = 0;
  let digits = 0;
  let value = 0;
  for (let i = 0; i <= text.length; i++) {
    const code = i < text.length ? text.charCodeAt(i) : DOT;
    if (code === DOT) {
      if (digits === 0 || ++octets > 4) return null;
      bits = (bits << 8) | value;
      digits = 0;
      value = 0;
      continue;
    }
    if (code < DIGIT_0 || code > DIGIT_0 + 9 || (digits > 0 && value === 0)) return null;
    value = value * 10 + code - DIGIT_0;
    if (++digits > 3 || value > 255) return null;
  }
  return octets === 4 ? bits : null;
}

function parseV6(text: string): Uint8Array | null {
  const halves = text.split('::');
  if (halves.length > 2) return null;
  const head = parseGroups(halves[0] ?? '', halves.length === 1);
  const tail = halves.length === 2 ? parseGroups(halves[1] ?? '', true) : [];
  if (head === null || tail === null) return null;
  const known = head.length + tail.length;
  // RFC 5952 section 4.2.2: "::" replaces at least one group, and an address without it must have all eight groups.
  if (halves.length === 1 ? known !== 16 : known > 14) return null;
  const bytes = new Uint8Array(16);
  bytes.set(head);
  bytes.set(tail, 16 - tail.length);
  return bytes;
}

/**
 * Parses colon-separated groups such as `fd77:0:1` into bytes. At the end of an address, the last group may be a dotted
 * IPv4 address (RFC 4291 section 2.2).
 */
function parseGroups(text: string, atEnd: boolean): number[] | null {
  if (text === '') return [];
  const groups = text.split(':');
  const bytes: number[] = [];
  for (const [i, group] of groups.entries()) {
    if (GROUP.test(group)) {
      const value = parseInt(group, 16);
      bytes.push(value >> 8, value & 0xff);
      continue;
    }
    const dotted = atEnd && i === groups.length - 1 ? parseV4(group) : null;
    if (dotted === null) return null;
    bytes.push(...dotted);
  }
  return bytes;
}

function formatV6(bytes: Uint8Array): string {
  const groups = Array.from({ length: 8 }, (_, i) => ((bytes[2 * i] ?? 0) << 8) | (bytes[2 * i + 1] ?? 0));
  const zeros = longestZeros(groups);
  // RFC 5952 section 5: an IPv4-mapped address shows its IPv4 part in dotted form.
  const mapped = groups.slice(0, 5).every((group) => group === 0) && groups[5] === 0xffff;
  if (mapped) return `::ffff:${bytes.subarray(12).join('.')}`;
  const text = groups.map((group) => group.toString(16));
  if (zeros.length < 2) return text.join(':');
  return `${text.slice(0, zeros.start).join(':')}::${text.slice(zeros.start + zeros.length).join(':')}`;
}

/** Returns the longest run of zero groups, or the first if several are equally long (RFC 5952 section 4.2.3). */
function longestZeros(groups: number[]): { start: number; length: number } {
  let best = { start: 0, length: 0 };
  let start = 0;
  for (const [i, group] of groups.entries()) {
    if (group !== 0) start = i + 1;
    else if (i + 1 - start > best.length) best = { start, length: i + 1 - start };
  }
  return best;
}
