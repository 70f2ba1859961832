import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  encodeKeyReport,
  keyHintByte,
  KEY_ID_LENGTH,
  KEY_REPORT_PART_KIND,
  decodeKeyReport,
} from '../../../src/core/wire/key-report.js';

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');
const bytesOf = (text: string): Uint8Array => Uint8Array.from(Buffer.from(text, 'hex'));
const key = fc.uint8Array({ minLength: KEY_ID_LENGTH, maxLength: KEY_ID_LENGTH }).map(hex);

describe('the key status in heartbeats', () => {
  it.each([
    [['0a1b2c3d'], false, '00' + '0a1b2c3d'],
    [['0a1b2c3d', 'ffeeddcc'], false, '00' + '0a1b2c3d' + 'ffeeddcc'],
    [['0a1b2c3d', 'ffeeddcc'], true, '01' + '0a1b2c3d' + 'ffeeddcc'],
  ])('a key status with the key IDs %j and settled=%s is encoded to the expected bytes', (known, settled, bytes) => {
    const part = encodeKeyReport({ known, settled });
    expect(part.kind).toBe(KEY_REPORT_PART_KIND);
    expect(hex(part.bytes)).toBe(bytes);
    expect(decodeKeyReport([part], 'ffeeddcc')).toEqual({ sealedWith: 'ffeeddcc', known, settled });
  });

  it('any key status is unchanged by encoding and decoding', async () => {
    await fc.assert(
      fc.property(fc.array(key, { maxLength: 4 }), fc.boolean(), key, (known, settled, sealedWith) => {
        expect(decodeKeyReport([encodeKeyReport({ known, settled })], sealedWith)).toEqual({
          sealedWith,
          known,
          settled,
        });
      }),
    );
  });

  it.each([
    ['no key status', []],
    ['only an unrelated heartbeat part', [{ kind: KEY_REPORT_PART_KIND + 1, bytes: bytesOf('010a1b2c3d') }]],
    ['an empty key status', [{ kind: KEY_REPORT_PART_KIND, bytes: new Uint8Array() }]],
    ['a truncated key ID', [{ kind: KEY_REPORT_PART_KIND, bytes: bytesOf('010a1b') }]],
    ['a key ID with a trailing byte', [{ kind: KEY_REPORT_PART_KIND, bytes: bytesOf('010a1b2c3d00') }]],
  ])('given %s, the sender is assumed to know only the key that authenticated its heartbeat', (_, parts) => {
    expect(decodeKeyReport(parts, 'ffeeddcc')).toEqual({ sealedWith: 'ffeeddcc', known: ['ffeeddcc'], settled: false });
  });

  it('the key status decoder never throws on random bytes', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 64 }), key, (bytes, sealedWith) => {
        for (const id of decodeKeyReport([{ kind: KEY_REPORT_PART_KIND, bytes }], sealedWith).known) {
          expect(id).toMatch(/^[0-9a-f]{8}$/);
        }
      }),
    );
  });

  it('the hint that tells a receiver which cluster key to use is the first byte of the key ID', () => {
    expect([keyHintByte('0a1b2c3d'), keyHintByte('ff000000'), keyHintByte('00ffffff')]).toEqual([0x0a, 0xff, 0]);
  });
});
