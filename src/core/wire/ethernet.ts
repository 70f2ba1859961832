/** Encodes and decodes Ethernet II frames (IEEE 802.3 clause 3.2), without the preamble and FCS. */

import { isMulticastMac, readMac, writeMac } from './mac.js';

export const ETHERTYPE_IPV4 = 0x0800;
export const ETHERTYPE_ARP = 0x0806;
export const ETHERTYPE_IPV6 = 0x86dd;
/** The EtherType of baton's poll frames, which is Local Experimental EtherType 1 (IEEE 802-2014, 9.2.3). */
export const ETHERTYPE_POLL = 0x88b5;
/** The second EtherType for local experiments. */
export const ETHERTYPE_MEMBER_POLL = 0x88b6;

export const ETHERNET_HEADER_LENGTH = 14;
/** The smallest EtherType. A smaller value in that field is a length, not a type. */
const ETHERTYPE_MIN = 0x0600;

export interface EthernetFrame {
  destination: string;
  source: string;
  etherType: number;
  /** The payload, as a view into the frame's bytes. It may end with padding. */
  payload: Uint8Array;
}

export type EthernetDropReason = 'ethernet-short' | 'ethernet-not-a-type' | 'ethernet-source-group';

/** Returns the frame's EtherType, or 0 if the frame is too short to have one. */
export function readEtherType(bytes: Uint8Array): number {
  return ((bytes[12] ?? 0) << 8) | (bytes[13] ?? 0);
}

/** Decodes an Ethernet frame without copying its payload. */
export function decodeEthernet(bytes: Uint8Array): EthernetFrame | EthernetDropReason {
  if (bytes.length < ETHERNET_HEADER_LENGTH) return 'ethernet-short';
  const etherType = ((bytes[12] ?? 0) << 8) | (bytes[13] ?? 0);
  if (etherType < ETHERTYPE_MIN) return 'ethernet-not-a-type';
  const source = readMac(bytes, 6);
  if (isMulticastMac(source)) return 'ethernet-source-group';
  return { destination: readMac(bytes, 0), source, etherType, payload: bytes.subarray(ETHERNET_HEADER_LENGTH) };
}

export function encodeEthernet(frame: EthernetFrame): Uint8Array {
  const bytes = new Uint8Array(ethernetLength(frame));
  writeMac(bytes, 0, frame.destination);
  writeMac(bytes, 6, frame.source);
  bytes[12] = frame.etherType >> 8;
  bytes[13] = frame.etherType & 0xff;
  bytes.set(frame.payload, ETHERNET_HEADER_LENGTH);
  return bytes;
}

export function ethernetLength(frame: EthernetFrame): number {
  return ETHERNET_HEADER_LENGTH + frame.payload.length;
}
