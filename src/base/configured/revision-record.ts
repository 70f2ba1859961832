/**
 * A node's record of its configuration revisions. It determines which text a starting daemon runs, and when the file on
 * disk is replaced. It does no I/O, so that batond and the simulator can share it.
 */

import { createHash } from 'node:crypto';
import {
  compareRevisions,
  withoutDraft,
  type ConfigRollback,
  type RevisionOrigin,
  type RunningConfig,
  type ConfigTextId,
} from './revision.js';

/** Matches the `key:` line, which may differ between nodes because each chooses where to store its key. */
const KEY_LINE = /^key\s*:.*$/m;
/** The number of revisions that can be shown and applied again. */
const LOG_KEPT = 20;

export interface RevisionLogEntry extends Partial<RevisionOrigin> {
  number: number;
  id: ConfigTextId;
  /**
   * The wall clock time at which this node applied the revision. It is absent for the configuration that ran before the
   * first change.
   */
  time?: string;
  /** Set if a revision that was made without knowledge of this one has replaced it. */
  isDropped?: true;
}

/** The contents of `record.json`, which is stored next to the revision texts. */
export interface RevisionRecord {
  version: 1;
  running: RunningConfig;
  /**
   * The ID of the configuration file's text when the file on disk last matched the active configuration. If the file
   * now has another ID, it has been edited.
   */
  onDisk: ConfigTextId;
  /** The ID of a revision's text from which the text `onDisk` differs only in its comments. */
  onDiskEquals?: ConfigTextId;
  /** The ID of a text that the cluster tried and rolled back. */
  rejected?: ConfigTextId;
  /** The ID of the text that was tried, if `rejected` is this node's copy of it with other comments. */
  rejectedEquals?: ConfigTextId;
  /** It is absent if this node did not see the rollback, or if a version before 0.8.0 recorded it. */
  rollback?: ConfigRollback;
  /** The history of revisions, with the newest last. */
  log: RevisionLogEntry[];
}

export function configTextId(text: string): ConfigTextId {
  return createHash('sha256').update(text.replace(KEY_LINE, 'key:')).digest('hex').slice(0, 32);
}

/** Returns `text` with its `key:` line replaced by the one from `own`. */
export function withLocalClusterKeySetting(own: string, text: string): string {
  const [line] = KEY_LINE.exec(own) ?? [];
  return line === undefined ? text : text.replace(KEY_LINE, () => line);
}

/** Returns the record of a node that started with this text and has not applied any revision yet. */
export function initialRevisionRecord(id: ConfigTextId): RevisionRecord {
  return { version: 1, running: { id, revision: null }, onDisk: id, log: [{ number: 1, id }] };
}

/**
 * Selects the configuration that a starting daemon runs, given the text on disk. It is the active revision unless the
 * file was edited. An edit followed by a restart is taken as intentional, because it may be needed to repair a cluster
 * that cannot make decisions.
 */
export function selectStartupConfig(
  { running, onDisk, rejected }: RevisionRecord,
  diskId: ConfigTextId,
): RunningConfig {
  if ([running.id, onDisk, rejected].includes(diskId)) return running;
  return { id: diskId, revision: running.revision, ...(running.revision && { departs: 'edited' }) };
}

/** Returns the updated record for a node that now runs `file`. */
export function withRunningConfig(before: RevisionRecord, file: RunningConfig, time?: string): RevisionRecord {
  const record = isDroppedBy(before, file) ? withDroppedRevision(before, file) : before;
  const { log } = record;
  const number = file.revision?.number;
  const last = log.at(-1);
  const isNew = number !== undefined && file.departs === undefined && (last?.number !== number || last.isDropped);
  return {
    ...withRejection(record, file),
    running: withoutDraft(file),
    log: isNew
      ? [...log, { number, id: file.id, ...(time !== undefined && { time }), ...file.origin }].slice(-LOG_KEPT)
      : log,
  };
}

/**
 * Rule F16: returns whether `next` was made without knowledge of this node's latest revision. That happens if both
 * sides of a split, or two nodes in turn, have applied an edit.
 */
