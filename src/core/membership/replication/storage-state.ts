/** Owns the progress of the writes of the durable record. Their IDs increase, and a result also ends all earlier writes. */

import { FAR_FUTURE, type Ms } from '../../../base/time.js';
import type { ClusterState, Voter } from './cluster-state.js';

const RETRY_MS: Ms = 1000;

/** The persistent state of a voter, which is always written as one whole file. */
export interface DurableRecord {
  readonly storageId: string;
  /** The highest term that this voter has seen. */
  readonly term: number;
  /** The candidate that this voter voted for in that term, if any. */
  readonly votedFor: Voter | null;
  /** The newest stored cluster state, whether or not it is committed. It is null on a node without state. The name is stored. */
  readonly document: ClusterState | null;
}

interface PendingWrite {
  readonly id: number;
  /** The time at which the write was requested. */
  readonly at: Ms;
  readonly record: DurableRecord;
}

export interface StorageState {
  /** The writes that have no result yet, oldest first. */
  pending: readonly PendingWrite[];
  lastRequestedId: number;
  /** The ID of the latest successful write. It is never above `lastRequestedId`. */
  lastStoredId: number;
  /** Whether the latest write of the record that has ended was a failure. Test writes do not count. */
  hasLastWriteFailed: boolean;
  /** The time that the latest successful write took. It is 0 before the first. */
  writeTookMs: Ms;
  /** The time at which a failed write is retried. It is `FAR_FUTURE` while any write is pending. */
  retryAt: Ms;
}

export function initialStorage(): StorageState {
  return {
    pending: [],
    lastRequestedId: 0,
    lastStoredId: 0,
    hasLastWriteFailed: false,
    writeTookMs: 0,
    retryAt: FAR_FUTURE,
  };
}

/** Returns the ID of the write. */
export function writeRequested(storage: StorageState, record: DurableRecord, now: Ms): number {
  const id = ++storage.lastRequestedId;
  storage.pending = [...storage.pending, { id, at: now, record }];
  storage.retryAt = FAR_FUTURE;
  return id;
}

export function writeSucceeded(storage: StorageState, { id, at }: PendingWrite, now: Ms): void {
  storage.pending = storage.pending.filter((write) => write.id > id);
  storage.hasLastWriteFailed = false;
  storage.lastStoredId = id;
  storage.writeTookMs = now - at;
}

/** A later write that is still pending serves as the retry. */
export function writeFailed(storage: StorageState, { id }: PendingWrite, now: Ms): void {
  storage.pending = storage.pending.filter((write) => write.id > id);
  storage.hasLastWriteFailed = true;
  if (storage.pending.length === 0) storage.retryAt = now + RETRY_MS;
}
