/**
 * The newest state that this node has seen in a tie-breaker or etcd. If the arbiter later shows an older state, it was
 * restored from a backup and may have forgotten its votes and acknowledgments. Rule A6 then requires it to be ignored,
 * until it is registered as a new voter or shows the newer state again.
 */

import { compareVersions, type StateVersion } from '../replication/cluster-state.js';
import type { ArbiterCompareAndSwapToken, ArbiterRegisterResponse } from './arbiter-record.js';

export interface LastSeenArbiterState {
  storageId: string;
  stamp: ArbiterCompareAndSwapToken;
  term: number;
  beat: number;
  version: StateVersion;
}

type RegisterContents = Extract<ArbiterRegisterResponse, { outcome: 'done' | 'refused' }>;

/** Describes how the arbiter's state has gone backward compared with `known`. Returns null if it has not. */
export function describeArbiterRollback(
  known: LastSeenArbiterState | null,
  { stamp: token, record }: RegisterContents,
): string | null {
  if (known?.storageId !== record.storageId) return null;
  const { version } = record.document;
  if (record.term < known.term) return `its election term went back from ${known.term} to ${record.term}`;
  if (compareVersions(version, known.version) < 0) {
    return `its cluster state went back from version ${versionText(known.version)} to ${versionText(version)}`;
  }
  if (record.beat < known.beat) return `its write counter went back from ${known.beat} to ${record.beat}`;
  if (token.created === known.stamp.created && isLess(token.modified, known.stamp.modified)) {
    return `its revision went back from ${known.stamp.modified} to ${token.modified}`;
  }
  return null;
}

export function snapshotArbiter({ stamp: token, record }: RegisterContents): LastSeenArbiterState {
  const { storageId, term, beat, document: clusterState } = record;
  return { storageId, stamp: token, term, beat, version: clusterState.version };
}

function versionText({ term, revision }: StateVersion): string {
  return `${term}.${revision}`;
}

/** Compares two decimal strings that have no leading zeros. */
function isLess(a: string, b: string): boolean {
  return a.length === b.length ? a < b : a.length < b.length;
}
