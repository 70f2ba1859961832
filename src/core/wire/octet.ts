/** Numbers, hex digits and short texts in bytes, big-endian. Writers return the place after what they wrote. */

/** Long enough that little of it is left over by the datagram that does not fit any more. */
const SLAB_LENGTH = 0x10000;

let slab = new ArrayBuffer(SLAB_LENGTH);
let taken = 0;

/**
 * Zeros, for a frame or datagram: there are so many that memory of its own would cost each more than all that is written
 * into it. Its `buffer` is shared with others, so it is not for `postMessage`, which copies the whole of that.
 */
export function cutBytes(length: number): Uint8Array {
  if (taken + length > SLAB_LENGTH) {
    slab = new ArrayBuffer(SLAB_LENGTH);
    taken = 0;
  }
  const bytes = new Uint8Array(slab, taken, length);
  taken += length;
  return bytes;
}

/** Numbers up to it can be shifted. */
const INTEGER_MAX = 0x7fffffff;

export function putNumber(bytes: Uint8Array, at: number, value: number, length: number): number {
  let left = value;
  let i = at + length - 1;
  for (; left > INTEGER_MAX && i >= at; i--) {
    bytes[i] = left % 256;
    left = Math.floor(left / 256);
  }
  // Most numbers are small, and a shift costs less than a division.
  for (; i >= at; i--) {
    bytes[i] = left;
    left >>= 8;
  }
  return at + length;
}

/** The first `length` pairs of digits; zeros where there are fewer. */
export function putHex(bytes: Uint8Array, at: number, digits: string, length: number): number {
  for (let i = 0; i < length; i++) {
    const has = 2 * i + 1 < digits.length;
    bytes[at + i] = has ? (digitOf(digits.charCodeAt(2 * i)) << 4) | digitOf(digits.charCodeAt(2 * i + 1)) : 0;
  }
  return at + length;
}

/** Its length in one byte, then Latin-1. */
export function putText(bytes: Uint8Array, at: number, text: string): number {
  bytes[at++] = text.length;
  for (let i = 0; i < text.length; i++) bytes[at++] = text.charCodeAt(i);
  return at;
}

/** 0 beyond the end. */
export function numberAt(bytes: Uint8Array, at: number, length: number): number {
  let value = 0;
  for (let i = 0; i < length; i++) value = value * 256 + (bytes[at + i] ?? 0);
  return value;
}

const PAIRS = Array.from({ length: 256 }, (_, byte) => byte.toString(16).padStart(2, '0'));

export function hexAt(bytes: Uint8Array, at: number, length: number): string {
  let digits = '';
  for (let i = 0; i < length; i++) digits += PAIRS[bytes[at + i] ?? 0]!;
  return digits;
}

/** Is that what `hexAt` gives? */
export function isHexAt(bytes: Uint8Array, at: number, digits: string, length: number): boolean {
  if (digits.length !== 2 * length) return false;
  for (let i = 0; i < length; i++)
    if (bytes[at + i] !== ((digitOf(digits.charCodeAt(2 * i)) << 4) | digitOf(digits.charCodeAt(2 * i + 1))))
      return false;
  return true;
}

export function digitOf(code: number): number {
  return code < 0x3a ? code - 0x30 : (code | 0x20) - 0x57;
}
