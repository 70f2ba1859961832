/**
 * What a node keeps of its cluster files, and what follows from it: which text a starting daemon runs, and when the file on the disk is
 * replaced. No I/O: batond and the simulator both go by it.
 */
import { createHash } from 'node:crypto';
import type { Origin, RunningFile, TextId } from '../revision.js';

/** Where each node has its key is its own affair. */
const KEY_LINE = /^key\s*:.*$/m;
/** So many revisions can be shown, and applied again. */
const LOG_KEPT = 20;

export interface Logged extends Partial<Origin> {
  number: number;
  id: TextId;
  /** When this node took it, by its wall clock. Absent: it ran before the first change. */
  time?: string;
}

/** `record.json` among the texts. */
export interface FileRecord {
  version: 1;
  running: RunningFile;
  /** What the file on the disk was when it was last seen to be in force. Anything else there was edited. */
  onDisk: TextId;
  /** The cluster has tried this text, and has gone back. */
  rejected?: TextId;
  /** The newest last. */
  log: Logged[];
}

export function idOf(text: string): TextId {
  return createHash('sha256').update(text.replace(KEY_LINE, 'key:')).digest('hex').slice(0, 32);
}

/** `text` with the line of `own` that says where the key is. */
export function withKeyOf(own: string, text: string): string {
  const [line] = KEY_LINE.exec(own) ?? [];
  return line === undefined ? text : text.replace(KEY_LINE, () => line);
}

/** Of a node that has taken no revision yet, and began with that text. */
export function firstRecord(id: TextId): FileRecord {
  return { version: 1, running: { id, revision: null }, onDisk: id, log: [{ number: 1, id }] };
}

/**
 * What a daemon runs that finds this text in its cluster file: the revision in force, unless somebody has edited the file. Who edits and
 * restarts means it, and may have to repair a cluster that cannot decide anything.
 */
export function startingFile({ running, onDisk, rejected }: FileRecord, diskId: TextId): RunningFile {
  if ([running.id, onDisk, rejected].includes(diskId)) return running;
  return { id: diskId, revision: running.revision, ...(running.revision && { departs: 'edited' }) };
}

/** The record once the node runs `file`. */
export function withRunning(record: FileRecord, file: RunningFile, time?: string): FileRecord {
  const { running, log } = record;
  const number = file.revision?.number;
  const isNew = number !== undefined && file.departs === undefined && log.at(-1)?.number !== number;
  return {
    ...record,
    running: file,
    ...(running.fallback !== undefined && file.id !== running.id && { rejected: running.id }),
    log: isNew
      ? [...log, { number, id: file.id, ...(time !== undefined && { time }), ...file.origin }].slice(-LOG_KEPT)
      : log,
  };
}

/** Is the text that runs to be the one on the disk? Not while it is on trial: going back leaves no trace there. */
export function belongsOnDisk({ fallback, departs, leftWith }: RunningFile): boolean {
  return fallback === undefined && departs === undefined && leftWith === undefined;
}

/** `old`: the cluster has gone on, and nobody has touched the file. */
export function diskState({ running, onDisk }: FileRecord, diskId: TextId): 'in-force' | 'old' | 'edited' {
  if (diskId === running.id) return 'in-force';
  return diskId === onDisk ? 'old' : 'edited';
}
