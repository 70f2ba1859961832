import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { createCipher } from '../../../drivers/cipher.js';
import type { HealthReason, NicHealth } from '../../../src/core/status.js';
import {
  HEARTBEAT_ECHO_AGE_MAX_MS,
  channelKeyDerivationInfo,
  validateHeartbeatNames,
  validateHeartbeatPrefix,
  decodeHeartbeatBody,
  encodeHeartbeatBody,
  headerLength,
  HEARTBEAT_LENGTH_MAX,
  readHeartbeatIncarnation,
  decryptHeartbeat,
  writeHeartbeatEcho,
  maxPartsLength,
  encryptHeartbeat,
  readHeartbeatSequence,
  type Heartbeat,
  type HeartbeatChannel,
} from '../../../src/core/wire/heartbeat.js';
import { decodeNicReport, encodeNicReport, unpackNicHealth, packNicHealth } from '../../../src/core/wire/nic-report.js';
import { encodedPartLength } from '../../../src/core/wire/part.js';
import { clusterNameHash } from '../../../src/core/wire/poll.js';
import { KEY_ID } from '../../no-cipher.js';

const cipher = createCipher(Uint8Array.from({ length: 32 }, (_, i) => i));
const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');
const bytesOf = (text: string): Uint8Array => new Uint8Array(Buffer.from(text.replace(/ /g, ''), 'hex'));

const channel: HeartbeatChannel = {
  cluster: 'shop',
  source: 'alpha',
  destination: 'beta',
  net: 'hb0',
  incarnation: '0011223344556677',
};
const beat: Heartbeat = {
  digest: '0123456789abcdef'.repeat(2),
  asks: true,
  left: false,
  rerouted: true,
  accepted: '8899aabbccddeeff',
  claimed: '',
  echo: { sequence: 0x203, agoMs: 4000 },
  parts: [
    { kind: 16, bytes: Uint8Array.of(0, 255, 7) },
    { kind: 1, bytes: Uint8Array.of(0, 0, 0, 5) },
  ],
};

const HEADER = '62740100 a847e0a9 0011223344556677 000000000102 05616c706861 0462657461 03686230';
const PLAIN = [
  '0123456789abcdef0123456789abcdef 05 8899aabbccddeeff 0000000000000000',
  '000000000203 0fa0 02 10 0003 00ff07 01 0004 00000005',
].join(' ');
/**
 * Computed with Python's cryptography 48 (OpenSSL): HKDF-SHA-256 with the salt "baton", and AES-256-GCM with the header
 * as associated data.
 */
const SEALED = [
  'c49cdc29ae00415df75144ac821977eb30de2b85c915b7dcf66662d9492685d4bf300270fb191a5d',
  'c10d2b6443d10a335d8ef46ab6b0369395c988fccc7fdb6bc5113cede9acd7',
].join('');

const text = channelKeyDerivationInfo(channel);

