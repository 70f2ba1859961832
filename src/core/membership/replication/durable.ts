/**
 * Maintains the durable record (rules P1, P2). Each change writes the whole record to disk, and no message that depends
 * on it is sent before the write completes. A failed write is retried every second, and meanwhile this node sends
 * only what rules D1 and D2 allow.
 */

import { assert } from '../../../base/assert.js';
import { FAR_FUTURE, type Ms } from '../../../base/time.js';
import type { NodeEnvironment } from '../../environment.js';
import type { Input } from '../../input.js';
import { clearAlarm, raiseAlarm } from '../../reporting/journal.js';
import { postponeElectionUntil } from '../elections/campaign.js';
import { minElectionTimeoutMs } from '../elections/timeouts.js';
import {
  generateStorageId,
  selfVoter,
  type DurableRecord,
  type MembershipState,
  type MembershipContext,
  type MembershipContextWithoutActions,
} from '../state.js';
import { parseClusterState, parseStateVersion, parseVoter } from './cluster-state.js';
import { writeRequested, writeSucceeded, writeFailed } from './storage-state.js';

/** The longest write, in multiples of `nodeTimeout`, that elections allow for. A disk that was frozen is not slow. */
const SLOW_WRITE_MAX_TIMEOUTS = 5;

/** Validates the record from the state directory. Returns null if it is missing or invalid. */
export function parseDurableRecord(value: unknown): DurableRecord | null {
  if (typeof value !== 'object' || value === null) return null;
  const { storageId, term, votedFor, document } = value as Record<string, unknown>;
  if (typeof storageId !== 'string' || !/^[0-9a-f]{32}$/.test(storageId)) return null;
  if (parseStateVersion({ term, revision: 0 }) === null || (term as number) < 0) return null;
  const voted = votedFor === null ? null : parseVoter(votedFor);
  const stored = document === null ? null : parseClusterState(document);
  if ((votedFor !== null && voted === null) || (document !== null && stored === null)) return null;
  return { storageId, term: term as number, votedFor: voted, document: stored };
}

/** Returns the two records as fields that this file may replace. */
function writable(state: MembershipState): { record: DurableRecord; durable: DurableRecord | null } {
  return state;
}

/** Loads the durable record at daemon startup. Without a valid record, the node becomes a new voter (rule P2). */
export function restoreDurableRecord(context: MembershipContext, input: Extract<Input, { kind: 'started' }>): void {
  const { env, state, now, out } = context;
  const found = parseDurableRecord(input.durable);
  if (found !== null) {
    writable(state).record = found;
    writable(state).durable = found;
    return;
  }
  writable(state).record = { storageId: generateStorageId(env), term: 0, votedFor: null, document: null };
  store(context);
  const damaged = input.damaged || input.durable !== null;
  const cause = damaged ? 'record-damaged' : 'no-record';
  const evidence = { storageId: selfVoter(context).storageId };
  out.push({ kind: 'journal', entry: { at: now, event: 'state-lost', cause, evidence } });
}

/**
 * Changes the durable record and starts writing it. Anything that depends on the record waits until the write
 * completes.
 */
export function updateDurableRecord(context: MembershipContext, part: Partial<DurableRecord>): void {
  const { state } = context;
  const { term = state.record.term } = part;
  assert(term >= state.record.term, 'the term never decreases');
  assert(part.votedFor === undefined || term > state.record.term, 'a vote changes only together with the term');
  writable(state).record = { ...state.record, ...part };
  store(context);
}

function store({ state, out }: MembershipContext): void {
  const id = writeRequested(state.storage, state.record, state.now);
  out.push({ kind: 'store', id, record: state.record });
}

/** Returns whether the current durable record has been completely written to disk. */
export function isRecordOnDisk(state: MembershipState): boolean {
  return state.durable !== null && state.storage.pending.length === 0 && state.storage.retryAt === FAR_FUTURE;
}

/**
 * Returns whether this coordinator may send although its newest proposal is not on its own disk yet. That is safe once
 * its term and vote are stored, because a proposal counts for a voter, including itself, only after that voter has
 * stored it (Ongaro 2014 section 10.2.1). A failing or hanging disk still silences the coordinator, so that another is
 * elected, unless rule D2 applies.
 */
export function mayActAsCoordinator({ env, state }: MembershipContextWithoutActions): boolean {
  const { durable, record, storage, election } = state;
  if (durable === null || durable.term !== record.term) return false;
  if (durable.votedFor?.name !== record.votedFor?.name || durable.votedFor?.storageId !== record.votedFor?.storageId) {
    return false;
  }
  if (election.role === 'coordinator' && election.outlastsDisk) return true;
  // After a failed write, stay silent until one succeeds, because each retry may hang as well.
  if (storage.hasLastWriteFailed) return false;
  const limitMs = Math.max(env.cluster.timing.nodeTimeoutMs, slowDiskAllowanceMs(env, state));
  return storage.pending.every(({ at }) => state.now - at < limitMs);
}

/** Rule D3: returns how long the next steps of an election may take if every disk is as slow as this node's. */
function slowDiskAllowanceMs({ cluster }: NodeEnvironment, { storage }: MembershipState): Ms {
  return 3 * Math.min(storage.writeTookMs, SLOW_WRITE_MAX_TIMEOUTS * cluster.timing.nodeTimeoutMs);
}

export function handleDurableWriteResult(
  context: MembershipContext,
  { id, failed }: Extract<Input, { kind: 'persisted' }>,
): void {
  const { env, state, now } = context;
  const write = state.storage.pending.findLast((pending) => pending.id <= id);
  if (write === undefined) return;
  if (failed === undefined) {
    writable(state).durable = write.record;
    writeSucceeded(state.storage, write, now);
    if (state.election.role === 'candidate') {
      postponeElectionUntil(state.campaign, now + slowDiskAllowanceMs(env, state));
    }
    // A vote has only now left this node, and the candidate needs a moment to count it.
    else {
      postponeElectionUntil(state.campaign, now + Math.min(state.storage.writeTookMs, minElectionTimeoutMs(env)));
    }
    clearAlarm(context, 'state-not-stored');
    return;
  }
  writeFailed(state.storage, write, now);
  raiseAlarm(context, 'state-not-stored', 'state-not-stored', { error: failed.text });
}

export function retryFailedDurableRecordWrite(context: MembershipContext): void {
  const { state, now } = context;
  if (now >= state.storage.retryAt) store(context);
}

/** Rule E1: adopts a higher term and forgets the vote. The caller makes this node a follower. */
export function adoptTerm(context: MembershipContext, term: number): void {
  updateDurableRecord(context, { term, votedFor: null });
}
