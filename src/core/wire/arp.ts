/**
 * Encodes and decodes ARP for IPv4 over Ethernet (RFC 826). Fields have their RFC names, so `ar$sha` is `sha`.
 *
 * Announcements are sent in two forms, because hosts differ in which they learn from: the request form of RFC 5227
 * section 2.3, and a reply whose target is the sender itself. (Linux ignores a reply to the zero or broadcast MAC
 * within one second of the entry's last update.)
 */

import { ipBytes, readIpv4, UNSPECIFIED_V4 } from '../../base/ip.js';
import { encodeEthernet, ETHERNET_HEADER_LENGTH, ETHERTYPE_ARP, ETHERTYPE_IPV4 } from './ethernet.js';
import { BROADCAST_MAC, isMulticastMac, MAC_ZERO, readMac, writeMac } from './mac.js';

const HARDWARE_ETHERNET = 1;
const REQUEST = 1;
const REPLY = 2;
export const ARP_LENGTH = 28;

export interface ArpPacket {
  op: 'request' | 'reply';
  /** The hardware and protocol addresses of the sender and the target. */
  sha: string;
  spa: string;
  tha: string;
  tpa: string;
}

export type ArpDropReason = 'arp-short' | 'arp-hardware' | 'arp-protocol' | 'arp-operation' | 'arp-sender-group';

/** Decodes the payload of an Ethernet frame as ARP. Any bytes after the packet are padding. */
export function decodeArp(payload: Uint8Array): ArpPacket | ArpDropReason {
  if (payload.length < ARP_LENGTH) return 'arp-short';
  const uint16At = (offset: number): number => ((payload[offset] ?? 0) << 8) | (payload[offset + 1] ?? 0);
  if (uint16At(0) !== HARDWARE_ETHERNET || payload[4] !== 6) return 'arp-hardware';
  if (uint16At(2) !== ETHERTYPE_IPV4 || payload[5] !== 4) return 'arp-protocol';
  const op = uint16At(6);
  if (op !== REQUEST && op !== REPLY) return 'arp-operation';
  const sha = readMac(payload, 8);
  if (isMulticastMac(sha)) return 'arp-sender-group';
  return {
    op: op === REQUEST ? 'request' : 'reply',
    sha,
    spa: readIpv4(payload, 14),
    tha: readMac(payload, 18),
    tpa: readIpv4(payload, 24),
  };
}

export function encodeArp(arp: ArpPacket): Uint8Array {
  const bytes = new Uint8Array(ARP_LENGTH);
  bytes.set([
    0,
    HARDWARE_ETHERNET,
    ETHERTYPE_IPV4 >> 8,
    ETHERTYPE_IPV4 & 0xff,
    6,
    4,
    0,
    arp.op === 'request' ? REQUEST : REPLY,
  ]);
  writeMac(bytes, 8, arp.sha);
  bytes.set(ipBytes(arp.spa), 14);
  writeMac(bytes, 18, arp.tha);
  bytes.set(ipBytes(arp.tpa), 24);
  return bytes;
}

function buildArpFrame(destination: string, arp: ArpPacket): Uint8Array {
  return encodeEthernet({ destination, source: arp.sha, etherType: ETHERTYPE_ARP, payload: encodeArp(arp) });
}

/** Builds an Ethernet frame with an ARP request for `tpa`. A unicast polls a known host (RFC 1122 section 2.3.2.1). */
export function arpRequest(sha: string, spa: string, tpa: string, destination = BROADCAST_MAC): Uint8Array {
  return buildArpFrame(destination, { op: 'request', sha, spa, tha: MAC_ZERO, tpa });
}

/** Builds a unicast Ethernet frame with an ARP reply that maps `spa` to `sha`. */
export function arpReply(sha: string, spa: string, tha: string, tpa: string): Uint8Array {
  return buildArpFrame(tha, { op: 'reply', sha, spa, tha, tpa });
}

/**
 * Builds an Ethernet frame with an ARP probe: a request whose sender address is all zeros, so that it pollutes no cache
 * (RFC 5227 sections 1.1 and 2.1.1).
 */
export function arpProbe(sha: string, tpa: string, destination?: string): Uint8Array {
  return arpRequest(sha, UNSPECIFIED_V4, tpa, destination);
}

/** Builds a broadcast Ethernet frame with a gratuitous ARP in request form (RFC 5227 section 2.3). */
export function gratuitousArpRequest(sha: string, address: string): Uint8Array {
  return buildArpFrame(BROADCAST_MAC, { op: 'request', sha, spa: address, tha: MAC_ZERO, tpa: address });
}

/** Builds a broadcast Ethernet frame with a gratuitous ARP in reply form, with the sender's own MAC as the target. */
export function gratuitousArpReply(sha: string, address: string): Uint8Array {
  return buildArpFrame(BROADCAST_MAC, { op: 'reply', sha, spa: address, tha: sha, tpa: address });
}

/**
 * Returns whether an ARP frame is a probe, which has a zero sender address (RFC 5227 section 1.1). Nothing else in the
 * frame is validated.
 */
export function isArpProbeFrame(frame: Uint8Array): boolean {
  const spaAt = ETHERNET_HEADER_LENGTH + 14;
  return !frame[spaAt] && !frame[spaAt + 1] && !frame[spaAt + 2] && !frame[spaAt + 3];
}

/** Returns whether an ARP frame has the reply opcode. Nothing else in the frame is validated. */
export function isArpReplyFrame(frame: Uint8Array): boolean {
  return frame[ETHERNET_HEADER_LENGTH + 7] === REPLY;
}

/** Returns whether the packet is a gratuitous ARP: its sender and target addresses are equal and it is not a probe. */
export function isGratuitousArp(arp: ArpPacket): boolean {
  return arp.spa === arp.tpa && arp.spa !== UNSPECIFIED_V4;
}
