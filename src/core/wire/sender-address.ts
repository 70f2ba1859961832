/** Reads the IP address of the host that sent a frame. */

import { formatIp } from '../../base/ip.js';
import { ETHERNET_HEADER_LENGTH, ETHERTYPE_ARP, ETHERTYPE_IPV4, ETHERTYPE_IPV6, readEtherType } from './ethernet.js';

/** The beginning of a frame that contains the address. */
export const SENDER_HEAD_BYTES = ETHERNET_HEADER_LENGTH + 24;
const IPPROTO_IGMP = 2;
const ADDRESS_FIELDS: Readonly<Record<number, [start: number, end: number]>> = {
  [ETHERTYPE_ARP]: [14, 18],
  [ETHERTYPE_IPV4]: [12, 16],
  [ETHERTYPE_IPV6]: [8, 24],
};

/** Returns null for protocols other than IP and ARP, and for IGMP, which a switch sends on behalf of others. */
export function readSenderAddress(frame: Uint8Array): string | null {
  const etherType = readEtherType(frame);
  const field = ADDRESS_FIELDS[etherType];
  if (field === undefined || frame.length < SENDER_HEAD_BYTES) return null;
  const packet = frame.subarray(ETHERNET_HEADER_LENGTH);
  return etherType === ETHERTYPE_IPV4 && packet[9] === IPPROTO_IGMP ? null : formatIp(packet.subarray(...field));
}
