/** Encodes heartbeat parts as JSON. All characters above 0x7e are escaped, so that each byte is one character. */

import { PART_MAX_BYTES } from './part.js';

/** Encodes a value as JSON bytes. Returns null if it does not fit in one heartbeat part. */
export function encodeJsonPart(value: unknown): Uint8Array | null {
  const escape = (character: string): string => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
  const text = JSON.stringify(value).replace(/[\u007f-\uffff]/g, escape);
  if (text.length > PART_MAX_BYTES) return null;
  return Uint8Array.from(text, (character) => character.charCodeAt(0));
}

/** Parses the JSON in a heartbeat part. Returns undefined if it is malformed. */
export function decodeJsonPart(bytes: Uint8Array): unknown {
  if (bytes.length > PART_MAX_BYTES || bytes.some((byte) => byte > 0x7e)) return undefined;
  try {
    return JSON.parse(String.fromCharCode(...bytes)) as unknown;
  } catch {
    return undefined;
  }
}
