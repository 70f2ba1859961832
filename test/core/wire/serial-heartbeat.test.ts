import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { createCipher } from '../../../drivers/cipher.js';
import type { Heartbeat } from '../../../src/core/wire/heartbeat.js';
import {
  validateSerialHeartbeat,
  decodeSerialHeartbeat,
  serialKeyDerivationInfo,
  decryptSerialHeartbeat,
  encryptSerialHeartbeat,
  readSerialIncarnation,
  serialHeartbeatLength,
  readSerialSequence,
} from '../../../src/core/wire/serial-heartbeat.js';
import { KEY_ID } from '../../no-cipher.js';

const cipher = createCipher(Uint8Array.from({ length: 32 }, (_, i) => i));
const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');
const channel = { cluster: 'shop', source: 'alpha', destination: 'beta', incarnation: '0011223344556677' };
const beat: Heartbeat = {
  digest: '0123456789abcdef'.repeat(2),
  asks: true,
  left: false,
  rerouted: true,
  accepted: '8899aabbccddeeff',
  claimed: '',
  echo: { sequence: 300, agoMs: 12 },
  parts: [{ kind: 1, bytes: Uint8Array.of(0, 0, 4) }],
};
const said = (it: Heartbeat): Heartbeat => ({ ...it, digest: it.digest.slice(0, 16) });
const seal = (it: Heartbeat, sequence = 9): Uint8Array =>
  encryptSerialHeartbeat(channel.incarnation, serialKeyDerivationInfo(channel), sequence, it, cipher, KEY_ID);

describe('the short heartbeat format for serial lines', () => {
  it('a compact serial-line heartbeat is encoded to the expected bytes', () => {
    const bytes = seal(beat);
    expect(hex(bytes.subarray(0, 16))).toBe('7301' + '0011223344556677' + '000000000009');
    expect(hex(decryptSerialHeartbeat(bytes, serialKeyDerivationInfo(channel), cipher, KEY_ID)!)).toBe(
      '0123456789abcdef' + '2d' + '8899aabbccddeeff' + '00000000012c' + '000c' + '01' + '0003' + '000004',
    );
    expect(bytes.length).toBe(serialHeartbeatLength(beat));
    expect(validateSerialHeartbeat(bytes)).toBeNull();
    expect([readSerialIncarnation(bytes), readSerialSequence(bytes)]).toEqual([channel.incarnation, 9]);
  });

  it('a compact serial-line heartbeat fails to decrypt if its cluster, source, destination or daemon run ID differs', () => {
    const bytes = seal(beat);
    for (const other of [
      { ...channel, cluster: 'shed' },
      { ...channel, source: 'beta' },
      { ...channel, destination: 'alpha' },
      { ...channel, incarnation: '0011223344556678' },
    ]) {
      expect(decryptSerialHeartbeat(bytes, serialKeyDerivationInfo(other), cipher, KEY_ID)).toBeNull();
    }
  });

  it('any short heartbeat is preserved by encoding and decoding', async () => {
    const digits = fc.integer({ min: 1, max: 0xffff }).map((n) => n.toString(16).padStart(16, '0'));
    const any = fc.record({
      digest: fc.constant(beat.digest),
      asks: fc.boolean(),
      left: fc.boolean(),
      rerouted: fc.boolean(),
      accepted: fc.oneof(fc.constant(''), digits),
      claimed: fc.oneof(fc.constant(''), digits),
      echo: fc.oneof(
        fc.constant({ sequence: 0, agoMs: 0 }),
        fc.record({ sequence: fc.integer({ min: 1, max: 2 ** 40 }), agoMs: fc.nat(0xffff) }),
      ),
      parts: fc.array(fc.record({ kind: fc.nat(255), bytes: fc.uint8Array({ maxLength: 300 }) }), { maxLength: 3 }),
    });
    await fc.assert(
      fc.property(any, (it) => {
        const plain = decryptSerialHeartbeat(seal(it), serialKeyDerivationInfo(channel), cipher, KEY_ID)!;
        const read = decodeSerialHeartbeat(plain)!;
        expect({ ...read, parts: read.parts.map(({ kind, bytes }) => [kind, hex(bytes)]) }).toEqual({
          ...said(it),
          parts: it.parts.map(({ kind, bytes }) => [kind, hex(bytes)]),
        });
      }),
    );
  });

  it('the short heartbeat decoder rejects random bytes without an exception', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 200 }), (bytes) => {
        decodeSerialHeartbeat(bytes);
        if (validateSerialHeartbeat(bytes) === null) {
          expect(decryptSerialHeartbeat(bytes, serialKeyDerivationInfo(channel), cipher, KEY_ID)).toBeNull();
        }
      }),
    );
    expect(validateSerialHeartbeat(new Uint8Array(40))).toBe('serial-short');
    expect(validateSerialHeartbeat(new Uint8Array(60))).toBe('serial-magic');
    expect(validateSerialHeartbeat(Uint8Array.from({ length: 60 }, (_, i) => (i === 0 ? 0x73 : 9)))).toBe(
      'serial-version',
    );
  });
});
