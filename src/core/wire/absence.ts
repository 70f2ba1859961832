/**
 * Encodes the heartbeat part in which a daemon says that it was paused or not running.
 *
 *   milliseconds since the absence ended 4 · its length in milliseconds 6
 */

import type { Ms } from '../../base/time.js';
import { numberAt, putNumber } from './octet.js';
import type { HeartbeatPart } from './part.js';

export const ABSENCE_PART_KIND = 9;

const LENGTH = 10;

export interface AbsenceReport {
  agoMs: Ms;
  forMs: Ms;
}

export function encodeAbsence({ agoMs, forMs }: AbsenceReport): HeartbeatPart {
  const bytes = new Uint8Array(LENGTH);
  putNumber(bytes, 0, Math.round(agoMs), 4);
  putNumber(bytes, 4, Math.round(forMs), 6);
  return { kind: ABSENCE_PART_KIND, bytes };
}

/** Returns null if the part is too short. Later versions may append fields. */
export function decodeAbsence(bytes: Uint8Array): AbsenceReport | null {
  return bytes.length < LENGTH ? null : { agoMs: numberAt(bytes, 0, 4), forMs: numberAt(bytes, 4, 6) };
}
