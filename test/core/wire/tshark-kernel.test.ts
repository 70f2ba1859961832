/**
 * Checks baton's frames with Wireshark's dissectors: the fields are as intended, the checksums are correct, and no
 * frame is malformed.
 */

import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import * as arp from '../../../src/core/wire/arp.js';
import * as ndp from '../../../src/core/wire/ndp.js';
import { createTempDirectory, removeDirectory } from '../../kit/directory.js';
import { MAC_ONE, MAC_TWO } from './vectors.js';

const FIELDS = [
  'eth.dst',
  'eth.src',
  'arp.opcode',
  'arp.src.hw_mac',
  'arp.src.proto_ipv4',
  'arp.dst.hw_mac',
  'arp.dst.proto_ipv4',
  'arp.isgratuitous',
  'arp.isprobe',
  'ipv6.src',
  'ipv6.dst',
  'ipv6.hlim',
  'icmpv6.type',
  'icmpv6.checksum.status',
  'icmpv6.nd.ns.target_address',
  'icmpv6.nd.na.target_address',
  'icmpv6.nd.na.flag.r',
  'icmpv6.nd.na.flag.s',
  'icmpv6.nd.na.flag.o',
  'icmpv6.opt.linkaddr',
  '_ws.expert.severity',
  '_ws.malformed',
] as const;
type DissectedFields = Partial<Record<(typeof FIELDS)[number], string>>;

/** Builds a classic pcap file with the Ethernet link type. */
function pcap(frames: Uint8Array[]): Buffer {
  const header = Buffer.alloc(24);
  header.writeUInt32LE(0xa1b2c3d4, 0);
  header.writeUInt16LE(2, 4);
  header.writeUInt16LE(4, 6);
  header.writeUInt32LE(65535, 16);
  header.writeUInt32LE(1, 20);
  const records = frames.flatMap((frame) => {
    const record = Buffer.alloc(16);
    record.writeUInt32LE(frame.length, 8);
    record.writeUInt32LE(frame.length, 12);
    return [record, frame];
  });
  return Buffer.concat([header, ...records]);
}

function dissect(frames: Uint8Array[]): DissectedFields[] {
  const folder = createTempDirectory('tshark');
  try {
    const file = join(folder, 'frames.pcap');
    writeFileSync(file, pcap(frames));
    const fields = FIELDS.flatMap((field) => ['-e', field]);
    const run = spawnSync('tshark', ['-r', file, '-n', '-T', 'fields', '-E', 'separator=|', ...fields], {
      encoding: 'utf8',
    });
    if (run.status !== 0) throw new Error(run.stderr);
    return run.stdout
      .split('\n')
      .slice(0, -1)
      .map((line) => {
        // Wireshark before 4.2 prints flags as 1 and 0, and later versions print True and False.
        const plain = line.replaceAll('True', '1').replaceAll('False', '0');
        const values = plain.split('|').map((value, i) => [FIELDS[i], value] as const);
        return Object.fromEntries(values.filter(([, value]) => value !== '')) as DissectedFields;
      });
  } finally {
    removeDirectory(folder);
  }
}

const CHECKSUM_GOOD = '1';
const missing = spawnSync('tshark', ['--version']).status !== 0;

