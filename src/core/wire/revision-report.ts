/**
 * Encodes the newest configuration revision that a node knows to be committed. Once any revision has been applied,
 * every heartbeat carries this part.
 *
 *   number 4 · since: term + 1 (6), revision (6) · text ID 16 · flags 1
 */

import type { Revision } from '../../base/configured/revision.js';
import { hexAt, numberAt, putHex, putNumber } from './octet.js';
import { PART_KIND, type HeartbeatPart } from './part.js';

const LENGTH = 33;
const RUNS = 1;
const IS_CLEAR = 2;
const IS_ON_PROBATION = 4;
const MONITORS = { pending: 8, failed: 16 } as const;

export interface RevisionReport {
  revision: Revision;
  /** Whether the sender runs this revision. */
  runs: boolean;
  /**
   * Whether the sender, besides running this revision, no longer serves anything that only an earlier configuration
   * assigned to it (rule F5).
   */
  isClear: boolean;
  /**
   * Whether the revision is still on probation (it is rolled back if it breaks the cluster), as far as the sender
   * knows.
   */
  isOnProbation: boolean;
  /** Present during the probation period if a program on the sender has not passed its first monitor. */
  monitors?: keyof typeof MONITORS;
}

export function encodeRevisionReport({
  revision,
  runs,
  isClear,
  isOnProbation,
  monitors,
}: RevisionReport): HeartbeatPart {
  const bytes = new Uint8Array(LENGTH);
  let at = putNumber(bytes, 0, revision.number, 4);
  at = putNumber(bytes, at, revision.since.term + 1, 6);
  at = putNumber(bytes, at, revision.since.revision, 6);
  at = putHex(bytes, at, revision.id, 16);
  bytes[at] =
    (runs ? RUNS : 0) |
    (isClear ? IS_CLEAR : 0) |
    (isOnProbation ? IS_ON_PROBATION : 0) |
    (monitors ? MONITORS[monitors] : 0);
  return { kind: PART_KIND.revision, bytes };
}

/**
 * Decodes a revision report. Returns null if it is malformed. Trailing bytes are ignored, because later versions may
 * append fields.
 */
export function decodeRevisionReport({ bytes }: HeartbeatPart): RevisionReport | null {
  if (bytes.length < LENGTH) return null;
  const since = { term: numberAt(bytes, 4, 6) - 1, revision: numberAt(bytes, 10, 6) };
  const flags = bytes[32]!;
  const monitors = (['failed', 'pending'] as const).find((it) => flags & MONITORS[it]);
  return {
    revision: { number: numberAt(bytes, 0, 4), since, id: hexAt(bytes, 16, 16) },
    runs: (flags & RUNS) !== 0,
    isClear: (flags & IS_CLEAR) !== 0,
    isOnProbation: (flags & IS_ON_PROBATION) !== 0,
    ...(monitors && { monitors }),
  };
}
