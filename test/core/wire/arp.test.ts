import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import * as arp from '../../../src/core/wire/arp.js';
import { decodeEthernet, encodeEthernet, ethernetLength, type EthernetFrame } from '../../../src/core/wire/ethernet.js';
import * as arbitrary from './arbitraries.js';
import * as vector from './vectors.js';
import { MAC_ONE, patched, MAC_TWO } from './vectors.js';

/** Decodes the ARP packet inside a complete Ethernet frame. */
function decodeArpFrame(bytes: Uint8Array): arp.ArpPacket | arp.ArpDropReason {
  const frame = decodeEthernet(bytes);
  if (typeof frame === 'string') throw new Error(frame);
  expect(frame.etherType).toBe(0x0806);
  return arp.decodeArp(frame.payload);
}

describe('Ethernet', () => {
  test('an Ethernet header is decoded and re-encoded to the same bytes', () => {
    const frame = decodeEthernet(vector.ARP_REPLY) as EthernetFrame;
    expect(frame).toMatchObject({ destination: MAC_ONE, source: MAC_TWO, etherType: 0x0806 });
    expect(ethernetLength(frame)).toBe(vector.ARP_REPLY.length);
    expect(encodeEthernet(frame)).toEqual(vector.ARP_REPLY);
  });

  test.each([
    ['ethernet-short', vector.ARP_REPLY.subarray(0, 13)],
    ['ethernet-short', new Uint8Array(0)],
    ['ethernet-not-a-type', patched(vector.ARP_REPLY, 12, 0x05, 0xff)],
    ['ethernet-source-group', patched(vector.ARP_REPLY, 6, 0x33)],
  ])('an invalid Ethernet frame is dropped with the reason %s', (reason, bytes) => {
    expect(decodeEthernet(bytes)).toBe(reason);
  });

  test('any Ethernet frame is unchanged by encoding and decoding', async () => {
    const any = fc.record({
      destination: arbitrary.anyMac,
      source: arbitrary.unicastMac,
      etherType: fc.integer({ min: 0x600, max: 0xffff }),
      payload: fc.uint8Array({ maxLength: 64 }),
    });
    await fc.assert(
      fc.property(any, (frame) => {
        expect(decodeEthernet(encodeEthernet(frame))).toEqual(frame);
      }),
    );
  });
});

describe('ARP, RFC 826', () => {
  test.each([
    [
      'request',
      vector.ARP_REQUEST,
      { op: 'request', sha: MAC_ONE, spa: '10.77.0.1', tha: '00:00:00:00:00:00', tpa: '10.77.0.2' },
    ],
    ['reply', vector.ARP_REPLY, { op: 'reply', sha: MAC_TWO, spa: '10.77.0.2', tha: MAC_ONE, tpa: '10.77.0.1' }],
    [
      'announcement',
      vector.ARP_ANNOUNCEMENT,
      { op: 'request', sha: MAC_ONE, spa: '10.77.0.1', tha: '00:00:00:00:00:00', tpa: '10.77.0.1' },
    ],
    [
      'probe',
      vector.ARP_PROBE_OF_ARPING,
      { op: 'request', sha: MAC_TWO, spa: '0.0.0.0', tha: 'ff:ff:ff:ff:ff:ff', tpa: '10.77.0.1' },
    ],
    [
      'answer to a probe',
      vector.ARP_REPLY_TO_PROBE,
      { op: 'reply', sha: MAC_ONE, spa: '10.77.0.1', tha: MAC_TWO, tpa: '0.0.0.0' },
    ],
  ])('an ARP %s captured from the kernel is decoded and re-encoded to the same bytes', (_name, bytes, packet) => {
    expect(decodeArpFrame(bytes)).toEqual(packet);
    expect(arp.encodeArp(packet as arp.ArpPacket)).toEqual(bytes.subarray(14));
  });

  test('baton builds the same ARP requests, replies and announcements as the kernel', () => {
    expect(arp.arpRequest(MAC_ONE, '10.77.0.1', '10.77.0.2')).toEqual(vector.ARP_REQUEST);
    expect(arp.arpReply(MAC_TWO, '10.77.0.2', MAC_ONE, '10.77.0.1')).toEqual(vector.ARP_REPLY);
    expect(arp.gratuitousArpRequest(MAC_ONE, '10.77.0.1')).toEqual(vector.ARP_ANNOUNCEMENT);
  });

  test('an ARP probe has no sender address (RFC 5227 1.1) and is broadcast', () => {
    const probe = arp.arpProbe(MAC_ONE, '10.77.0.254');
    expect(probe.subarray(0, 6)).toEqual(new Uint8Array(6).fill(0xff));
    expect(decodeArpFrame(probe)).toEqual({
      op: 'request',
      sha: MAC_ONE,
      spa: '0.0.0.0',
      tha: '00:00:00:00:00:00',
      tpa: '10.77.0.254',
    });
  });

  test("a gratuitous ARP reply has the sender's MAC as its target, because Linux otherwise ignores it within a second of the last update", () => {
    const frame = arp.gratuitousArpReply(MAC_ONE, '10.77.0.1');
    expect(frame.subarray(0, 6)).toEqual(new Uint8Array(6).fill(0xff));
    expect(decodeArpFrame(frame)).toEqual({
      op: 'reply',
      sha: MAC_ONE,
      spa: '10.77.0.1',
      tha: MAC_ONE,
      tpa: '10.77.0.1',
    });
  });

  test('ARP announcements are recognized as gratuitous, and ordinary requests and probes are not', () => {
    const of = (bytes: Uint8Array) => arp.isGratuitousArp(decodeArpFrame(bytes) as arp.ArpPacket);
    expect(of(arp.gratuitousArpReply(MAC_ONE, '10.77.0.1'))).toBe(true);
    expect(of(vector.ARP_ANNOUNCEMENT)).toBe(true);
    expect(of(vector.ARP_REQUEST)).toBe(false);
    expect(of(arp.arpProbe(MAC_ONE, '0.0.0.0'))).toBe(false);
  });

  test('padding after an ARP packet is ignored', () => {
    const padded = new Uint8Array(60);
    padded.set(vector.ARP_REPLY);
    expect(decodeArpFrame(padded)).toEqual(decodeArpFrame(vector.ARP_REPLY));
  });

  test.each([
    ['arp-short', vector.ARP_REPLY.subarray(0, 41)],
    ['arp-hardware', patched(vector.ARP_REPLY, 14, 0, 6)],
    ['arp-hardware', patched(vector.ARP_REPLY, 18, 8)],
    ['arp-protocol', patched(vector.ARP_REPLY, 16, 0x86, 0xdd)],
    ['arp-protocol', patched(vector.ARP_REPLY, 19, 16)],
    ['arp-operation', patched(vector.ARP_REPLY, 20, 0, 3)],
    ['arp-operation', patched(vector.ARP_REPLY, 20, 1, 1)],
    ['arp-sender-group', patched(vector.ARP_REPLY, 22, 0xff)],
  ])('an invalid ARP packet is dropped with the reason %s', (reason, bytes) => {
    expect(decodeArpFrame(bytes)).toBe(reason);
  });

  test('any ARP packet is unchanged by encoding and decoding', async () => {
    await fc.assert(
      fc.property(arbitrary.arp, (packet) => {
        const bytes = arp.encodeArp(packet);
        expect(bytes.length).toBe(arp.ARP_LENGTH);
        expect(arp.decodeArp(bytes)).toEqual(packet);
      }),
    );
  });
});
