/**
 * Runs a million mutated frames through all decoders. No decoder may throw, and every accepted message must be
 * unchanged by encoding and decoding it again.
 *
 * In CI, test/core/wire/heartbeat.test.ts and test/core/wire/poll-slow.test.ts cover this feature.
 * @module-tag release
 */

import { createHmac } from 'node:crypto';
import { describe, expect, test } from 'vitest';
import * as arp from '../../../src/core/wire/arp.js';
import { checksumV6 } from '../../../src/core/wire/checksum.js';
import { decodeEthernet, encodeEthernet, type EthernetFrame } from '../../../src/core/wire/ethernet.js';
import * as ndp from '../../../src/core/wire/ndp.js';
import type { PollFrame } from '../../../src/core/wire/poll-content.js';
import {
  clusterNameHash,
  decodePoll,
  encodePoll,
  POLL_MULTICAST_MAC,
  POLL_LENGTH_MAX,
  POLL_HMAC_LENGTH,
} from '../../../src/core/wire/poll.js';
import { KEY_ID } from '../../no-cipher.js';
import { SEED as seed } from '../../seed.js';
import { FrameMutator } from './mutator.js';
import * as vector from './vectors.js';
import { MAC_ONE } from './vectors.js';

const payload = (bytes: Uint8Array): Uint8Array => (decodeEthernet(bytes) as EthernetFrame).payload;

const ARP_FRAMES = [
  vector.ARP_REQUEST,
  vector.ARP_REPLY,
  vector.ARP_PROBE_OF_ARPING,
  vector.ARP_REPLY_TO_PROBE,
  arp.arpProbe(MAC_ONE, '10.77.0.254'),
  arp.gratuitousArpReply(MAC_ONE, '10.77.0.1'),
];

const NDP_FRAMES = [
  vector.NEIGHBOR_SOLICITATION,
  vector.NS_PROBE,
  vector.NA_SOLICITED,
  vector.NA_UNSOLICITED,
  ndp.neighborProbeFrame(MAC_ONE, 'fd77::254'),
  ndp.unsolicitedAdvertisement(MAC_ONE, 'fd77::1', true),
];

/** Recomputes the ICMPv6 checksum, so that the checks after it are reached. */
function repairChecksum(packet: Uint8Array): void {
  if (packet.length < 48) return;
  const length = ((packet[4] ?? 0) << 8) | (packet[5] ?? 0);
  const message = packet.subarray(40, 40 + length);
  packet.fill(0, 42, 44);
  const sum = checksumV6(packet.subarray(8, 24), packet.subarray(24, 40), 58, message);
  packet.set([sum >> 8, sum & 0xff], 42);
}

interface Codec {
  inputs: number;
  corpus: Uint8Array[];
  decode: (bytes: Uint8Array) => unknown;
  encode: (decoded: never) => Uint8Array;
  repair?: (bytes: Uint8Array) => void;
  /** The drop reasons that must all occur. A fuzz run that never gets past the first check proves little. */
  reasons: string[];
}

const CODECS: Record<string, Codec> = {
  ethernet: {
    inputs: 150_000,
    corpus: [...ARP_FRAMES, ...NDP_FRAMES],
    decode: decodeEthernet,
    encode: encodeEthernet,
    reasons: ['ethernet-short', 'ethernet-not-a-type', 'ethernet-source-group'],
  },
  arp: {
    inputs: 200_000,
    corpus: ARP_FRAMES.map(payload),
    decode: arp.decodeArp,
    encode: arp.encodeArp,
    reasons: ['arp-short', 'arp-hardware', 'arp-protocol', 'arp-operation', 'arp-sender-group'],
  },
  ndp: {
    inputs: 350_000,
    corpus: NDP_FRAMES.map(payload),
    decode: ndp.decodeNdp,
    encode: ndp.encodeNdp,
    repair: repairChecksum,
    reasons: [
      'ndp-short',
      'ndp-version',
      'ndp-not-icmpv6',
      'ndp-hop-limit',
      'ndp-source-group',
      'ndp-checksum',
      'ndp-type',
      'ndp-code',
      'ndp-target-group',
      'ndp-option',
      'ndp-probe-destination',
      'ndp-probe-link-layer',
      'ndp-solicited-group',
    ],
  },
};

describe.each(Object.entries(CODECS))('fuzzing the %s decoder', (_name, codec) => {
  test(`the decoder never throws on ${codec.inputs} mutated frames, and every accepted frame survives re-encoding`, () => {
    const mutator = new FrameMutator(seed);
    const met = new Map<string, number>();
    for (let i = 0; i < codec.inputs; i++) {
      const mutant = mutator.mutate(mutator.pick(codec.corpus), mutator.pick(codec.corpus));
      if (i % 2 === 0) codec.repair?.(mutant);
      const decoded = codec.decode(mutant);
      const kind = typeof decoded === 'string' ? decoded : 'taken';
      met.set(kind, (met.get(kind) ?? 0) + 1);
      if (typeof decoded === 'string') continue;
      const again = codec.decode(codec.encode(decoded as never));
      // Compare directly first, because calling `expect()` for each of a million inputs takes a minute.
      if (JSON.stringify(again) !== JSON.stringify(decoded)) {
        expect(again, Buffer.from(mutant).toString('hex')).toEqual(decoded);
      }
    }
    const reasons = [...met.keys()];
    expect(reasons).toEqual(expect.arrayContaining(codec.reasons));
    expect([...codec.reasons, 'taken']).toEqual(expect.arrayContaining(reasons));
    expect(met.get('taken')).toBeGreaterThan(codec.inputs / 100);
  });
});

