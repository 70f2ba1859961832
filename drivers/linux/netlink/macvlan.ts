/**
 * Encodes requests that create macvlans (RTM_NEWLINK with IFLA_LINKINFO) and change link settings. See
 * include/uapi/linux/if_link.h and drivers/net/macvlan.c.
 */

import { writeU32 } from './host-order.js';
import { attribute, attributeString, attributeU32, nestedAttribute } from './message.js';

const IFLA_ADDRESS = 1;
const IFLA_IFNAME = 3;
const IFLA_LINK = 5;
const IFLA_LINKINFO = 18;
const IFLA_IFALIAS = 20;
const IFLA_INFO_KIND = 1;
const IFLA_INFO_DATA = 2;
const IFLA_MACVLAN_MODE = 1;
const MACVLAN_MODE_BRIDGE = 4;
const IFF_UP = 1;
const FIXED_HEADER_BYTES = 16;

/** Builds a struct ifinfomsg. The link flags selected by `change` are set to their values in `flags`. */
function fixedPart(ifindex: number, flags = 0, change = 0): Buffer {
  const fixed = Buffer.alloc(FIXED_HEADER_BYTES);
  writeU32(fixed, ifindex, 4);
  writeU32(fixed, flags, 8);
  writeU32(fixed, change, 12);
  return fixed;
}

/**
 * Encodes an RTM_NEWLINK request, to be sent with CREATE and EXCL, for a new macvlan in bridge mode that is initially
 * down.
 */
export function encodeMacvlan(name: string, below: number, mac: Uint8Array): Buffer[] {
  return [
    fixedPart(0),
    attributeString(IFLA_IFNAME, name),
    attributeU32(IFLA_LINK, below),
    attribute(IFLA_ADDRESS, mac),
    nestedAttribute(IFLA_LINKINFO, [
      attributeString(IFLA_INFO_KIND, 'macvlan'),
      nestedAttribute(IFLA_INFO_DATA, [attributeU32(IFLA_MACVLAN_MODE, MACVLAN_MODE_BRIDGE)]),
    ]),
  ];
}

/**
 * Encodes an RTM_NEWLINK request, to be sent without CREATE, that sets a link's alias. The kernel ignores an alias when
 * it creates a link.
 */
export function encodeAlias(name: string, alias: string): Buffer[] {
  return [fixedPart(0), attributeString(IFLA_IFNAME, name), attribute(IFLA_IFALIAS, Buffer.from(alias))];
}

/** Encodes an RTM_NEWLINK request, to be sent without CREATE, that sets a link up or down. */
export function encodeAdminState(ifindex: number, up: boolean): Buffer[] {
  return [fixedPart(ifindex, up ? IFF_UP : 0, IFF_UP)];
}

/** Encodes an RTM_DELLINK request. */
export function encodeLinkDeletion(ifindex: number): Buffer[] {
  return [fixedPart(ifindex)];
}
