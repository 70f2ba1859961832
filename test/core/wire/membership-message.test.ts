import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import {
  decodeHeartbeatHeader,
  encodeHeartbeatHeader,
  type HeartbeatHeader,
} from '../../../src/core/wire/heartbeat-header.js';
import {
  decodeMembershipMessage,
  serializeClusterState,
  encodeMembershipMessage,
  INLINE_CLUSTER_STATE_MAX_BYTES,
  splitIntoStateChunks,
  type ClusterStateAttachment,
  type MembershipMessage,
  type WireStateVersion,
} from '../../../src/core/wire/membership-message.js';
import { PART_MAX_BYTES } from '../../../src/core/wire/part.js';

const PACKAGES = ['web', 'db', 'nfs', 'mail', 'dns', 'ldap', 'ntp', 'git', 'wiki'];

const hex = (bytes: number): fc.Arbitrary<string> =>
  fc
    .array(fc.integer({ min: 0, max: 255 }), { minLength: bytes, maxLength: bytes })
    .map((them) => them.map((byte) => byte.toString(16).padStart(2, '0')).join(''));
const number = fc.integer({ min: 0, max: 2 ** 48 - 2 });
const version: fc.Arbitrary<WireStateVersion> = fc.record({
  term: fc.integer({ min: -1, max: 2 ** 48 - 2 }),
  revision: number,
});
/** Generates durations in whole microseconds that are unchanged by conversion to milliseconds and back. */
const micros = fc
  .integer({ min: 0, max: 1e12 })
  .map((us) => us / 1000)
  .filter((ms) => Math.floor(ms * 1000) / 1000 === ms);
const ascii = fc.string({ unit: 'grapheme-ascii', maxLength: INLINE_CLUSTER_STATE_MAX_BYTES });
const enclosure: fc.Arbitrary<ClusterStateAttachment> = fc.oneof(
  fc.constant<ClusterStateAttachment>({ how: 'none' }),
  fc.constant<ClusterStateAttachment>({ how: 'pieces' }),
  ascii.map((text): ClusterStateAttachment => ({ how: 'whole', text })),
);
const echo = fc.record({ incarnation: hex(8), sequence: number });
const held = fc.subarray(PACKAGES);
const message: fc.Arbitrary<MembershipMessage> = fc.oneof(
  fc.record({ kind: fc.constant('early-ack' as const), term: number, echo, storageId: hex(16) }),
  fc.record({
    kind: fc.constant('double-run' as const),
    package: fc.constantFrom(...PACKAGES),
    nodes: fc.subarray(['alpha', 'beta'], { minLength: 1 }),
  }),
  fc.record({ kind: fc.constant('transfer' as const), term: number, echo, version }),
  fc.record({
    kind: fc.constant('append' as const),
    term: number,
    sequence: number,
    committed: version,
    document: enclosure,
  }),
  fc.record({
    kind: fc.constant('answer' as const),
    term: number,
    echo,
    sequence: number,
    storageId: hex(16),
    version,
    held,
  }),
  fc.record({
    kind: fc.constant('grant' as const),
    term: number,
    echo,
    durationMs: micros,
    need: version,
    committed: version,
    document: enclosure,
  }),
  fc.record({
    kind: fc.constant('ask' as const),
    pre: fc.boolean(),
    term: number,
    version,
    storageId: hex(16),
    round: number,
  }),
  fc.record({
    kind: fc.constant('reply' as const),
    pre: fc.boolean(),
    yes: fc.boolean(),
    term: number,
    storageId: hex(16),
    round: number,
    ageMs: micros,
  }),
  fc
    .record({ isFounding: fc.boolean(), term: number, version, text: ascii, count: fc.integer({ min: 1, max: 900 }) })
    .map(({ count, ...rest }): MembershipMessage => ({ kind: 'piece', ...rest, index: count - 1, count })),
);