function isDroppedBy({ running, log }: RevisionRecord, next: RunningConfig): boolean {
  const last = log.at(-1);
  if (running.revision === null || next.revision === null || next.departs !== undefined) return false;
  if (compareRevisions(next.revision, running.revision) === 0) return false;
  if (last === undefined || last.id === next.id) return false;
  return next.revision.number <= last.number || (running.isUnshared === true && next.origin?.by !== running.origin?.by);
}

/** A file that holds the dropped text counts as edited from now on, so that it is not overwritten. */
function withDroppedRevision(record: RevisionRecord, next: RunningConfig): RevisionRecord {
  const { onDiskEquals, ...rest } = record;
  const last = record.log.at(-1)!;
  const from = Math.min(last.number, next.revision!.number);
  const log = record.log.map((it): RevisionLogEntry => (it.number >= from ? { ...it, isDropped: true } : it));
  if (![record.onDisk, onDiskEquals].includes(last.id)) return { ...record, log };
  return { ...rest, log, onDisk: log.findLast(({ id, isDropped }) => !isDropped && id !== last.id)?.id ?? next.id };
}

/** Returns the number of the dropped revision that has this text, if there is one. */
export function droppedRevisionWithText({ log }: RevisionRecord, id: ConfigTextId): number | undefined {
  const entry = log.findLast((it) => it.id === id);
  return entry?.isDropped ? entry.number : undefined;
}

/** Notes a text that ends during its probation, and forgets one that has passed a later probation. */
function withRejection(record: RevisionRecord, file: RunningConfig): RevisionRecord {
  const { running, rejected, rejectedEquals } = record;
  if (running.fallback !== undefined && file.id !== running.id) {
    const rollback = describeRollback(running, file);
    return { ...withoutRejection(record), rejected: running.id, ...(rollback && { rollback }) };
  }
  const hasPassed = file.fallback === undefined && [rejected, rejectedEquals].includes(file.id);
  return hasPassed ? withoutRejection(record) : record;
}

function describeRollback({ revision, fallback }: RunningConfig, next: RunningConfig): ConfigRollback | null {
  if (revision === null || next.id !== fallback) return null;
  if (next.departs === 'went-back') {
    return { revision: revision.number, why: 'this node could not reach a coordinator' };
  }
  const why = next.revision?.number === revision.number + 1 ? next.origin?.why : undefined;
  return { revision: revision.number, ...(why !== undefined && { why }) };
}

/** The result has a `rollback` if restarts ignore this text because of one. */
export function rollbackOfText({ rejected, rollback }: RevisionRecord, text: string): { rollback?: ConfigRollback } {
  return rollback !== undefined && configTextId(text) === rejected ? { rollback } : {};
}

export function withoutRejection(record: RevisionRecord): RevisionRecord {
  const { rejected: _rejected, rejectedEquals: _equals, rollback: _rollback, ...rest } = record;
  return rest;
}

/** Lets the log decide about a rejected text without a `rollback`, because versions before 0.8.0 never forget one. */
export function withRollbackFromLog(record: RevisionRecord): RevisionRecord {
  const { running, rejected, rollback, log } = record;
  const index = log.findLastIndex(({ id }) => id === rejected);
  if (rollback !== undefined || index < 0) return record;
  const [tried, next] = [log[index]!, log[index + 1]];
  if (next === undefined) return withRejection(record, running);
  if (next.number !== tried.number + 1 || next.cause === undefined) return record;
  if (next.cause !== 'went-back') return withoutRejection(record);
  return { ...record, rollback: { revision: tried.number, ...(next.why !== undefined && { why: next.why }) } };
}

/**
 * Returns whether the running configuration should replace the file on disk. It must not while it is on probation and
 * may still be rolled back, so that a rollback leaves no trace in the file.
 */
export function shouldOverwriteConfigFile({ fallback, departs, leftWith }: RunningConfig): boolean {
  return fallback === undefined && departs === undefined && leftWith === undefined;
}

/**
 * Classifies the file on disk. `old` means that the cluster has moved to a newer revision and the file has not been
 * edited.
 */
export function classifyConfigFileOnDisk(
  { running, onDisk, onDiskEquals }: RevisionRecord,
  diskId: ConfigTextId,
): 'in-force' | 'old' | 'edited' {
  if (diskId === running.id || (diskId === onDisk && onDiskEquals === running.id)) return 'in-force';
  return diskId === onDisk ? 'old' : 'edited';
}
