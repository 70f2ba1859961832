/**
 * Encodes and decodes IPv6 Neighbor Discovery over Ethernet (RFC 4861). Only neighbor solicitations and advertisements
 * are supported, with their IPv6 header. Decoding performs all checks of sections 7.1.1 and 7.1.2, so a decoded message
 * is known to come from this link.
 */

import {
  ALL_NODES_MULTICAST,
  formatIp,
  multicastMacAddress,
  ipBytes,
  solicitedNodeAddress,
  UNSPECIFIED_V6,
} from '../../base/ip.js';
import { checksumV6 } from './checksum.js';
import { encodeEthernet, ETHERTYPE_IPV6 } from './ethernet.js';
import { MAC_LENGTH, readMac, writeMac } from './mac.js';

const IPV6_HEADER_LENGTH = 40;
const ICMPV6 = 58;
const HOP_LIMIT = 255;
const SOLICITATION = 135;
const ADVERTISEMENT = 136;
/** The length of the fixed fields: type, code, checksum, flags or reserved bits, and target. */
const MESSAGE_LENGTH = 24;
const OPTION_SOURCE_LINK_LAYER = 1;
const OPTION_TARGET_LINK_LAYER = 2;
/**
 * The option that carries a random number by which a node recognizes its own looped-back probe (RFC 3971 section 5.3.2,
 * RFC 7527).
 */
const OPTION_NONCE = 14;
const ROUTER = 0x80;
const SOLICITED = 0x40;
const OVERRIDE = 0x20;
const SOLICITED_NODE = /^ff02::1:ff[0-9a-f]{2}:[0-9a-f]{1,4}$/;

interface Message {
  /** The IPv6 source and destination addresses. */
  source: string;
  destination: string;
  target: string;
}

export interface NeighborSolicitation extends Message {
  type: 'neighbour-solicitation';
  sourceLinkLayer?: string;
  /** The value of the nonce option, in hex. */
  nonce?: string;
}

export interface NeighborAdvertisement extends Message {
  type: 'neighbour-advertisement';
  router: boolean;
  solicited: boolean;
  override: boolean;
  targetLinkLayer?: string;
}

export type NdpMessage = NeighborSolicitation | NeighborAdvertisement;

export type NdpDropReason =
  | 'ndp-short'
  | 'ndp-version'
  /**
   * The packet has another protocol, or an extension header precedes ICMPv6. Fragments are therefore never accepted
   * (RFC 6980).
   */
  | 'ndp-not-icmpv6'
  /** The hop limit is not 255, so a router forwarded the packet from another link. */
  | 'ndp-hop-limit'
  | 'ndp-source-group'
  | 'ndp-checksum'
  | 'ndp-type'
  | 'ndp-code'
  | 'ndp-target-group'
  | 'ndp-option'
  | 'ndp-probe-destination'
  | 'ndp-probe-link-layer'
  | 'ndp-solicited-group';

/** Decodes the payload of an IPv6 Ethernet frame as NDP. Any bytes beyond the IPv6 payload length are padding. */
export function decodeNdp(payload: Uint8Array): NdpMessage | NdpDropReason {
  const packet = parseIpv6Header(payload);
  if (typeof packet === 'string') return packet;
  const { source, destination, message } = packet;
  const type = message[0];
  if (type !== SOLICITATION && type !== ADVERTISEMENT) return 'ndp-type';
  if (checksumV6(source, destination, ICMPV6, message) !== 0) return 'ndp-checksum';
  if (message[1] !== 0) return 'ndp-code';
  if (message.length < MESSAGE_LENGTH) return 'ndp-short';
  if (message[8] === 0xff) return 'ndp-target-group';
  const options = readOptions(message);
  if (options === null) return 'ndp-option';
  const ends = {
    source: formatIp(source),
    destination: formatIp(destination),
    target: formatIp(message.subarray(8, MESSAGE_LENGTH)),
  };
  return type === SOLICITATION ? solicitation(ends, options) : advertisement(ends, options, message[4] ?? 0);
}

function solicitation(ends: Message, options: Options): NeighborSolicitation | NdpDropReason {
  if (ends.source === UNSPECIFIED_V6) {
    // Section 7.1.1: a solicitation from :: must go to the solicited-node group and must not have a link-layer address.
    if (!SOLICITED_NODE.test(ends.destination)) return 'ndp-probe-destination';
    if (options.sourceLinkLayer !== undefined) return 'ndp-probe-link-layer';
  }
  const { sourceLinkLayer, nonce } = options;
  return {
    type: 'neighbour-solicitation',
    ...ends,
    ...(sourceLinkLayer === undefined ? {} : { sourceLinkLayer }),
    ...(nonce === undefined ? {} : { nonce }),
  };
}

