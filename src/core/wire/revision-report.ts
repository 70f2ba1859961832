/**
 * What a node says with every beat once a cluster file was applied: the newest revision that it knows to be committed.
 *
 *   number 4 · since: term + 1 (6), revision (6) · id of the text 16 · flags 1
 */
import type { Revision } from '../revision.js';
import { hexAt, numberAt, putHex, putNumber } from './octet.js';
import { PART, type Part } from './part.js';

const LENGTH = 33;
const RUNS = 1;
const IS_CLEAR = 2;
const IS_ON_TRIAL = 4;

export interface RevisionWord {
  revision: Revision;
  /** The speaker runs it. */
  runs: boolean;
  /** And nothing answers there any more that only a former file gave it (rule F5). */
  isClear: boolean;
  /** As far as the speaker knows. */
  isOnTrial: boolean;
}

export function encodeRevisionWord({ revision, runs, isClear, isOnTrial }: RevisionWord): Part {
  const bytes = new Uint8Array(LENGTH);
  let at = putNumber(bytes, 0, revision.number, 4);
  at = putNumber(bytes, at, revision.since.term + 1, 6);
  at = putNumber(bytes, at, revision.since.revision, 6);
  at = putHex(bytes, at, revision.id, 16);
  bytes[at] = (runs ? RUNS : 0) | (isClear ? IS_CLEAR : 0) | (isOnTrial ? IS_ON_TRIAL : 0);
  return { kind: PART.revision, bytes };
}

/** Null: damaged. A later version may write more behind it. */
export function decodeRevisionWord({ bytes }: Part): RevisionWord | null {
  if (bytes.length < LENGTH) return null;
  const since = { term: numberAt(bytes, 4, 6) - 1, revision: numberAt(bytes, 10, 6) };
  const flags = bytes[32]!;
  return {
    revision: { number: numberAt(bytes, 0, 4), since, id: hexAt(bytes, 16, 16) },
    runs: (flags & RUNS) !== 0,
    isClear: (flags & IS_CLEAR) !== 0,
    isOnTrial: (flags & IS_ON_TRIAL) !== 0,
  };
}
