/**
 * Defines the mark that bounds the travels of a relayed packet. The source node marks what it forwards, and no node
 * relays a marked packet, so a packet passes between the nodes at most twice. The source MAC address cannot serve as
 * the mark, because a bond in balance-alb mode rewrites it.
 */

import { NFT_PAYLOAD_BASE, type NftPayloadField } from '../netlink/nftables-expression.js';
import { equal, IPV6, payload, type IpFamily, type Rule } from './rule-parts.js';

export interface RelayMark {
  isSet: Rule;
  set: Rule;
}

/**
 * A marked packet leaves with a TTL of 175, and counts as marked down to 168, in case the fabric routes it. No client's
 * packet arrives with such a TTL, because hosts start at 32, 64, 128 or 255.
 */
const TTL = { sent: 'af', mask: 'f8', least: 'a8' };
const IPV4_CHECKSUM_OFFSET = 10;
const FLOW_LABEL = 'ba70';

const write = ({ base, offset, length }: NftPayloadField, bytes: string, checksumAt?: number): Rule => [
  { do: 'constant', bytes },
  { do: 'write-header', base, offset, length, ...(checksumAt !== undefined && { checksumAt }) },
];

export function ttlMark(ip: IpFamily): RelayMark {
  const ttl = payload(NFT_PAYLOAD_BASE.network, ip === IPV6 ? 7 : 8, 1);
  return {
    isSet: [ttl, { do: 'mask', bytes: TTL.mask }, equal(TTL.least)],
    set: write(ttl, TTL.sent, ip === IPV6 ? undefined : IPV4_CHECKSUM_OFFSET),
  };
}

const endOfFlowLabel = payload(NFT_PAYLOAD_BASE.network, 2, 2);
/** A neighbor advertisement is valid only with a hop limit of 255 (RFC 4861 section 7.1.2), so its flow label is marked. */
export const ADVERTISEMENT_MARK: RelayMark = {
  isSet: [endOfFlowLabel, equal(FLOW_LABEL)],
  set: write(endOfFlowLabel, FLOW_LABEL),
};

export const writeMac = (which: 'destination' | 'source', bytes: string): Rule =>
  write(payload(NFT_PAYLOAD_BASE.link, which === 'source' ? 6 : 0, 6), bytes);
