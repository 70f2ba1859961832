/**
 * Encodes and decodes rtnetlink address messages (RTM_NEWADDR, RTM_DELADDR, RTM_GETADDR). See
 * include/uapi/linux/if_addr.h and RFC 3549 section 3.1.2.
 */

import type { Address } from '../../../src/core/input.js';
import { ipTextToBytes, ipBytesToText } from './address-text.js';
import { readU32, writeU32 } from './host-order.js';
import {
  readStringAttribute,
  readU32Attribute,
  readU8Attribute,
  attribute,
  attributeMap,
  attributeString,
  attributeU32,
  attributeU8,
  NetlinkError,
} from './message.js';

export const RTM_NEWADDR = 20;
export const RTM_DELADDR = 21;
export const RTM_GETADDR = 22;

export const AF_INET = 2;
export const AF_INET6 = 10;

const IFA_ADDRESS = 1;
const IFA_LOCAL = 2;
const IFA_LABEL = 3;
const IFA_BROADCAST = 4;
const IFA_CACHEINFO = 6;
const IFA_FLAGS = 8;
const IFA_RT_PRIORITY = 9;
const IFA_PROTO = 11;
const FOREVER = 0xffffffff;
const FIXED_HEADER_BYTES = 8;

export const toAddressFamily = (family: 4 | 6) => (family === 4 ? AF_INET : AF_INET6);

/** Converts an AF_* number to 4 or 6, or returns null for any other address family. */
export function ipVersionOfFamily(number: number | undefined): 4 | 6 | null {
  return number === AF_INET ? 4 : number === AF_INET6 ? 6 : null;
}

/** Parses an IP address of the given family, or throws a `NetlinkError` that quotes the invalid text. */
export function requireIpBytes(text: string, family?: 4 | 6): Buffer {
  const bytes = ipTextToBytes(text);
  if (bytes === null || (family !== undefined && bytes.length !== (family === 4 ? 4 : 16))) {
    throw new NetlinkError('EINVAL', `${JSON.stringify(text)} is not an IPv${family ?? '4 or IPv6'} address`);
  }
  return bytes;
}

/** Decodes an address message. Returns null if it is malformed or is neither IPv4 nor IPv6. */
export function decodeAddress(payload: Buffer): { ifindex: number; address: Address } | null {
  const family = ipVersionOfFamily(payload[0]);
  if (family === null || payload.length < FIXED_HEADER_BYTES) return null;
  const attributes = attributeMap(payload, FIXED_HEADER_BYTES);
  const text = (type: number) => decodeIpAttribute(attributes.get(type), family);
  const far = text(IFA_ADDRESS);
  const local = text(IFA_LOCAL) ?? far;
  if (local === null) return null;
  const label = readStringAttribute(attributes.get(IFA_LABEL));
  const broadcast = text(IFA_BROADCAST);
  const protocol = readU8Attribute(attributes.get(IFA_PROTO));
  const metric = readU32Attribute(attributes.get(IFA_RT_PRIORITY));
  return {
    ifindex: readU32(payload, 4),
    address: {
      family,
      local,
      prefixLength: payload[1] ?? 0,
      ...(far !== null && far !== local && { peer: far }),
      ...(broadcast !== null && { broadcast }),
      ...(label !== undefined && { label }),
      scope: payload[3] ?? 0,
      flags: readU32Attribute(attributes.get(IFA_FLAGS)) ?? payload[2] ?? 0,
      ...lifetimes(attributes.get(IFA_CACHEINFO)),
      ...(protocol && { protocol }),
      ...(metric && { metric }),
    },
  };
}

function decodeIpAttribute(value: Buffer | undefined, family: 4 | 6): string | null {
  return value !== undefined && value.length === (family === 4 ? 4 : 16) ? ipBytesToText(value) : null;
}

/** Decodes a struct ifa_cacheinfo, which holds the preferred lifetime, the valid lifetime and two timestamps. */
function lifetimes(info: Buffer | undefined): Pick<Address, 'validS' | 'preferredS'> {
  if (info === undefined || info.length < 8) return {};
  const preferredS = readU32(info, 0);
  const validS = readU32(info, 4);
  return { ...(validS !== FOREVER && { validS }), ...(preferredS !== FOREVER && { preferredS }) };
}

/**
 * Encodes every field as given, so the caller must remove flags that may not be requested. Throws `NetlinkError` EINVAL
 * for an invalid address.
 */
export function encodeAddress(ifindex: number, address: Address): Buffer[] {
  const { family, label, broadcast, peer, protocol, metric, validS, preferredS } = address;
  const fixed = Buffer.alloc(FIXED_HEADER_BYTES);
  fixed[0] = toAddressFamily(family);
  fixed[1] = address.prefixLength;
  fixed[2] = address.flags & 0xff;
  fixed[3] = address.scope;
  writeU32(fixed, ifindex, 4);
  const local = requireIpBytes(address.local, family);
  const parts = [fixed, attribute(IFA_LOCAL, local)];
  parts.push(attribute(IFA_ADDRESS, peer === undefined ? local : requireIpBytes(peer, family)));
  if (broadcast !== undefined) parts.push(attribute(IFA_BROADCAST, requireIpBytes(broadcast, family)));
  if (label !== undefined) parts.push(attributeString(IFA_LABEL, label));
  parts.push(attributeU32(IFA_FLAGS, address.flags));
  if (validS !== undefined || preferredS !== undefined) {
    const info = Buffer.alloc(16);
    writeU32(info, preferredS ?? validS ?? FOREVER, 0);
    writeU32(info, validS ?? FOREVER, 4);
    parts.push(attribute(IFA_CACHEINFO, info));
  }
  if (protocol) parts.push(attributeU8(IFA_PROTO, protocol));
  if (metric) parts.push(attributeU32(IFA_RT_PRIORITY, metric));
  return parts;
}

/**
 * Encodes a dump request for one family. An `ifindex` of 0 selects all links, and other values work only if the socket
 * uses strict checking.
 */
export function encodeAddressDump(family: 4 | 6, ifindex: number): Buffer[] {
  const fixed = Buffer.alloc(FIXED_HEADER_BYTES);
  fixed[0] = toAddressFamily(family);
  writeU32(fixed, ifindex, 4);
  return [fixed];
}
