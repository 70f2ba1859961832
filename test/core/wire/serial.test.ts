import { crc32 as zlibCrc } from 'node:zlib';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  crc32,
  encodeSerialFrame,
  SERIAL_PAYLOAD_MAX,
  SerialReader,
  serialFrameLength,
} from '../../../src/core/wire/serial.js';

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');
const bytesOf = (text: string): Uint8Array => new Uint8Array(Buffer.from(text.replace(/ /g, ''), 'hex'));
const joined = (...parts: Uint8Array[]): Uint8Array => new Uint8Array(Buffer.concat(parts));
const payload = fc.uint8Array({ minLength: 1, maxLength: 600 });
/** Generates payloads with long runs and many zeros, which hit the edge cases of byte stuffing. */
const awkward = fc
  .array(fc.tuple(fc.constantFrom(0, 1, 0xff), fc.constantFrom(1, 2, 253, 254, 255, 256)), {
    minLength: 1,
    maxLength: 4,
  })
  .map((runs) => Uint8Array.from(runs.flatMap(([byte, times]) => Array<number>(times).fill(byte))));

describe('frames on a serial line', () => {
  it.each([
    ['the CRC-32 check string', '31 32 33 34 35 36 37 38 39', '00 0e 31 32 33 34 35 36 37 38 39 cb f4 39 26 00'],
    ['a zero', '00', '00 01 05 d2 02 ef 8d 00'],
    ['zeros at both ends', '00 11 00', '00 01 02 11 05 ac 98 fa 02 00'],
  ])('a serial frame containing %s is encoded to the expected bytes and decoded back', (_what, plain, frame) => {
    expect(hex(encodeSerialFrame(bytesOf(plain)))).toBe(hex(bytesOf(frame)));
    expect(new SerialReader().read(bytesOf(frame)).map(hex)).toEqual([hex(bytesOf(plain))]);
  });

  it('the serial frame checksum is the CRC-32 of IEEE 802.3', async () => {
    expect(crc32(Buffer.from('123456789'))).toBe(0xcbf43926);
    await fc.assert(fc.property(payload, (bytes) => crc32(bytes) === zlibCrc(bytes)));
  });

  it('serial frames contain zero bytes only as delimiters, and are decoded correctly from chunks of any size', async () => {
    await fc.assert(
      fc.property(
        fc.array(fc.oneof(payload, awkward), { maxLength: 4 }),
        fc.integer({ min: 1, max: 40 }),
        (all, cut) => {
          const frames = all.map((each) => encodeSerialFrame(each));
          frames.forEach((frame, i) => {
            expect(frame.length).toBeLessThanOrEqual(serialFrameLength(all[i]!.length));
            expect(frame.subarray(1, -1).includes(0)).toBe(false);
          });
          const stream = joined(...frames);
          const reader = new SerialReader();
          const read: string[] = [];
          for (let at = 0; at < stream.length; at += cut) {
            read.push(...reader.read(stream.subarray(at, at + cut)).map(hex));
          }
          expect(read).toEqual(all.map(hex));
          expect(reader.damaged).toBe(0);
        },
      ),
    );
  });

  it('the serial reader accepts a frame of the maximum length and rejects a longer one', () => {
    const longest = new Uint8Array(SERIAL_PAYLOAD_MAX).fill(7);
    const reader = new SerialReader();
    expect(reader.read(encodeSerialFrame(longest))).toHaveLength(1);
    expect(reader.read(encodeSerialFrame(joined(longest, new Uint8Array(40).fill(7))))).toEqual([]);
    expect(reader.damaged).toBe(1);
    expect(reader.read(encodeSerialFrame(longest))).toHaveLength(1);
  });

  type Corruption = { at: number; how: 'cut' | 'insert' | 'flip'; bits: number; length: number };
  const corruption: fc.Arbitrary<Corruption> = fc.record({
    at: fc.nat(5000),
    how: fc.constantFrom('cut', 'insert', 'flip'),
    bits: fc.integer({ min: 1, max: 255 }),
    length: fc.integer({ min: 1, max: 30 }),
  });
  const corrupt = (stream: Uint8Array, corruptions: Corruption[]): Uint8Array => {
    const bytes = [...stream];
    for (const { at, how, bits, length } of corruptions) {
      const where = at % (bytes.length + 1);
      if (how === 'cut') bytes.splice(where, length);
      else if (how === 'insert') bytes.splice(where, 0, ...Array<number>(length).fill(bits));
      else if (where < bytes.length) bytes[where]! ^= bits;
    }
    return Uint8Array.from(bytes);
  };

  it('the serial reader resynchronizes after any corruption, never throws, and accepts only frames that were sent', async () => {
    await fc.assert(
      fc.property(
        fc.array(payload, { minLength: 1, maxLength: 4 }),
        fc.array(corruption, { minLength: 1, maxLength: 4 }),
        payload,
        (all, corruptions, last) => {
          const reader = new SerialReader();
          const read = reader
            .read(corrupt(joined(...all.map((each) => encodeSerialFrame(each))), corruptions))
            .map(hex);
          for (const each of read) expect(all.map(hex)).toContain(each);
          const after = reader.read(encodeSerialFrame(last)).map(hex);
          expect(after.at(-1)).toBe(hex(last));
        },
      ),
      { numRuns: 500 },
    );
  });

  it('the serial reader accepts no frame from random noise', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 3000 }), (noise) => {
        expect(new SerialReader().read(noise)).toEqual([]);
      }),
    );
  });
});
