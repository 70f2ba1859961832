/**
 * Encodes and decodes rtnetlink neighbor messages (RTM_NEWNEIGH, RTM_DELNEIGH, RTM_GETNEIGH). See
 * include/uapi/linux/neighbour.h and RFC 3549 section 3.1.3.
 */

import type { Neighbour } from '../../../src/core/input.js';
import { ipBytesToText, macTextToBytes, macBytesToText } from './address-text.js';
import { requireIpBytes, toAddressFamily, ipVersionOfFamily } from './address.js';
import { readU16, readU32, writeU16, writeU32 } from './host-order.js';
import { readU8Attribute, attribute, attributeMap, attributeU32, attributeU8, NetlinkError } from './message.js';

export const RTM_NEWNEIGH = 28;
export const RTM_DELNEIGH = 29;
export const RTM_GETNEIGH = 30;

export const NTF_PROXY = 0x08;
export const NUD_STALE = 0x04;
export const NUD_PERMANENT = 0x80;
/** The states of a learned entry that can be used for sending: reachable, stale, delay and probe. */
export const NUD_LEARNT = 0x02 | NUD_STALE | 0x08 | 0x10;

const NDA_DST = 1;
const NDA_LLADDR = 2;
const NDA_IFINDEX = 8;
const NDA_PROTOCOL = 12;
const FIXED_HEADER_BYTES = 12;

/**
 * Decodes a neighbor message. Returns null if it is malformed or is neither IPv4 nor IPv6, as with a bridge's
 * forwarding entries. Proxy and unresolved entries have an empty MAC.
 */
export function decodeNeighbour(payload: Buffer): { ifindex: number; neighbour: Neighbour } | null {
  const family = ipVersionOfFamily(payload[0]);
  if (family === null || payload.length < FIXED_HEADER_BYTES) return null;
  const attributes = attributeMap(payload, FIXED_HEADER_BYTES);
  const bytes = attributes.get(NDA_DST);
  const address = bytes?.length === (family === 4 ? 4 : 16) ? ipBytesToText(bytes) : null;
  if (address === null) return null;
  const protocol = readU8Attribute(attributes.get(NDA_PROTOCOL));
  return {
    ifindex: readU32(payload, 4),
    neighbour: {
      family,
      address,
      mac: macBytesToText(attributes.get(NDA_LLADDR) ?? Buffer.alloc(0)),
      state: readU16(payload, 8),
      flags: payload[10] ?? 0,
      ...(protocol && { protocol }),
    },
  };
}

/**
 * Returns the last four bytes of a learned entry's address, without decoding the message. Returns null for a permanent or
 * proxy entry, and if the address is not the first attribute.
 */
export function learnedAddressEnding(payload: Buffer): number | null {
  const end = FIXED_HEADER_BYTES + 4 + (ipVersionOfFamily(payload[0]) === 4 ? 4 : 16);
  if (payload.length < end || readU16(payload, FIXED_HEADER_BYTES + 2) !== NDA_DST) return null;
  return readU16(payload, 8) & NUD_PERMANENT || payload[10]! & NTF_PROXY ? null : payload.readInt32BE(end - 4);
}

/** Encodes a neighbor entry. Throws `NetlinkError` EINVAL for an invalid IP or MAC address. */
export function encodeNeighbour(ifindex: number, neighbour: Neighbour): Buffer[] {
  const { family, address, mac, state, flags, protocol } = neighbour;
  const parts = [fixedPart(toAddressFamily(family), ifindex, state, flags)];
  parts.push(attribute(NDA_DST, requireIpBytes(address, family)));
  if (mac !== '') {
    const bytes = macTextToBytes(mac);
    if (bytes === null) throw new NetlinkError('EINVAL', `${JSON.stringify(mac)} is not a MAC address`);
    parts.push(attribute(NDA_LLADDR, bytes));
  }
  if (protocol) parts.push(attributeU8(NDA_PROTOCOL, protocol));
  return parts;
}

function fixedPart(family: number, ifindex: number, state: number, flags: number): Buffer {
  const fixed = Buffer.alloc(FIXED_HEADER_BYTES);
  fixed[0] = family;
  writeU32(fixed, ifindex, 4);
  writeU16(fixed, state, 8);
  fixed[10] = flags;
  return fixed;
}

/**
 * Encodes a dump request for either regular or proxy entries, which are separate tables. An `ifindex` of 0 selects all
 * links.
 */
export function encodeNeighbourDump(family: 4 | 6, ifindex: number, proxy: boolean): Buffer[] {
  const parts = [fixedPart(toAddressFamily(family), 0, 0, proxy ? NTF_PROXY : 0)];
  if (ifindex !== 0) parts.push(attributeU32(NDA_IFINDEX, ifindex));
  return parts;
}
