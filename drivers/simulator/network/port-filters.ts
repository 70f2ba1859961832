/** Simulates the limits of a network that affect only some frames: filters and the MTU. */

import { ETHERNET_HEADER_LENGTH, ETHERTYPE_POLL } from '../../../src/core/wire/ethernet.js';
import { decodePathTestFrame } from '../../../src/core/wire/path-test.js';
import type { Frame } from '../wire.js';

/** The length of a full-size frame on a network with the standard MTU. */
const FULL_FRAME_BYTES = ETHERNET_HEADER_LENGTH + 1500;

/** Returns whether a node has sent the frame with another host's source IP address. */
export function hasForeignSource({ isRelayedByNode, bytes }: Frame): boolean {
  return isRelayedByNode === true || decodePathTestFrame(bytes) !== null;
}

/** Returns whether the frame is for a group of hosts, but is no broadcast. */
export function isMulticast({ destination }: Frame): boolean {
  return destination !== 'ff:ff:ff:ff:ff:ff' && (parseInt(destination.slice(0, 2), 16) & 1) === 1;
}

export function isTcpOrUdp({ packet, datagram, etherType }: Frame): boolean {
  return packet
    ? packet.what === 'segment' || packet.what === 'datagram'
    : datagram !== undefined && etherType !== ETHERTYPE_POLL;
}

/** Returns the length of a frame. Application packets have none, but relayed data counts as an upload at full size. */
export function frameLength({ isRelayedByNode, packet, bytes }: Frame): number {
  if (packet?.length !== undefined) return ETHERNET_HEADER_LENGTH + packet.length;
  return isRelayedByNode && packet?.segment?.flag === 'data' ? FULL_FRAME_BYTES : bytes.length;
}
