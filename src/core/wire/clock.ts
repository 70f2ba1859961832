/**
 * Encodes a node's monotonic time as a heartbeat part, so that a peer can compare the rates of the two clocks.
 *
 *   sender's time in µs 6 · last timestamp from the receiver in µs, or 0 6 · µs since it arrived 4
 */

import { numberAt, putNumber } from './octet.js';
import type { HeartbeatPart } from './part.js';

export const CLOCK_PART_KIND = 5;

const LENGTH = 16;
const TIME_MAX = 2 ** 48 - 1;
const HELD_MAX = 2 ** 32 - 1;

/** The timestamps that a node sends to a peer, in whole microseconds. */
export interface ClockReport {
  time: number;
  /**
   * The last timestamp that the sender got from the receiver, or 0 if none has arrived. `held` is the time since it
   * arrived.
   */
  heard: number;
  held: number;
}

export function encodeClock({ time, heard, held }: ClockReport): HeartbeatPart {
  const bytes = new Uint8Array(LENGTH);
  putNumber(bytes, 0, Math.min(time, TIME_MAX), 6);
  putNumber(bytes, 6, heard, 6);
  putNumber(bytes, 12, Math.min(held, HELD_MAX), 4);
  return { kind: CLOCK_PART_KIND, bytes };
}

/** Decodes a clock report. Returns null if the part is malformed or of another kind. */
export function decodeClock({ kind, bytes }: HeartbeatPart): ClockReport | null {
  if (kind !== CLOCK_PART_KIND || bytes.length !== LENGTH) return null;
  return { time: numberAt(bytes, 0, 6), heard: numberAt(bytes, 6, 6), held: numberAt(bytes, 12, 4) };
}