describe.skipIf(missing)('frames dissected by tshark (skipped if it is not installed)', () => {
  const asked: ndp.NeighborSolicitation = {
    type: 'neighbour-solicitation',
    source: 'fd77::1',
    destination: 'ff02::1:ff00:2',
    target: 'fd77::2',
    sourceLinkLayer: MAC_ONE,
  };
  const probing: ndp.NeighborSolicitation = {
    type: 'neighbour-solicitation',
    source: '::',
    destination: 'ff02::1:ff00:2',
    target: 'fd77::2',
  };

  const cases: [string, Uint8Array, DissectedFields][] = [
    [
      'ARP request',
      arp.arpRequest(MAC_ONE, '10.77.0.1', '10.77.0.2'),
      { 'eth.dst': 'ff:ff:ff:ff:ff:ff', 'arp.opcode': '1', 'arp.src.proto_ipv4': '10.77.0.1' },
    ],
    [
      'ARP reply',
      arp.arpReply(MAC_TWO, '10.77.0.2', MAC_ONE, '10.77.0.1'),
      { 'eth.dst': MAC_ONE, 'arp.opcode': '2', 'arp.src.hw_mac': MAC_TWO, 'arp.dst.hw_mac': MAC_ONE },
    ],
    ['ARP probe', arp.arpProbe(MAC_ONE, '10.77.0.2'), { 'arp.isprobe': '1', 'arp.dst.proto_ipv4': '10.77.0.2' }],
    [
      'announcement in request form',
      arp.gratuitousArpRequest(MAC_ONE, '10.77.0.1'),
      { 'arp.opcode': '1', 'arp.isgratuitous': '1', 'arp.src.hw_mac': MAC_ONE },
    ],
    [
      'announcement in reply form',
      arp.gratuitousArpReply(MAC_ONE, '10.77.0.1'),
      { 'arp.opcode': '2', 'arp.isgratuitous': '1', 'arp.dst.hw_mac': MAC_ONE, 'eth.dst': 'ff:ff:ff:ff:ff:ff' },
    ],
    [
      'solicitation',
      ndp.neighborSolicitationFrame(MAC_ONE, 'fd77::1', 'fd77::2'),
      { 'icmpv6.type': '135', 'icmpv6.nd.ns.target_address': 'fd77::2', 'icmpv6.opt.linkaddr': MAC_ONE },
    ],
    [
      'probe',
      ndp.neighborProbeFrame(MAC_ONE, 'fd77::2'),
      { 'eth.dst': '33:33:ff:00:00:02', 'icmpv6.type': '135', 'ipv6.src': '::', 'ipv6.dst': 'ff02::1:ff00:2' },
    ],
    [
      'probe with nonce',
      ndpFrame({ ...probing, nonce: '0102030405060708090a0b0c0d0e' }),
      { 'icmpv6.type': '135', 'ipv6.src': '::' },
    ],
    [
      'answer of a router',
      ndp.neighborAdvertisementReply(MAC_TWO, asked, MAC_ONE, true),
      { 'icmpv6.nd.na.flag.r': '1', 'icmpv6.nd.na.flag.s': '1', 'icmpv6.opt.linkaddr': MAC_TWO, 'eth.dst': MAC_ONE },
    ],
    [
      'unsolicited advertisement with override',
      ndp.unsolicitedAdvertisement(MAC_ONE, 'fd77::1', false),
      {
        'eth.dst': '33:33:00:00:00:01',
        'ipv6.src': 'fd77::1',
        'ipv6.dst': 'ff02::1',
        'icmpv6.type': '136',
        'icmpv6.nd.na.target_address': 'fd77::1',
        'icmpv6.nd.na.flag.r': '0',
        'icmpv6.nd.na.flag.s': '0',
        'icmpv6.nd.na.flag.o': '1',
        'icmpv6.opt.linkaddr': MAC_ONE,
      },
    ],
  ];

  function ndpFrame(message: ndp.NeighborSolicitation): Uint8Array {
    return Uint8Array.of(...ndp.neighborProbeFrame(MAC_ONE, message.target).subarray(0, 14), ...ndp.encodeNdp(message));
  }

  test("tshark dissects baton's ARP and neighbor discovery frames with the intended fields and valid checksums", () => {
    const judgements = dissect(cases.map(([, bytes]) => bytes));
    expect(judgements).toHaveLength(cases.length);
    for (const [i, [name, bytes, meant]] of cases.entries()) {
      const found = judgements[i] ?? {};
      expect(found, name).toMatchObject(meant);
      expect(found['_ws.malformed'], name).toBeUndefined();
      if (bytes[12] === 0x86) {
        expect(found, name).toMatchObject({ 'icmpv6.checksum.status': CHECKSUM_GOOD, 'ipv6.hlim': '255' });
      }
    }
  });

  test('tshark detects a wrong checksum and a truncated frame, so the dissection test is able to fail', () => {
    const wrong = ndp.unsolicitedAdvertisement(MAC_ONE, 'fd77::1', false);
    wrong[60] = 0x55;
    const short = arp.arpProbe(MAC_ONE, '10.77.0.2').subarray(0, 30);
    const [checksum, malformed] = dissect([wrong, short]);
    expect(checksum?.['icmpv6.checksum.status']).not.toBe(CHECKSUM_GOOD);
    expect(malformed?.['_ws.malformed']).toBeDefined();
  });
});
