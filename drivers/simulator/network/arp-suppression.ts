/**
 * Simulates ARP and neighbor discovery suppression, as in EVPN fabrics (RFC 9161). The switch learns addresses from the
 * frames that it forwards, and answers flooded requests itself, whether or not the owner still lives.
 */

import { parseAddressClaim } from '../../../src/core/takeover/announce/claim.js';
import { arpReply, decodeArp, isGratuitousArp } from '../../../src/core/wire/arp.js';
import { ETHERNET_HEADER_LENGTH, ETHERTYPE_ARP, ETHERTYPE_IPV6 } from '../../../src/core/wire/ethernet.js';
import { isMulticastMac, readMac } from '../../../src/core/wire/mac.js';
import { decodeNdp, neighborAdvertisementReply } from '../../../src/core/wire/ndp.js';
import type { Frame } from '../wire.js';

export class ArpSuppression<Port> {
  readonly #owners = new Map<string, { mac: string; port: Port }>();

  /** Learns from the frame. Returns the switch's own reply, or null if the frame must be forwarded. */
  answer(port: Port, frame: Frame): Frame | null {
    const claim = parseAddressClaim(frame.bytes);
    if (claim !== null) this.#owners.set(claim.address, { mac: claim.mac, port });
    const request = isMulticastMac(frame.destination) ? readRequest(frame) : null;
    const owner = request && this.#owners.get(request.address);
    if (!owner || owner.port === port) return null;
    const bytes = request.replyFrom(owner.mac);
    return { destination: readMac(bytes, 0), source: owner.mac, etherType: frame.etherType, bytes };
  }
}

function readRequest({
  etherType,
  bytes,
  source,
}: Frame): { address: string; replyFrom: (mac: string) => Uint8Array } | null {
  const payload = bytes.subarray(ETHERNET_HEADER_LENGTH);
  if (etherType === ETHERTYPE_ARP) {
    const arp = decodeArp(payload);
    if (typeof arp === 'string' || arp.op !== 'request' || isGratuitousArp(arp)) return null;
    return { address: arp.tpa, replyFrom: (mac) => arpReply(mac, arp.tpa, arp.sha, arp.spa) };
  }
  const ndp = etherType === ETHERTYPE_IPV6 ? decodeNdp(payload) : '';
  if (typeof ndp === 'string' || ndp.type !== 'neighbour-solicitation') return null;
  return { address: ndp.target, replyFrom: (mac) => neighborAdvertisementReply(mac, ndp, source, false) };
}
