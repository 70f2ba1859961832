/**
 * Encodes and decodes rtnetlink link messages (RTM_NEWLINK, RTM_DELLINK, RTM_GETLINK). See include/uapi/linux/if_link.h
 * and RFC 3549 section 3.1.1.
 */

import { macBytesToText } from './address-text.js';
import { readI32, readU16, readU32, writeU32 } from './host-order.js';
import { decodeLinkInfo, encodeActivePortInfo, type LinkInfo } from './link-info.js';
import {
  nestedAttribute,
  readStringAttribute,
  readU32Attribute,
  attribute,
  attributeMap,
  attributeString,
  attributeU32,
} from './message.js';

export const RTM_NEWLINK = 16;
export const RTM_DELLINK = 17;
export const RTM_GETLINK = 18;

const IFLA_ADDRESS = 1;
const IFLA_IFNAME = 3;
const IFLA_MTU = 4;
const IFLA_LINK = 5;
const IFLA_MASTER = 10;
const IFLA_LINKINFO = 18;
const IFLA_IFALIAS = 20;
const IFLA_EXT_MASK = 29;
const IFLA_LINK_NETNSID = 37;
const RTEXT_FILTER_SKIP_STATS = 1 << 3;

const IFF_UP = 0x1;
const IFF_LOOPBACK = 0x8;
const IFF_NOARP = 0x80;
const IFF_LOWER_UP = 0x10000;
const FIXED_HEADER_BYTES = 16;

export interface Link extends LinkInfo {
  ifindex: number;
  name: string;
  mac: string;
  mtu: number;
  /** The link's ARPHRD_* type, where 1 is Ethernet. */
  linkType: number;
  /** The link's free-text alias (`ip link set alias`). */
  alias?: string;
  /** The ifindex of the bridge, bond, team or VRF that this link is a port of. */
  master?: number;
  /**
   * The ifindex of the lower link (for a VLAN or macvlan) or of the veth peer, if that link is in this network
   * namespace.
   */
  below?: number;
  admin: boolean;
  carrier: boolean;
  /** This is set if the link does not announce its addresses: `lo`, a dummy, a tunnel, or a NIC with ARP disabled. */
  silent?: true;
}

/**
 * Decodes a link message. Returns null if it is malformed or is a bridge's own message about a port, where RTM_DELLINK
 * means that the port left the bridge rather than that the link is gone.
 */
export function decodeLink(payload: Buffer): Link | null {
  if (payload.length < FIXED_HEADER_BYTES || payload[0] !== 0) return null;
  const attributes = attributeMap(payload, FIXED_HEADER_BYTES);
  const name = readStringAttribute(attributes.get(IFLA_IFNAME));
  if (name === undefined) return null;
  const flags = readU32(payload, 8);
  const alias = readStringAttribute(attributes.get(IFLA_IFALIAS));
  const master = readU32Attribute(attributes.get(IFLA_MASTER));
  const below = attributes.has(IFLA_LINK_NETNSID) ? undefined : readU32Attribute(attributes.get(IFLA_LINK));
  return {
    ifindex: readI32(payload, 4),
    name,
    mac: macBytesToText(attributes.get(IFLA_ADDRESS) ?? Buffer.alloc(0)),
    mtu: readU32Attribute(attributes.get(IFLA_MTU)) ?? 0,
    linkType: readU16(payload, 2),
    ...decodeLinkInfo(attributes.get(IFLA_LINKINFO)),
    ...(alias && { alias }),
    ...(master && { master }),
    ...(below && { below }),
    admin: (flags & IFF_UP) !== 0,
    carrier: (flags & IFF_LOWER_UP) !== 0,
    ...((flags & (IFF_LOOPBACK | IFF_NOARP)) !== 0 && { silent: true }),
  };
}

function fixedPart(ifindex: number): Buffer {
  const fixed = Buffer.alloc(FIXED_HEADER_BYTES);
  writeU32(fixed, ifindex, 4);
  return fixed;
}

/** Encodes a request to dump all links without their statistics, which would make each message four times as long. */
export function encodeLinkDump(): Buffer[] {
  return [fixedPart(0), attributeU32(IFLA_EXT_MASK, RTEXT_FILTER_SKIP_STATS)];
}

/** Encodes a request for one link by name, which Linux supports since 2.6.33. */
export function encodeLinkByName(name: string): Buffer[] {
  return [fixedPart(0), attributeString(IFLA_IFNAME, name), attributeU32(IFLA_EXT_MASK, RTEXT_FILTER_SKIP_STATS)];
}

/** Encodes an RTM_NEWLINK request, to be sent without CREATE, that changes an existing link's MAC address. */
export function encodeMacChange(ifindex: number, mac: Uint8Array): Buffer[] {
  return [fixedPart(ifindex), attribute(IFLA_ADDRESS, mac)];
}

/** Encodes an RTM_NEWLINK request, to be sent without CREATE, that makes a port the active one of its bond. */
export function encodeActivePortChange(bondIfindex: number, portIfindex: number): Buffer[] {
  return [fixedPart(bondIfindex), nestedAttribute(IFLA_LINKINFO, encodeActivePortInfo(portIfindex))];
}
