/**
 * Reads and writes big-endian numbers, hex digits and short strings in byte arrays. Each writer returns the offset
 * after the last byte that it wrote.
 */

/** The size of one allocation slab. It is large enough that little space is wasted when a datagram no longer fits. */
const SLAB_LENGTH = 0x10000;

let slab = new ArrayBuffer(SLAB_LENGTH);
let slabUsed = 0;

/**
 * Allocates zeroed bytes for a frame or datagram from a shared slab, because a separate allocation would cost more than
 * filling it. The result shares its `buffer` with others, so do not pass it to `postMessage`, which would copy the
 * whole slab.
 */
export function allocateFromSlab(length: number): Uint8Array {
  if (slabUsed + length > SLAB_LENGTH) {
    slab = new ArrayBuffer(SLAB_LENGTH);
    slabUsed = 0;
  }
  const bytes = new Uint8Array(slab, slabUsed, length);
  slabUsed += length;
  return bytes;
}

/** The largest number on which bit shifts are safe. */
const INTEGER_MAX = 0x7fffffff;

export function putNumber(bytes: Uint8Array, at: number, value: number, length: number): number {
  let left = value;
  let i = at + length - 1;
  for (; left > INTEGER_MAX && i >= at; i--) {
    bytes[i] = left % 256;
    left = Math.floor(left / 256);
  }
  // Most numbers are small enough for shifts, which are cheaper than division.
  for (; i >= at; i--) {
    bytes[i] = left;
    left >>= 8;
  }
  return at + length;
}

/** Writes the first `length` pairs of hex digits as bytes, and pads with zeros if there are fewer. */
export function putHex(bytes: Uint8Array, at: number, digits: string, length: number): number {
  for (let i = 0; i < length; i++) {
    const has = 2 * i + 1 < digits.length;
    bytes[at + i] = has
      ? (hexDigitValue(digits.charCodeAt(2 * i)) << 4) | hexDigitValue(digits.charCodeAt(2 * i + 1))
      : 0;
  }
  return at + length;
}

/** Writes a string as one length byte followed by Latin-1. */
export function putText(bytes: Uint8Array, at: number, text: string): number {
  bytes[at++] = text.length;
  for (let i = 0; i < text.length; i++) bytes[at++] = text.charCodeAt(i);
  return at;
}

/** Reads a big-endian number. Bytes beyond the end of the array count as 0. */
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

/** Returns whether `hexAt` would return `digits`, without building a string. */
export function isHexAt(bytes: Uint8Array, at: number, digits: string, length: number): boolean {
  if (digits.length !== 2 * length) return false;
  for (let i = 0; i < length; i++) {
    if (
      bytes[at + i] !==
      ((hexDigitValue(digits.charCodeAt(2 * i)) << 4) | hexDigitValue(digits.charCodeAt(2 * i + 1)))
    ) {
      return false;
    }
  }
  return true;
}

export function hexDigitValue(code: number): number {
  return code < 0x3a ? code - 0x30 : (code | 0x20) - 0x57;
}
