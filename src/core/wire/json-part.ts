/** Parts that are JSON, with all characters above 0x7e escaped, so that a byte is a character. */
import { PART_MAX } from './part.js';

/** Null: too long for one part. */
export function bytesOf(value: unknown): Uint8Array | null {
  const escape = (character: string): string => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
  const text = JSON.stringify(value).replace(/[\u007f-\uffff]/g, escape);
  if (text.length > PART_MAX) return null;
  return Uint8Array.from(text, (character) => character.charCodeAt(0));
}

/** Undefined: damaged. */
export function valueOf(bytes: Uint8Array): unknown {
  if (bytes.length > PART_MAX || bytes.some((byte) => byte > 0x7e)) return undefined;
  try {
    return JSON.parse(String.fromCharCode(...bytes)) as unknown;
  } catch {
    return undefined;
  }
}

export function isRecord(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
