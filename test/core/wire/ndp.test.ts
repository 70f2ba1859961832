import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { checksum, checksumV6 } from '../../../src/core/wire/checksum.js';
import { decodeEthernet, type EthernetFrame } from '../../../src/core/wire/ethernet.js';
import * as ndp from '../../../src/core/wire/ndp.js';
import * as arbitrary from './arbitraries.js';
import * as vector from './vectors.js';
import { bytesFromHex, MAC_ONE, patched, MAC_TWO } from './vectors.js';

const decodeNdpFrame = (bytes: Uint8Array) => ndp.decodeNdp((decodeEthernet(bytes) as EthernetFrame).payload);

/** The offsets of the IPv6 and ICMPv6 headers in a complete frame. */
const IPV6 = 14;
const ICMPV6 = 54;

/** Patches the frame and recomputes its checksum, so that the patch is its only defect. */
function patchWithChecksum(bytes: Uint8Array, offset: number, ...octets: number[]): Uint8Array {
  const frame = patched(patched(bytes, offset, ...octets), ICMPV6 + 2, 0, 0);
  const sum = checksumV6(frame.subarray(22, 38), frame.subarray(38, 54), 58, frame.subarray(ICMPV6));
  return patched(frame, ICMPV6 + 2, sum >> 8, sum & 0xff);
}

/** Truncates the frame to `length` bytes of ICMPv6, and corrects its length field and checksum. */
function cut(bytes: Uint8Array, length: number): Uint8Array {
  return patchWithChecksum(bytes.slice(0, ICMPV6 + length), IPV6 + 4, length >> 8, length & 0xff);
}

describe('the Internet checksum, RFC 1071', () => {
  test('the Internet checksum matches the example in section 3 of the RFC', () => {
    expect(checksum(bytesFromHex('00 01 f2 03 f4 f5 f6 f7'))).toBe(0xffff & ~0xddf2);
  });

  test('the Internet checksum pads data of odd length with a zero byte', () => {
    expect(checksum(bytesFromHex('01 02 03'))).toBe(checksum(bytesFromHex('01 02 03 00')));
  });

  test('the Internet checksum over data followed by its own checksum is zero', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 40 }), (bytes) => {
        const even = bytes.length % 2 === 0 ? bytes : Uint8Array.of(...bytes, 0);
        const sum = checksum(even);
        expect(checksum(Uint8Array.of(...even, sum >> 8, sum & 0xff))).toBe(0);
      }),
    );
  });
});

