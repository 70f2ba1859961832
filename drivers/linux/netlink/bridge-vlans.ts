/** Reads the VLANs of VLAN-aware bridges and their ports, as `bridge vlan show` does. See include/uapi/linux/if_bridge.h. */

import { readI32, readU16 } from './host-order.js';
import { RTM_GETLINK } from './link.js';
import { attributeMap, attributeU32, decodeAttributes } from './message.js';
import type { RtnetlinkSession } from './session.js';

const AF_BRIDGE = 7;
const IFLA_AF_SPEC = 26;
const IFLA_EXT_MASK = 29;
const IFLA_BRIDGE_VLAN_INFO = 2;
const RTEXT_FILTER_BRVLAN_COMPRESSED = 1 << 2;
const VLAN_FLAG = { pvid: 2, untagged: 4, rangeEnd: 16 };
const FIXED_HEADER_BYTES = 16;

export interface BridgeVlanRange {
  first: number;
  last: number;
  /** Whether frames that enter without a tag belong to this VLAN, and whether its frames leave without one. */
  isPvid: boolean;
  isUntagged: boolean;
}

/** Returns the VLANs by the ifindex of the bridge or port. */
export function dumpBridgeVlans(session: Pick<RtnetlinkSession, 'dump'>): Map<number, BridgeVlanRange[]> {
  const fixed = Buffer.alloc(FIXED_HEADER_BYTES);
  fixed[0] = AF_BRIDGE;
  const request = [fixed, attributeU32(IFLA_EXT_MASK, RTEXT_FILTER_BRVLAN_COMPRESSED)];
  return new Map(session.dump(RTM_GETLINK, request, decodeBridgeVlans));
}

/** Returns the ifindex that a bridge's own link message is about, or undefined for any other link message. */
export function bridgeMessageIfindex(payload: Buffer): number | undefined {
  return payload.length >= FIXED_HEADER_BYTES && payload[0] === AF_BRIDGE ? readI32(payload, 4) : undefined;
}

function decodeBridgeVlans(payload: Buffer): [number, BridgeVlanRange[]] | null {
  const ifindex = bridgeMessageIfindex(payload);
  const entries = attributeMap(payload, FIXED_HEADER_BYTES).get(IFLA_AF_SPEC);
  if (ifindex === undefined || entries === undefined) return null;
  const ranges: BridgeVlanRange[] = [];
  for (const { type, value } of decodeAttributes(entries)) {
    if (type !== IFLA_BRIDGE_VLAN_INFO || value.length < 4) continue;
    const [flags, last] = [readU16(value, 0), readU16(value, 2)];
    const begun = flags & VLAN_FLAG.rangeEnd ? ranges.pop() : undefined;
    const [isPvid, isUntagged] = [(flags & VLAN_FLAG.pvid) !== 0, (flags & VLAN_FLAG.untagged) !== 0];
    ranges.push({ first: begun?.first ?? last, last, isPvid, isUntagged });
  }
  return ranges.length > 0 ? [ifindex, ranges] : null;
}
