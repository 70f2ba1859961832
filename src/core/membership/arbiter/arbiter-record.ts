/**
 * The record that the arbiter stores. The arbiter is either a compare-and-swap register (a tie-breaker or etcd) or
 * a set of shared disks.
 */

import {
  parseClusterState,
  parseStateVersion,
  parseVoter,
  type ClusterState,
  type StateVersion,
  type Voter,
} from '../replication/cluster-state.js';

export interface ArbiterRecord {
  storageId: string;
  term: number;
  votedFor: Voter | null;
  document: ClusterState;
  /** A counter that increases with each write by a coordinator. */
  beat: number;
}

/** Validates a record that was read from the arbiter. Returns null if it is not a valid baton record. */
export function parseArbiterRecord(value: ArbiterRecord): ArbiterRecord | null {
  const { storageId, term, votedFor, document: clusterState, beat } = value as Partial<ArbiterRecord>;
  const read = parseClusterState(clusterState);
  const voted = votedFor === null ? null : parseVoter(votedFor);
  if (typeof storageId !== 'string' || typeof beat !== 'number' || read === null) return null;
  if (parseStateVersion({ term, revision: 0 }) === null || (votedFor !== null && voted === null)) return null;
  return { storageId, term: term!, votedFor: voted, document: read, beat };
}

/**
 * Identifies one state of the register for compare-and-swap. `created` changes when the key is recreated, and
 * `modified` with every write. Both are decimal strings, because they are 64 bits wide.
 */
export interface ArbiterCompareAndSwapToken {
  created: string;
  modified: string;
}

export type ArbiterRegisterRequest =
  | { ask: 'read' }
  /** Creates the record, but only if none exists. */
  | { ask: 'create'; record: ArbiterRecord }
  /** Writes the arbiter's record as a compare-and-swap, only if its version still equals `expect`. */
  | { ask: 'write'; expect: ArbiterCompareAndSwapToken; record: ArbiterRecord };

/**
 * The content of a node's own block on a shared arbiter disk. Each node writes its block and then reads all others, so
 * at least one of two competing nodes sees the other (rule A7).
 */
export interface ArbiterDiskBlock {
  term: number;
  /** The node's role in that term. A candidate that has lost writes `none`. */
  role: 'none' | 'candidate' | 'coordinator';
  /** A counter that increases with each write as coordinator. */
  beat: number;
  /**
   * The ID of the daemon instance that wrote the block, as 16 hex digits. Counters from different instances are not
   * compared.
   */
  run: string;
  /** A counter that increases with every write. */
  writes: number;
  /** The version of the cluster state that is stored in the block. */
  version: StateVersion;
}

export type DiskRequest =
  | { ask: 'look' }
  /** Writes this node's block, and then reads all blocks. */
  | {
      ask: 'put';
      /** The expected storage ID. The write happens only if the disk still has it. */
      storageId: string;
      block: ArbiterDiskBlock;
      document: ClusterState;
      /** Whether to write even if this node's block is damaged. */
      mend: boolean;
    };

export type ArbiterRequest = ArbiterRegisterRequest | DiskRequest;

/** The result of reading the arbiter disks. */
export interface ArbiterDiskReadResult {
  outcome: 'blocks';
  storageId: string;
  /** Each node's block, or null if the block is damaged. A node that has never written has no entry. */
  blocks: Record<string, ArbiterDiskBlock | null>;
  /** The newest cluster state in any block. It is null if all blocks are blank. */
  document: ClusterState | null;
}

/** The reason why an arbiter request failed, if it is known. */
export type ArbiterFailureReason =
  /** The storage holds something other than this cluster's arbiter data, and is never written to. */
  | 'foreign'
  /** The storage has not been initialized as an arbiter yet. */
  | 'unprepared'
  /** The stored data fails its checksum. */
  | 'damaged'
  /** The storage returns older data than it should. */
  | 'stale';

export type ArbiterRegisterResponse =
  /** The read, create or write succeeded. Recordings store the compare-and-swap token under the name `stamp`. */
  | { outcome: 'done'; stamp: ArbiterCompareAndSwapToken; record: ArbiterRecord }
  /** A read or write found that the record does not exist. */
  | { outcome: 'missing' }
  /** The compare-and-swap failed. The answer contains the current record. */
  | { outcome: 'refused'; stamp: ArbiterCompareAndSwapToken; record: ArbiterRecord }
  /** There was no valid answer in time, so a write may or may not have taken effect. */
  | { outcome: 'unknown'; text: string; why?: ArbiterFailureReason };

export type ArbiterAnswer = ArbiterRegisterResponse | ArbiterDiskReadResult;
