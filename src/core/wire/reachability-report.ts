/**
 * Encodes the sender's results of reachability probes as a heartbeat part. It lists only probes that have succeeded on
 * some node, so an entry also tells the receiver that. Each entry has eight bytes:
 *
 *   probe index in configuration order 3 · tag of the placement 2 · result 1 · lag in units of 10 ms 2
 */

import type { Ms } from '../../base/time.js';
import { numberAt, putNumber } from './octet.js';
import { PART_KIND, type HeartbeatPart } from './part.js';

/**
 * `pending` means that there is no result under this placement yet, and `suspect` that the first attempts have failed.
 * `inconclusive` means that the control fails as well. A derived probe that fails is `overruled` if clients are answered,
 * and `unproven` if nothing else shows that they fail.
 */
const RESULTS = ['pending', 'suspect', 'passes', 'fails', 'inconclusive', 'overruled', 'unproven'] as const;
export type ProbeResult = (typeof RESULTS)[number];

export interface ReachabilityReportEntry {
  probe: number;
  tag: number;
  result: ProbeResult;
  /** How long the result had been true when the sender established it. */
  lagMs: Ms;
}

const ENTRY_LENGTH = 8;
const LAG_UNIT_MS: Ms = 10;

export function encodeReachabilityReport(entries: readonly ReachabilityReportEntry[]): HeartbeatPart {
  const bytes = new Uint8Array(ENTRY_LENGTH * entries.length);
  let at = 0;
  for (const { probe, tag, result, lagMs } of entries) {
    at = putNumber(bytes, at, probe, 3);
    at = putNumber(bytes, at, tag, 2);
    at = putNumber(bytes, at, RESULTS.indexOf(result), 1);
    at = putNumber(bytes, at, Math.min(0xffff, Math.round(lagMs / LAG_UNIT_MS)), 2);
  }
  return { kind: PART_KIND.reachability, bytes };
}

/** Returns null if the report is malformed. A result of a later version counts as inconclusive. */
export function decodeReachabilityReport(bytes: Uint8Array): ReachabilityReportEntry[] | null {
  if (bytes.length % ENTRY_LENGTH !== 0) return null;
  const entries: ReachabilityReportEntry[] = [];
  for (let at = 0; at < bytes.length; at += ENTRY_LENGTH) {
    entries.push({
      probe: numberAt(bytes, at, 3),
      tag: numberAt(bytes, at + 3, 2),
      result: RESULTS[numberAt(bytes, at + 5, 1)] ?? 'inconclusive',
      lagMs: numberAt(bytes, at + 6, 2) * LAG_UNIT_MS,
    });
  }
  return entries;
}