describe('neighbor discovery, RFC 4861', () => {
  const solicited = {
    type: 'neighbour-solicitation',
    source: 'fd77::1',
    destination: 'ff02::1:ff00:2',
    target: 'fd77::2',
    sourceLinkLayer: MAC_ONE,
  };
  const probe = {
    type: 'neighbour-solicitation',
    source: '::',
    destination: 'ff02::1:ff00:1',
    target: 'fd77::1',
    nonce: 'c439e2fc74af',
  };
  const answer = {
    type: 'neighbour-advertisement',
    source: 'fd77::2',
    destination: 'fd77::1',
    target: 'fd77::2',
    router: false,
    solicited: true,
    override: true,
    targetLinkLayer: MAC_TWO,
  };
  const announcement = {
    type: 'neighbour-advertisement',
    source: 'fd77::1',
    destination: 'ff02::1',
    target: 'fd77::1',
    router: false,
    solicited: false,
    override: true,
    targetLinkLayer: MAC_ONE,
  };

  test.each([
    ['solicitation', vector.NEIGHBOR_SOLICITATION, solicited],
    ['probe', vector.NS_PROBE, probe],
    ['answer', vector.NA_SOLICITED, answer],
    ['announcement', vector.NA_UNSOLICITED, announcement],
  ])(
    'a neighbor discovery %s captured from the kernel is decoded and re-encoded to the same bytes',
    (_name, bytes, message) => {
      expect(decodeNdpFrame(bytes)).toEqual(message);
      expect(ndp.encodeNdp(message as ndp.NdpMessage)).toEqual(bytes.subarray(IPV6));
    },
  );

  test('baton builds the same neighbor solicitations and advertisements as the kernel', () => {
    expect(ndp.neighborSolicitationFrame(MAC_ONE, 'fd77::1', 'fd77::2')).toEqual(vector.NEIGHBOR_SOLICITATION);
    expect(ndp.neighborAdvertisementReply(MAC_TWO, solicited as ndp.NeighborSolicitation, MAC_ONE, false)).toEqual(
      vector.NA_SOLICITED,
    );
    expect(ndp.unsolicitedAdvertisement(MAC_ONE, 'fd77::1', false)).toEqual(vector.NA_UNSOLICITED);
  });

  test('a duplicate address probe is sent from :: and has no link-layer address option (RFC 4862 5.4.2)', () => {
    const bytes = ndp.neighborProbeFrame(MAC_ONE, 'fd77::254');
    expect(decodeEthernet(bytes)).toMatchObject({ source: MAC_ONE, destination: '33:33:ff:00:02:54' });
    expect(decodeNdpFrame(bytes)).toEqual({
      type: 'neighbour-solicitation',
      source: '::',
      destination: 'ff02::1:ff00:254',
      target: 'fd77::254',
    });
  });

  test('a duplicate address probe is answered with an unsolicited advertisement to all nodes (section 7.2.4)', () => {
    const bytes = ndp.neighborAdvertisementReply(MAC_TWO, { ...probe } as ndp.NeighborSolicitation, MAC_ONE, true);
    expect(decodeEthernet(bytes)).toMatchObject({ source: MAC_TWO, destination: '33:33:00:00:00:01' });
    expect(decodeNdpFrame(bytes)).toMatchObject({
      destination: 'ff02::1',
      solicited: false,
      override: true,
      router: true,
      targetLinkLayer: MAC_TWO,
    });
  });

  test("a solicitation without a link-layer address option is answered to the frame's source MAC", () => {
    const asked: ndp.NeighborSolicitation = {
      type: 'neighbour-solicitation',
      source: 'fd77::1',
      destination: 'fd77::2',
      target: 'fd77::2',
    };
    expect(decodeEthernet(ndp.neighborAdvertisementReply(MAC_TWO, asked, MAC_ONE, false))).toMatchObject({
      destination: MAC_ONE,
    });
  });

  test('padding after the IPv6 payload is ignored', () => {
    expect(decodeNdpFrame(Uint8Array.of(...vector.NEIGHBOR_SOLICITATION, 1, 2, 3))).toEqual(solicited);
  });

  test('unknown neighbor discovery options are ignored (section 4.6)', () => {
    expect(decodeNdpFrame(patchWithChecksum(vector.NEIGHBOR_SOLICITATION, ICMPV6 + 24, 253, 1))).toEqual({
      ...solicited,
      sourceLinkLayer: undefined,
    });
  });

  test.each([
    ['ndp-short', 'no IPv6 header', vector.NEIGHBOR_SOLICITATION.subarray(0, 53)],
    ['ndp-short', 'cut off', vector.NEIGHBOR_SOLICITATION.subarray(0, 85)],
    ['ndp-short', 'no room for type and checksum', cut(vector.NEIGHBOR_SOLICITATION, 4)],
    ['ndp-short', 'fewer than 24 bytes', cut(vector.NEIGHBOR_SOLICITATION, 23)],
    ['ndp-version', 'IPv4', patched(vector.NEIGHBOR_SOLICITATION, IPV6, 0x45)],
    ['ndp-not-icmpv6', 'UDP', patched(vector.NEIGHBOR_SOLICITATION, IPV6 + 6, 17)],
    ['ndp-not-icmpv6', 'hop-by-hop options', patched(vector.NEIGHBOR_SOLICITATION, IPV6 + 6, 0)],
    ['ndp-not-icmpv6', 'a fragment (RFC 6980 5)', patched(vector.NEIGHBOR_SOLICITATION, IPV6 + 6, 44)],
    ['ndp-hop-limit', 'from beyond a router (7.1.1)', patched(vector.NEIGHBOR_SOLICITATION, IPV6 + 7, 254)],
    ['ndp-source-group', 'from a group', patchWithChecksum(vector.NA_UNSOLICITED, IPV6 + 8, 0xff)],
    ['ndp-checksum', 'one bit in the target', patched(vector.NEIGHBOR_SOLICITATION, ICMPV6 + 23, 3)],
    ['ndp-checksum', 'one bit in the source', patched(vector.NEIGHBOR_SOLICITATION, IPV6 + 23, 3)],
    ['ndp-type', 'router solicitation', patchWithChecksum(vector.NEIGHBOR_SOLICITATION, ICMPV6, 133)],
    ['ndp-code', 'code 1', patchWithChecksum(vector.NEIGHBOR_SOLICITATION, ICMPV6 + 1, 1)],
    ['ndp-target-group', 'target is a group', patchWithChecksum(vector.NEIGHBOR_SOLICITATION, ICMPV6 + 8, 0xff)],
    ['ndp-option', 'length zero', patchWithChecksum(vector.NEIGHBOR_SOLICITATION, ICMPV6 + 25, 0)],
    ['ndp-option', 'beyond the end', patchWithChecksum(vector.NEIGHBOR_SOLICITATION, ICMPV6 + 25, 2)],
    ['ndp-option', 'one byte of an option', cut(vector.NEIGHBOR_SOLICITATION, 25)],
    ['ndp-probe-destination', 'probe to one node', patchWithChecksum(vector.NS_PROBE, IPV6 + 24, 0xfd)],
    ['ndp-probe-destination', 'probe to all nodes', patchWithChecksum(vector.NS_PROBE, IPV6 + 36, 0, 0, 1)],
    ['ndp-probe-link-layer', 'probe with link-layer address', patchWithChecksum(vector.NS_PROBE, ICMPV6 + 24, 1)],
    [
      'ndp-solicited-group',
      'solicited, to all nodes (7.1.2)',
      patchWithChecksum(vector.NA_UNSOLICITED, ICMPV6 + 4, 0x60),
    ],
  ])('an invalid neighbor discovery packet is dropped with the reason %s (%s)', (reason, _case, bytes) => {
    expect(decodeNdpFrame(bytes)).toBe(reason);
  });

  test('any neighbor discovery message is unchanged by encoding and decoding', async () => {
    await fc.assert(
      fc.property(arbitrary.ndp, (message) => {
        const bytes = ndp.encodeNdp(message);
        expect(bytes.length).toBe(ndp.ndpLength(message));
        expect(ndp.decodeNdp(bytes)).toEqual(message);
      }),
    );
  });
});