describe('the heartbeat wire format', () => {
  it('a heartbeat is encoded and encrypted to the reference bytes', () => {
    expect(hex(encodeHeartbeatBody(beat))).toBe(hex(bytesOf(PLAIN)));
    const datagram = encryptHeartbeat(channel, text, 0x102, encodeHeartbeatBody(beat), cipher, KEY_ID);
    expect(hex(datagram)).toBe(hex(bytesOf(`${HEADER}${SEALED}`)));
  });

  it('the reference bytes are decrypted and decoded to the original heartbeat', () => {
    const datagram = bytesOf(`${HEADER}${SEALED}`);
    expect(validateHeartbeatPrefix(datagram, clusterNameHash('shop'))).toBe(null);
    expect(validateHeartbeatNames(datagram, 'alpha', 'beta', 'hb0')).toBe(null);
    expect(readHeartbeatSequence(datagram)).toBe(0x102);
    for (const likely of ['', '0011223344556677', '0011223344556678']) {
      expect(readHeartbeatIncarnation(datagram, likely)).toBe('0011223344556677');
    }
    const plain = decryptHeartbeat(datagram, headerLength('alpha', 'beta', 'hb0'), text, cipher, KEY_ID)!;
    expect(decodeHeartbeatBody(plain)).toEqual(beat);
  });

  it.each([
    ['heartbeat-short', bytesOf(HEADER)],
    ['heartbeat-short', new Uint8Array(HEARTBEAT_LENGTH_MAX + 1)],
    ['heartbeat-magic', bytesOf(`ff${HEADER.slice(2)}${SEALED}`)],
    ['heartbeat-version', bytesOf(`62740200${HEADER.slice(8)}${SEALED}`)],
    ['heartbeat-other-cluster', bytesOf(`62740100 a847e0aa${HEADER.slice(17)}${SEALED}`)],
  ])('a heartbeat with an invalid length or prefix is dropped with the reason %s', (reason, bytes) => {
    expect(validateHeartbeatPrefix(bytes, clusterNameHash('shop'))).toBe(reason);
  });

  it.each([
    ['heartbeat-unknown-node', 'gamma', 'beta', 'hb0'],
    ['heartbeat-not-for-us', 'alpha', 'bet', 'hb0'],
    ['heartbeat-wrong-net', 'alpha', 'beta', 'hb1'],
    ['heartbeat-short', 'alpha', 'beta', 'x'.repeat(60)],
  ])(
    'a heartbeat whose node or network names do not match is dropped with the reason %s',
    (reason, source, destination, net) => {
      expect(validateHeartbeatNames(bytesOf(`${HEADER}${SEALED}`), source, destination, net)).toBe(reason);
    },
  );

  it('a heartbeat fails to decrypt if the key, any field of its channel, or any bit of the datagram differs', () => {
    const datagram = encryptHeartbeat(channel, text, 0x102, encodeHeartbeatBody(beat), cipher, KEY_ID);
    const length = headerLength('alpha', 'beta', 'hb0');
    for (const key of Object.keys(channel) as (keyof HeartbeatChannel)[]) {
      const other = channelKeyDerivationInfo({
        ...channel,
        [key]: key === 'incarnation' ? '0011223344556678' : 'other',
      });
      expect(decryptHeartbeat(datagram, length, other, cipher, KEY_ID)).toBe(null);
    }
    for (let bit = 0; bit < datagram.length * 8; bit++) {
      const bad = datagram.slice();
      bad[bit >> 3]! ^= 1 << (bit & 7);
      expect(decryptHeartbeat(bad, length, text, cipher, KEY_ID)).toBe(null);
    }
    expect(decryptHeartbeat(datagram, length, text, createCipher(new Uint8Array(32)), KEY_ID)).toBe(null);
  });

  it('the echo field of an encoded heartbeat can be overwritten in place', () => {
    const plain = encodeHeartbeatBody(beat);
    writeHeartbeatEcho(plain, { sequence: 2 ** 48 - 1, agoMs: 1e9 });
    expect(decodeHeartbeatBody(plain)!.echo).toEqual({ sequence: 2 ** 48 - 1, agoMs: HEARTBEAT_ECHO_AGE_MAX_MS });
    expect(decodeHeartbeatBody(plain)).toEqual({
      ...beat,
      echo: { sequence: 2 ** 48 - 1, agoMs: HEARTBEAT_ECHO_AGE_MAX_MS },
    });
  });

  it('a heartbeat whose parts use all available space has exactly the maximum datagram length', () => {
    const room = maxPartsLength('alpha', 'beta', 'hb0');
    const parts = [{ kind: 17, bytes: new Uint8Array(room - 3) }];
    expect(encodedPartLength(parts[0]!)).toBe(room);
    const datagram = encryptHeartbeat(channel, text, 1, encodeHeartbeatBody({ ...beat, parts }), cipher, KEY_ID);
    expect(datagram.length).toBe(HEARTBEAT_LENGTH_MAX);
    expect(validateHeartbeatPrefix(datagram, clusterNameHash('shop'))).toBe(null);
  });

  const digits = (length: number): fc.Arbitrary<string> =>
    fc.uint8Array({ minLength: length, maxLength: length }).map(hex);
  const incarnation = fc.oneof(fc.constant(''), digits(8)).map((it) => (/^0*$/.test(it) ? '' : it));
  const arbitrary: fc.Arbitrary<Heartbeat> = fc.record({
    digest: digits(16),
    asks: fc.boolean(),
    left: fc.boolean(),
    rerouted: fc.boolean(),
    accepted: incarnation,
    claimed: incarnation,
    echo: fc.record({ sequence: fc.maxSafeNat().map((it) => it % 2 ** 48), agoMs: fc.nat(HEARTBEAT_ECHO_AGE_MAX_MS) }),
    parts: fc.array(fc.record({ kind: fc.nat(255), bytes: fc.uint8Array({ maxLength: 40 }) }), { maxLength: 20 }),
  });

  it('any heartbeat is unchanged by encoding and decoding', async () => {
    await fc.assert(
      fc.property(arbitrary, (any) => void expect(decodeHeartbeatBody(encodeHeartbeatBody(any))).toEqual(any)),
    );
  });

  it('the heartbeat decoder never throws on random plaintext, and what it accepts re-encodes to the same bytes', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ minLength: 38, maxLength: 90 }), (bytes) => {
        const read = decodeHeartbeatBody(bytes);
        if (read === null) return;
        bytes[16]! &= 7;
        expect(hex(encodeHeartbeatBody(read))).toBe(hex(bytes));
      }),
    );
  });
});

describe('NIC report', () => {
  it('a NIC report uses one byte per NIC', () => {
    const part = encodeNicReport({
      first: 258,
      nics: [packNicHealth('up', undefined), packNicHealth('down', 'carrier')],
    });
    expect([part.kind, ...part.bytes]).toEqual([1, 1, 2, 0, 0x0e]);
    expect(decodeNicReport(part.bytes)).toEqual({ first: 258, nics: [0, 0x0e] });
    expect(decodeNicReport(Uint8Array.of(1))).toBe(null);
  });

  it.each<[NicHealth, HealthReason | undefined, number]>([
    ['up', undefined, 0],
    ['up', 'unproven', 0x2c],
    ['suspect', 'waiting', 0x35],
    ['down', 'missing', 0x06],
  ])(
    'the NIC health %s with the reason %s is packed into the expected byte, from which the health can be read back',
    (health, reason, packed) => {
      expect(packNicHealth(health, reason)).toBe(packed);
      expect(unpackNicHealth(packed)).toBe(health);
    },
  );

  it('an unknown NIC health code is read as down', () => expect(unpackNicHealth(3)).toBe('down'));
});
