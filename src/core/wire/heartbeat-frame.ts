/**
 * Wraps a heartbeat in an Ethernet frame, for a network on which a node has no IP address. The frame has the EtherType
 * and the destination of a poll frame, and its payload is: version 1 · length 2 · heartbeat.
 */

import { encodeEthernet, ETHERNET_HEADER_LENGTH, ETHERTYPE_POLL, readEtherType } from './ethernet.js';
import { numberAt, putNumber } from './octet.js';
import { POLL_MULTICAST_MAC } from './poll.js';

/** The source and destination address of a heartbeat that does not travel over IP. */
export const NO_ADDRESS = '';
const VERSION = 3;
const HEADER_LENGTH = 3;

export function encodeHeartbeatFrame(source: string, heartbeat: Uint8Array): Uint8Array {
  const payload = new Uint8Array(HEADER_LENGTH + heartbeat.length);
  payload[0] = VERSION;
  putNumber(payload, 1, heartbeat.length, 2);
  payload.set(heartbeat, HEADER_LENGTH);
  return encodeEthernet({ destination: POLL_MULTICAST_MAC, source, etherType: ETHERTYPE_POLL, payload });
}

/** Returns a copy of the heartbeat, or null for any other frame. */
export function decodeHeartbeatFrame(frame: Uint8Array): Uint8Array | null {
  const start = ETHERNET_HEADER_LENGTH + HEADER_LENGTH;
  if (frame[ETHERNET_HEADER_LENGTH] !== VERSION || readEtherType(frame) !== ETHERTYPE_POLL) return null;
  const end = start + numberAt(frame, ETHERNET_HEADER_LENGTH + 1, 2);
  return end > start && end <= frame.length ? frame.slice(start, end) : null;
}