function advertisement(ends: Message, options: Options, flags: number): NeighborAdvertisement | NdpDropReason {
  const solicited = (flags & SOLICITED) !== 0;
  // Section 7.1.2: a solicited advertisement must not be sent to a multicast address.
  if (solicited && ends.destination.startsWith('ff')) return 'ndp-solicited-group';
  const { targetLinkLayer } = options;
  return {
    type: 'neighbour-advertisement',
    ...ends,
    router: (flags & ROUTER) !== 0,
    solicited,
    override: (flags & OVERRIDE) !== 0,
    ...(targetLinkLayer === undefined ? {} : { targetLinkLayer }),
  };
}

interface Ipv6Packet {
  source: Uint8Array;
  destination: Uint8Array;
  message: Uint8Array;
}

/** Parses and validates the IPv6 header (RFC 8200 section 3). */
function parseIpv6Header(payload: Uint8Array): Ipv6Packet | NdpDropReason {
  if (payload.length < IPV6_HEADER_LENGTH) return 'ndp-short';
  if ((payload[0] ?? 0) >> 4 !== 6) return 'ndp-version';
  if (payload[6] !== ICMPV6) return 'ndp-not-icmpv6';
  if (payload[7] !== HOP_LIMIT) return 'ndp-hop-limit';
  const length = ((payload[4] ?? 0) << 8) | (payload[5] ?? 0);
  if (length < 8 || payload.length < IPV6_HEADER_LENGTH + length) return 'ndp-short';
  const source = payload.subarray(8, 24);
  if (source[0] === 0xff) return 'ndp-source-group';
  return {
    source,
    destination: payload.subarray(24, 40),
    message: payload.subarray(IPV6_HEADER_LENGTH, IPV6_HEADER_LENGTH + length),
  };
}

interface Options {
  sourceLinkLayer?: string;
  targetLinkLayer?: string;
  nonce?: string;
}

/**
 * Parses the NDP options (section 4.6) and skips unknown ones. Returns null if an option has length zero or runs past
 * the end.
 */
function readOptions(message: Uint8Array): Options | null {
  const options: Options = {};
  for (let at = MESSAGE_LENGTH; at < message.length;) {
    // The option length is in units of eight bytes and includes the type and length fields.
    const end = at + 8 * (message[at + 1] ?? 0);
    if (end === at || end > message.length) return null;
    const type = message[at];
    if (type === OPTION_SOURCE_LINK_LAYER && end === at + 8) options.sourceLinkLayer = readMac(message, at + 2);
    if (type === OPTION_TARGET_LINK_LAYER && end === at + 8) options.targetLinkLayer = readMac(message, at + 2);
    if (type === OPTION_NONCE) options.nonce = message.subarray(at + 2, end).toHex();
    at = end;
  }
  return options;
}

/** Encodes an NDP message with its IPv6 header. The length of a nonce must be 6 bytes plus a multiple of 8. */
export function encodeNdp(ndp: NdpMessage): Uint8Array {
  const bytes = new Uint8Array(ndpLength(ndp));
  const source = ipBytes(ndp.source);
  const destination = ipBytes(ndp.destination);
  const length = bytes.length - IPV6_HEADER_LENGTH;
  bytes.set([0x60, 0, 0, 0, length >> 8, length & 0xff, ICMPV6, HOP_LIMIT]);
  bytes.set(source, 8);
  bytes.set(destination, 24);
  const message = bytes.subarray(IPV6_HEADER_LENGTH);
  message[0] = ndp.type === 'neighbour-solicitation' ? SOLICITATION : ADVERTISEMENT;
  message.set(ipBytes(ndp.target), 8);
  let at = MESSAGE_LENGTH;
  if (ndp.type === 'neighbour-solicitation') {
    if (ndp.sourceLinkLayer !== undefined) {
      at = writeLinkLayer(message, at, OPTION_SOURCE_LINK_LAYER, ndp.sourceLinkLayer);
    }
    if (ndp.nonce !== undefined) writeNonce(message, at, ndp.nonce);
  } else {
    message[4] = (ndp.router ? ROUTER : 0) | (ndp.solicited ? SOLICITED : 0) | (ndp.override ? OVERRIDE : 0);
    if (ndp.targetLinkLayer !== undefined) writeLinkLayer(message, at, OPTION_TARGET_LINK_LAYER, ndp.targetLinkLayer);
  }
  const sum = checksumV6(source, destination, ICMPV6, message);
  message[2] = sum >> 8;
  message[3] = sum & 0xff;
  return bytes;
}

