import * as fc from 'fast-check';
import { formatIp, solicitedNodeAddress } from '../../../src/base/ip.js';
import type { ArpPacket } from '../../../src/core/wire/arp.js';
import { readMac } from '../../../src/core/wire/mac.js';
import type { NdpMessage, NeighborAdvertisement, NeighborSolicitation } from '../../../src/core/wire/ndp.js';

const octets = (length: number) => fc.uint8Array({ minLength: length, maxLength: length });

export const anyMac = octets(6).map((bytes) => readMac(bytes, 0));
/** Generates a unicast MAC address. */
export const unicastMac = octets(6).map((bytes) =>
  readMac(Uint8Array.of((bytes[0] ?? 0) & 0xfe, ...bytes.subarray(1)), 0),
);
export const ipv4 = octets(4).map(formatIp);
/** Generates IPv6 addresses in which about half the groups are zero, because runs of zeros exercise the text formatting. */
export const ipv6Bytes = fc
  .array(fc.oneof(fc.constant(0), fc.integer({ min: 0, max: 0xffff })), { minLength: 8, maxLength: 8 })
  .map((groups) => Uint8Array.from(groups.flatMap((group) => [group >> 8, group & 0xff])));
const unicastBytes = ipv6Bytes.map((bytes) => Uint8Array.of(0xfd, ...bytes.subarray(1)));
export const ipv6 = unicastBytes.map(formatIp);

export const arp: fc.Arbitrary<ArpPacket> = fc.record({
  op: fc.constantFrom('request' as const, 'reply' as const),
  sha: unicastMac,
  spa: ipv4,
  tha: anyMac,
  tpa: ipv4,
});

const nonce = octets(6).map((bytes) => Array.from(bytes, (octet) => octet.toString(16).padStart(2, '0')).join(''));

export const solicitation: fc.Arbitrary<NeighborSolicitation> = fc.oneof(
  fc.record(
    {
      type: fc.constant('neighbour-solicitation' as const),
      source: ipv6,
      destination: ipv6Bytes.map(formatIp),
      target: ipv6,
      sourceLinkLayer: anyMac,
      nonce,
    },
    { requiredKeys: ['type', 'source', 'destination', 'target'] },
  ),
  fc.record({ target: ipv6, nonce: fc.option(nonce, { nil: undefined }) }).map(({ target, nonce }) => ({
    type: 'neighbour-solicitation' as const,
    source: '::',
    destination: solicitedNodeAddress(target),
    target,
    ...(nonce === undefined ? {} : { nonce }),
  })),
);

export const advertisement: fc.Arbitrary<NeighborAdvertisement> = fc
  .record(
    {
      type: fc.constant('neighbour-advertisement' as const),
      source: ipv6,
      destination: fc.oneof(ipv6, fc.constant('ff02::1')),
      target: ipv6,
      router: fc.boolean(),
      solicited: fc.boolean(),
      override: fc.boolean(),
      targetLinkLayer: anyMac,
    },
    { requiredKeys: ['type', 'source', 'destination', 'target', 'router', 'solicited', 'override'] },
  )
  .map((sent) => (sent.destination.startsWith('ff') ? { ...sent, solicited: false } : sent));

export const ndp: fc.Arbitrary<NdpMessage> = fc.oneof(solicitation, advertisement);