describe('fuzzing the poll frame decoder', () => {
  const CLUSTER = 'shop';
  const tag = clusterNameHash(CLUSTER);
  const sealWith = (key: string) => (bytes: Uint8Array) =>
    new Uint8Array(createHmac('sha256', key).update(bytes).digest().subarray(0, POLL_HMAC_LENGTH));
  const hmac = sealWith('the key of this cluster');

  const bare: PollFrame = {
    kind: 'poll',
    asks: false,
    poller: true,
    node: 'alpha',
    nic: 'eth1',
    net: 'public',
    incarnation: '0123456789abcdef',
    sequence: 1,
    round: 1,
    keys: { sealedWith: KEY_ID, known: [KEY_ID], settled: false },
    sessions: [],
    rows: [],
  };
  const sessions = ['beta', 'gamma'].map((node) => ({ node, incarnation: 'fedcba9876543210', heard: 1 }));
  const heard = ['alpha', 'beta', 'gamma'].map((node) => ({ node, nic: 'eth0', agoMs: 40 }));
  const polls: PollFrame[] = [
    bare,
    { ...bare, kind: 'answer', nic: 'eth0', poller: false, sequence: 2 ** 40 },
    {
      ...bare,
      kind: 'full',
      asks: true,
      sessions,
      rows: ['eth1', 'eth0'].map((nic) => ({ nic, target: 'answers', lossPermille: 300, heard })),
    },
  ];
  const frames = polls.map((poll) => encodePoll(poll, CLUSTER, POLL_MULTICAST_MAC, MAC_ONE, hmac, KEY_ID));

  /**
   * Returns whether the bytes begin with a genuine frame. Padding after the authentication tag is not part of the
   * message.
   */
  const isSealed = (bytes: Uint8Array): boolean =>
    frames.some((frame) => Buffer.compare(bytes.subarray(0, frame.length), frame) === 0);

  test('the poll frame decoder never throws on 300000 mutated frames and accepts no forgery', () => {
    const mutator = new FrameMutator(seed);
    const met = new Map<string, number>();
    for (let i = 0; i < 300_000; i++) {
      const mutant = mutator.mutate(mutator.pick(frames), mutator.pick(frames));
      const decoded = decodePoll(mutant, tag, hmac, [KEY_ID]);
      const kind = typeof decoded === 'string' ? decoded : isSealed(mutant) ? 'taken' : 'forgery';
      if (kind === 'forgery') expect.fail(`taken: ${Buffer.from(mutant).toString('hex')}`);
      met.set(kind, (met.get(kind) ?? 0) + 1);
    }
    const expected = [
      'poll-short',
      'poll-type',
      'poll-version',
      'poll-length',
      'poll-cluster',
      'poll-key',
      'poll-seal',
      'taken',
    ];
    expect([...met.keys()].sort()).toEqual(expected.sort());
    expect(met.get('poll-seal')).toBeGreaterThan(100_000);
  });

  test('the poll frame decoder never throws on 100000 mutated but correctly authenticated frames, and every accepted frame can be re-encoded', () => {
    const mutator = new FrameMutator(seed);
    const met = new Map<string, number>();
    for (let i = 0; i < 100_000; i++) {
      const mutant = mutator.mutate(mutator.pick(frames), mutator.pick(frames)).slice(0, POLL_LENGTH_MAX);
      const end = mutant.length - POLL_HMAC_LENGTH;
      if (end < 20) continue;
      mutant.set([(end + 2) >> 8, (end + 2) & 0xff], 18);
      mutant.set(hmac(mutant.subarray(0, end)), end);
      const decoded = decodePoll(mutant, tag, hmac, [KEY_ID]);
      if (typeof decoded !== 'string') {
        const again = decodePoll(encodePoll(decoded, CLUSTER, POLL_MULTICAST_MAC, MAC_ONE, hmac, KEY_ID), tag, hmac, [
          KEY_ID,
        ]);
        if (typeof again === 'string') expect.fail(`${again}: ${Buffer.from(mutant).toString('hex')}`);
      }
      const kind = typeof decoded === 'string' ? decoded : 'taken';
      met.set(kind, (met.get(kind) ?? 0) + 1);
    }
    expect(met.get('poll-seal')).toBeUndefined();
    expect(met.get('poll-malformed')).toBeGreaterThan(1000);
    expect(met.get('taken')).toBeGreaterThan(1000);
  });

  test('poll frames with a different key or from a different cluster are rejected', () => {
    for (const poll of polls) {
      const otherKey = encodePoll(poll, CLUSTER, POLL_MULTICAST_MAC, MAC_ONE, sealWith('another key'), KEY_ID);
      expect(decodePoll(otherKey, tag, hmac, [KEY_ID])).toBe('poll-seal');
      expect(
        decodePoll(encodePoll(poll, 'depot', POLL_MULTICAST_MAC, MAC_ONE, hmac, KEY_ID), tag, hmac, [KEY_ID]),
      ).toBe('poll-cluster');
    }
  });
});