export function ndpLength(ndp: NdpMessage): number {
  const linkLayer = ndp.type === 'neighbour-solicitation' ? ndp.sourceLinkLayer : ndp.targetLinkLayer;
  const nonce = ndp.type === 'neighbour-solicitation' ? ndp.nonce : undefined;
  const options = (linkLayer === undefined ? 0 : 8) + (nonce === undefined ? 0 : 2 + nonce.length / 2);
  return IPV6_HEADER_LENGTH + MESSAGE_LENGTH + options;
}

function writeLinkLayer(message: Uint8Array, at: number, option: number, mac: string): number {
  message.set([option, 1], at);
  writeMac(message, at + 2, mac);
  return at + 2 + MAC_LENGTH;
}

function writeNonce(message: Uint8Array, at: number, nonce: string): void {
  const length = 2 + nonce.length / 2;
  message.set([OPTION_NONCE, length / 8], at);
  for (let i = 2; i < length; i++) message[at + i] = parseInt(nonce.slice(2 * i - 4, 2 * i - 2), 16);
}

function buildNdpFrame(sourceMac: string, destinationMac: string, ndp: NdpMessage): Uint8Array {
  return encodeEthernet({
    destination: destinationMac,
    source: sourceMac,
    etherType: ETHERTYPE_IPV6,
    payload: encodeNdp(ndp),
  });
}

/**
 * Builds an Ethernet frame with a solicitation for `target`, sent to its solicited-node group unless `targetMac` is
 * given. `source` is an address of the sending NIC.
 */
export function neighborSolicitationFrame(
  sourceMac: string,
  source: string,
  target: string,
  targetMac?: string,
): Uint8Array {
  const destination = targetMac === undefined ? solicitedNodeAddress(target) : target;
  return buildNdpFrame(sourceMac, targetMac ?? multicastMacAddress(destination), {
    type: 'neighbour-solicitation',
    source,
    destination,
    target,
    sourceLinkLayer: sourceMac,
  });
}

/**
 * Builds an Ethernet frame with a solicitation from ::, as in duplicate address detection (RFC 4862 section 5.4.2). The
 * owner of the address replies to all nodes.
 */
export function neighborProbeFrame(sourceMac: string, target: string): Uint8Array {
  const destination = solicitedNodeAddress(target);
  return buildNdpFrame(sourceMac, multicastMacAddress(destination), {
    type: 'neighbour-solicitation',
    source: UNSPECIFIED_V6,
    destination,
    target,
  });
}

/**
 * Builds an Ethernet frame that answers a solicitation. A solicitation from :: is answered to all nodes, without the
 * solicited flag (RFC 4861 section 7.2.4).
 */
export function neighborAdvertisementReply(
  sourceMac: string,
  asked: NeighborSolicitation,
  askerMac: string,
  router: boolean,
): Uint8Array {
  const probe = asked.source === UNSPECIFIED_V6;
  return buildNdpFrame(
    sourceMac,
    probe ? multicastMacAddress(ALL_NODES_MULTICAST) : (asked.sourceLinkLayer ?? askerMac),
    {
      type: 'neighbour-advertisement',
      source: asked.target,
      destination: probe ? ALL_NODES_MULTICAST : asked.source,
      target: asked.target,
      router,
      solicited: !probe,
      override: true,
      targetLinkLayer: sourceMac,
    },
  );
}

/** Builds an Ethernet frame that announces to all nodes that `address` is now at `sourceMac` (RFC 4861 section 7.2.6). */
export function unsolicitedAdvertisement(sourceMac: string, address: string, router: boolean): Uint8Array {
  return buildNdpFrame(sourceMac, multicastMacAddress(ALL_NODES_MULTICAST), {
    type: 'neighbour-advertisement',
    source: address,
    destination: ALL_NODES_MULTICAST,
    target: address,
    router,
    solicited: false,
    override: true,
    targetLinkLayer: sourceMac,
  });
}
