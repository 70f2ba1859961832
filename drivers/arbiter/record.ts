/** Serializes the arbiter's record as one line of JSON, in the same format for every kind of arbiter store. */

import type { ArbiterRecord } from '../../src/core/membership/arbiter/arbiter-record.js';
import {
  parseClusterState,
  parseStateVersion,
  parseVoter,
} from '../../src/core/membership/replication/cluster-state.js';

/**
 * Serializes the record. `writtenAt` is for human readers and for checking whether the record is still in use. The
 * nodes themselves do not rely on wall clocks.
 */
export function serializeArbiterRecord(record: ArbiterRecord, writtenAt: Date): string {
  return JSON.stringify({ ...record, writtenAt: writtenAt.toISOString() });
}

/** Returns the time at which the record was written, or null if the timestamp is missing or invalid. */
export function parseArbiterRecordTimestamp(text: string): Date | null {
  const found = /"writtenAt":"([^"]+)"}$/.exec(text)?.[1];
  const at = new Date(found ?? NaN);
  return Number.isNaN(at.getTime()) ? null : at;
}

/**
 * Parses a record, or returns null if it is invalid or incomplete. No field is defaulted, because accepting a partial
 * record could let the arbiter vote twice.
 */
export function parseArbiterRecord(text: string): ArbiterRecord | null {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    return null;
  }
  if (typeof value !== 'object' || value === null) return null;
  const { storageId, term, votedFor, document, beat } = value as Record<string, unknown>;
  const version = parseStateVersion({ term, revision: beat });
  const voter = votedFor === null ? null : parseVoter(votedFor);
  const stored = parseClusterState(document);
  if (version === null || version.term < 0 || stored === null) return null;
  if (typeof storageId !== 'string' || !/^[0-9a-f]{32}$/.test(storageId)) return null;
  if (votedFor !== null && voter === null) return null;
  return { storageId, term: version.term, votedFor: voter, document: stored, beat: version.revision };
}