describe('consensus messages', () => {
  test('a vote reply is encoded to the expected bytes', () => {
    const part = encodeMembershipMessage(
      {
        kind: 'reply',
        pre: false,
        yes: true,
        term: 7,
        storageId: '000102030405060708090a0b0c0d0e0f',
        round: 258,
        ageMs: 1.5,
      },
      PACKAGES,
    );
    expect(part.kind).toBe(21);
    expect(Buffer.from(part.bytes).toString('hex')).toBe(
      ['00', '01', '000000000007', '000102030405060708090a0b0c0d0e0f', '000000000102', '0000000005dc'].join(''),
    );
  });

  test("a follower's answer encodes the initial version as zeros and has one bit per package, most significant bit first", () => {
    const part = encodeMembershipMessage(
      {
        kind: 'answer',
        term: 1,
        echo: { incarnation: '00000000000000aa', sequence: 2 },
        sequence: 3,
        storageId: 'ff'.repeat(16),
        version: { term: -1, revision: 0 },
        held: ['web', 'wiki'],
      },
      PACKAGES,
    );
    expect(Buffer.from(part.bytes).toString('hex')).toBe(
      [
        '000000000001',
        '00000000000000aa',
        '000000000002',
        '000000000003',
        'ff'.repeat(16),
        '00'.repeat(12),
        '0009',
        '8080',
      ].join(''),
    );
  });

  test('any consensus message fits in one heartbeat part and is unchanged by encoding and decoding', async () => {
    await fc.assert(
      fc.property(message, (said) => {
        const part = encodeMembershipMessage(said, PACKAGES);
        expect(part.bytes.length).toBeLessThanOrEqual(PART_MAX_BYTES);
        expect(decodeMembershipMessage(part, PACKAGES)).toEqual(said);
      }),
    );
  });

  test('encoding a lease grant rounds its duration down, never up', async () => {
    await fc.assert(
      fc.property(fc.double({ min: 0, max: 1e6, noNaN: true }), (durationMs) => {
        const blank = { term: 0, revision: 0 };
        const grant: MembershipMessage = {
          kind: 'grant',
          term: 1,
          echo: { incarnation: '0'.repeat(16), sequence: 1 },
          durationMs,
          need: blank,
          committed: blank,
          document: { how: 'none' },
        };
        const read = decodeMembershipMessage(encodeMembershipMessage(grant, []), []);
        expect(read?.kind === 'grant' && read.durationMs).toBeLessThanOrEqual(durationMs);
      }),
    );
  });

  test('the consensus message decoder never throws on random bytes, and any message that it accepts can be re-encoded', async () => {
    await fc.assert(
      fc.property(fc.integer({ min: 16, max: 23 }), fc.uint8Array({ maxLength: 200 }), (kind, bytes) => {
        const read = decodeMembershipMessage({ kind, bytes }, PACKAGES);
        if (read !== null) {
          expect(decodeMembershipMessage(encodeMembershipMessage(read, PACKAGES), PACKAGES)).toEqual(read);
        }
      }),
      { numRuns: 2000 },
    );
  });

  test('a fixed-length consensus message with one byte missing or added is rejected', async () => {
    await fc.assert(
      fc.property(message, (said) => {
        const { kind, bytes } = encodeMembershipMessage(said, PACKAGES);
        const takesText =
          said.kind === 'piece' || said.kind === 'double-run' || ('document' in said && said.document.how === 'whole');
        if (takesText) return;
        expect(decodeMembershipMessage({ kind, bytes: bytes.slice(0, -1) }, PACKAGES)).toBeNull();
        expect(decodeMembershipMessage({ kind, bytes: Uint8Array.from([...bytes, 0]) }, PACKAGES)).toBeNull();
      }),
    );
  });

  test('a large cluster state with non-ASCII characters is reassembled correctly from its chunks', () => {
    const document = {
      placements: Object.fromEntries(Array.from({ length: 200 }, (_, i) => [`pàckage-${i}`, 'élan'])),
    };
    const text = serializeClusterState(document);
    const pieces = splitIntoStateChunks(text, { isFounding: false, term: 3, version: { term: 3, revision: 9 } });
    expect(pieces.length).toBeGreaterThan(5);
    const read = pieces.map((piece) => decodeMembershipMessage(encodeMembershipMessage(piece, []), []));
    expect(JSON.parse(read.map((piece) => (piece?.kind === 'piece' ? piece.text : '')).join(''))).toEqual(document);
  });
});

describe('the heartbeat header', () => {
  const job = fc.record({
    state: fc.constantFrom('starting', 'running', 'halting', 'suspended'),
    epoch: fc.option(fc.record({ term: number, revision: number })),
    held: fc.boolean(),
  });
  const header: fc.Arbitrary<HeartbeatHeader> = fc.record({
    storageId: hex(16),
    term: number,
    role: fc.constantFrom('follower', 'pre-candidate', 'candidate', 'coordinator'),
    version,
    leaving: fc.boolean(),
    jobs: fc
      .tuple(...PACKAGES.map(() => job))
      .map((jobs) => Object.fromEntries(jobs.map((each, i) => [PACKAGES[i]!, each]))),
  });

  test('any heartbeat header is unchanged by encoding and decoding', async () => {
    await fc.assert(
      fc.property(header, (said) => {
        expect(decodeHeartbeatHeader(encodeHeartbeatHeader(said, PACKAGES), PACKAGES)).toEqual(said);
      }),
    );
  });

  test('a package whose local state is not known yet is encoded in the heartbeat header as stopped but possibly still holding addresses', () => {
    const said: HeartbeatHeader = {
      storageId: '0'.repeat(32),
      term: 0,
      role: 'follower',
      version: { term: -1, revision: 0 },
      leaving: false,
      jobs: {},
    };
    expect(decodeHeartbeatHeader(encodeHeartbeatHeader(said, ['web']), ['web'])?.jobs).toEqual({
      web: { state: 'halted', epoch: null, held: true },
    });
  });

  test('a heartbeat header with 800 packages fits in one heartbeat section by omitting some assignment numbers (epochs)', () => {
    const names = Array.from({ length: 800 }, (_, i) => `p${i}`);
    const jobs = Object.fromEntries(
      names.map((name) => [name, { state: 'running' as const, epoch: { term: 1, revision: 1 }, held: true }]),
    );
    const said: HeartbeatHeader = {
      storageId: '0'.repeat(32),
      term: 1,
      role: 'follower',
      version: { term: 1, revision: 1 },
      leaving: false,
      jobs,
    };
    const part = encodeHeartbeatHeader(said, names);
    expect(part.bytes.length).toBeLessThanOrEqual(PART_MAX_BYTES);
    const read = decodeHeartbeatHeader(part, names);
    expect(Object.keys(read!.jobs)).toHaveLength(800);
    expect(read!.jobs['p799']).toEqual({ state: 'running', epoch: null, held: true });
  });

  test('the heartbeat header decoder never throws on random bytes', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 120 }), (bytes) => {
        decodeHeartbeatHeader({ kind: 16, bytes }, PACKAGES);
      }),
      { numRuns: 2000 },
    );
  });
});
