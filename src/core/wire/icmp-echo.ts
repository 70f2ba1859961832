/** Encodes and decodes whole Ethernet frames with an ICMP or ICMPv6 echo message (RFC 792, RFC 4443 section 4). */

import { formatIp, ipBytes, ipFamily } from '../../base/ip.js';
import { checksum, checksumV6 } from './checksum.js';
import { encodeEthernet, ETHERNET_HEADER_LENGTH, ETHERTYPE_IPV4, ETHERTYPE_IPV6, readEtherType } from './ethernet.js';
import { readMac } from './mac.js';
import { numberAt, putNumber } from './octet.js';

/** The offsets count from the IP header, which has no options. */
export const ECHO_LAYOUT = {
  4: { etherType: ETHERTYPE_IPV4, headerBytes: 20, protocolAt: 9, sourceAt: 12, protocol: 1, request: 8, reply: 0 },
  6: { etherType: ETHERTYPE_IPV6, headerBytes: 40, protocolAt: 6, sourceAt: 8, protocol: 58, request: 128, reply: 129 },
} as const;

export const ICMP_HEADER_BYTES = 8;
const HOP_LIMIT = 64;
const DONT_FRAGMENT = 0x40;

export interface EchoEndpoint {
  mac: string;
  address: string;
}

export interface EchoFrame {
  type: 'request' | 'reply';
  from: EchoEndpoint;
  to: EchoEndpoint;
  id: number;
  sequence: number;
}

export function encodeEchoFrame({ type, from, to, id, sequence }: EchoFrame, data = new Uint8Array()): Uint8Array {
  const family = ipFamily(to.address);
  const layout = ECHO_LAYOUT[family];
  const [source, destination] = [ipBytes(from.address), ipBytes(to.address)];
  const packet = new Uint8Array(layout.headerBytes + ICMP_HEADER_BYTES + data.length);
  const icmp = packet.subarray(layout.headerBytes);
  packet.set([...source, ...destination], layout.sourceAt);
  icmp[0] = layout[type];
  putNumber(icmp, 4, id, 2);
  putNumber(icmp, 6, sequence, 2);
  icmp.set(data, ICMP_HEADER_BYTES);
  if (family === 4) {
    packet.set([0x45, 0, packet.length >> 8, packet.length & 0xff, 0, 0, DONT_FRAGMENT, 0, HOP_LIMIT, layout.protocol]);
    putNumber(packet, 10, checksum(packet.subarray(0, layout.headerBytes)), 2);
    putNumber(icmp, 2, checksum(icmp), 2);
  } else {
    packet.set([0x60, 0, 0, 0, icmp.length >> 8, icmp.length & 0xff, layout.protocol, HOP_LIMIT]);
    putNumber(icmp, 2, checksumV6(source, destination, layout.protocol, icmp), 2);
  }
  return encodeEthernet({ destination: to.mac, source: from.mac, etherType: layout.etherType, payload: packet });
}

/** Returns null for any other frame. The checksums are not verified. */
export function decodeEchoFrame(bytes: Uint8Array): EchoFrame | null {
  const layout = ECHO_LAYOUT[readEtherType(bytes) === ETHERTYPE_IPV6 ? 6 : 4];
  const { etherType, headerBytes, protocolAt, sourceAt } = layout;
  if (readEtherType(bytes) !== etherType) return null;
  const packet = bytes.subarray(ETHERNET_HEADER_LENGTH);
  if (packet.length < headerBytes + ICMP_HEADER_BYTES || packet[protocolAt] !== layout.protocol) return null;
  if (packet[headerBytes] !== layout.request && packet[headerBytes] !== layout.reply) return null;
  // The two addresses end the IP header.
  const destinationAt = (sourceAt + headerBytes) / 2;
  return {
    type: packet[headerBytes] === layout.request ? 'request' : 'reply',
    from: { mac: readMac(bytes, 6), address: formatIp(packet.subarray(sourceAt, destinationAt)) },
    to: { mac: readMac(bytes, 0), address: formatIp(packet.subarray(destinationAt, headerBytes)) },
    id: numberAt(packet, headerBytes + 4, 2),
    sequence: numberAt(packet, headerBytes + 6, 2),
  };
}
