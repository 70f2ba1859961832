/**
 * Encodes when the recently changed results of the sender's health checks first appeared. No decision depends on this
 * heartbeat part; it lets all nodes record the same downtime. It has eight bytes for each check.
 *
 *   0  index of the package among those with checks           2
 *   2  index of the check                                     1
 *   3  1 if the check passes, otherwise 0                     1
 *   4  milliseconds since the first attempt with that result  4
 */

import type { Ms } from '../../base/time.js';
import { numberAt, putNumber } from './octet.js';
import type { HeartbeatPart } from './part.js';

export const CHECK_ONSET_PART_KIND = 12;

const ENTRY_LENGTH = 8;
const ENTRIES_PER_PART = 60;

export interface CheckOnset {
  package: number;
  check: number;
  passes: boolean;
  agoMs: Ms;
}

export function encodeCheckOnsets(onsets: readonly CheckOnset[]): HeartbeatPart[] {
  const parts: HeartbeatPart[] = [];
  for (let first = 0; first < onsets.length; first += ENTRIES_PER_PART) {
    const entries = onsets.slice(first, first + ENTRIES_PER_PART);
    const bytes = new Uint8Array(ENTRY_LENGTH * entries.length);
    let at = 0;
    for (const entry of entries) {
      at = putNumber(bytes, at, entry.package, 2);
      at = putNumber(bytes, at, entry.check, 1);
      at = putNumber(bytes, at, Number(entry.passes), 1);
      at = putNumber(bytes, at, Math.min(Math.round(entry.agoMs), 0xffff_ffff), 4);
    }
    parts.push({ kind: CHECK_ONSET_PART_KIND, bytes });
  }
  return parts;
}

/** Returns null if the part is malformed. */
export function decodeCheckOnsets(bytes: Uint8Array): CheckOnset[] | null {
  if (bytes.length % ENTRY_LENGTH !== 0) return null;
  const onsets: CheckOnset[] = [];
  for (let at = 0; at < bytes.length; at += ENTRY_LENGTH) {
    onsets.push({
      package: numberAt(bytes, at, 2),
      check: numberAt(bytes, at + 2, 1),
      passes: bytes[at + 3] === 1,
      agoMs: numberAt(bytes, at + 4, 4),
    });
  }
  return onsets;
}
