/** Writes and reads the fields of poll frames and link probes. Numbers are big-endian, and a string has a length byte. */

import type { KeyId } from './crypto.js';
import { KEY_ID_LENGTH } from './key-report.js';
import { hexAt, hexDigitValue, putNumber } from './octet.js';

/**
 * A shared buffer in which one frame at a time is encoded and then copied out. A new buffer per frame would burden the
 * garbage collector.
 */
const scratchBuffer = new Uint8Array(1400);

/** Appends fields to the shared buffer. `room` is the space that remains before `limit`. */
export class FieldWriter {
  readonly bytes = scratchBuffer;
  at = 0;

  constructor(private readonly limit = scratchBuffer.length) {}

  get room(): number {
    return this.limit - this.at;
  }

  number(value: number, length: number): void {
    this.at = putNumber(this.bytes, this.at, value, length);
  }

  text(value: string): void {
    const length = Math.min(value.length, 255);
    this.bytes[this.at++] = length;
    for (let i = 0; i < length; i++) this.bytes[this.at++] = value.charCodeAt(i);
  }

  /** Writes pairs of hex digits as bytes. Each pair starts `step` characters after the previous one. */
  hex(digits: string, length: number, step: number): void {
    for (let i = 0; i < length; i++) {
      const at = i * step;
      this.bytes[this.at++] = (hexDigitValue(digits.charCodeAt(at)) << 4) | hexDigitValue(digits.charCodeAt(at + 1));
    }
  }

  incarnation(digits: string): void {
    this.hex(digits, 8, 2);
  }
}

/**
 * Reads fields up to `end`. After the first read past the end, `broken` stays true and all further reads return empty
 * values.
 */
export class FieldReader {
  broken = false;

  constructor(
    private readonly bytes: Uint8Array,
    public at: number,
    private readonly end: number,
  ) {}

  private canRead(length: number): boolean {
    if (this.broken || this.at + length > this.end) {
      this.broken = true;
      return false;
    }
    return true;
  }

  number(length: number): number {
    if (!this.canRead(length)) return 0;
    let value = 0;
    for (let i = 0; i < length; i++) value = value * 256 + this.bytes[this.at + i]!;
    this.at += length;
    return value;
  }

  text(): string {
    const length = this.number(1);
    if (!this.canRead(length)) return '';
    let value = '';
    for (let i = 0; i < length; i++) value += String.fromCharCode(this.bytes[this.at + i]!);
    this.at += length;
    return value;
  }

  incarnation(): string {
    if (!this.canRead(8)) return '';
    this.at += 8;
    return hexAt(this.bytes, this.at - 8, 8);
  }

  keyId(): KeyId {
    return this.number(KEY_ID_LENGTH)
      .toString(16)
      .padStart(2 * KEY_ID_LENGTH, '0');
  }

  word<T>(words: readonly T[]): T {
    const word = words[this.number(1)];
    if (word === undefined) this.broken = true;
    return word ?? words[0]!;
  }
}
