/**
 * Maintains the durable record (rules P1, P2). Each change writes the whole record to disk, and no message that depends
 * on it is sent before the write completes. A failed write is retried every second, and meanwhile this node sends
 * only what rules D1 and D2 allow.
 */
import { assert } from '../../base/assert.js';
import type { Input, Ms } from '../../input.js';
import type { NodeEnvironment } from '../../environment.js';
import {
  compareVersions,
  parseClusterState,
  parseStateVersion,
  parseVoter,
  type ClusterState,
} from './cluster-state.js';
import {
  generateStorageId,
  FAR_FUTURE,
  minElectionTimeoutMs,
  selfVoter,
  clusterStateVersionInRecord,
  type DurableRecord,
  type MembershipState,
  type MembershipContext,
  type MembershipContextWithoutActions,
} from '../state.js';
import { clearAlarm, raiseAlarm } from '../../reporting/journal.js';
import { postponeElectionUntil } from '../elections/election-timer.js';

const RETRY_MS = 1000;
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

/** Loads the durable record at daemon startup. Without a valid record, the node becomes a new voter (rule P2). */
export function restoreDurableRecord(context: MembershipContext, input: Extract<Input, { kind: 'started' }>): void {
  const { env, state, now, out } = context;
  const found = parseDurableRecord(input.durable);
  if (found !== null) {
    state.record = found;
    state.durable = found;
    return;
  }
  state.wasBlank = true;
  state.record = { storageId: generateStorageId(env), term: 0, votedFor: null, document: null };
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
  state.record = { ...state.record, ...part };
  store(context);
}

function store({ state, out }: MembershipContext): void {
  const id = ++state.storeId;
  state.storing.push({ id, at: state.now, record: state.record });
  state.retryAt = FAR_FUTURE;
  out.push({ kind: 'store', id, record: state.record });
}

/** Returns whether the current durable record has been completely written to disk. */
export function isRecordOnDisk(state: MembershipState): boolean {
  return state.durable !== null && state.storing.length === 0 && state.retryAt === FAR_FUTURE;
}

/**
 * Returns whether this coordinator may send although its newest proposal is not on its own disk yet. That is safe once
 * its term and vote are stored, because a proposal counts for a voter, including itself, only after that voter has
 * stored it (Ongaro 2014 section 10.2.1). A failing or hanging disk still silences the coordinator, so that another is
 * elected, unless rule D2 applies.
 */
export function mayActAsCoordinator({ env, state }: MembershipContextWithoutActions): boolean {
  const { durable, record, storing, election } = state;
  if (durable === null || durable.term !== record.term) return false;
  if (durable.votedFor?.name !== record.votedFor?.name || durable.votedFor?.storageId !== record.votedFor?.storageId)
    return false;
  if (election.role === 'coordinator' && election.outlastsDisk) return true;
  // After a failed write, stay silent until one succeeds, because each retry may hang as well.
  if (state.hasLastWriteFailed) return false;
  const limitMs = Math.max(env.cluster.timing.nodeTimeoutMs, slowDiskAllowanceMs(env, state));
  return storing.every(({ at }) => state.now - at < limitMs);
}

/** Rule D3: returns how long the next steps of an election may take if every disk is as slow as this node's. */
function slowDiskAllowanceMs({ cluster }: NodeEnvironment, { writeTookMs = 0 }: MembershipState): Ms {
  return 3 * Math.min(writeTookMs, SLOW_WRITE_MAX_TIMEOUTS * cluster.timing.nodeTimeoutMs);
}

export function handleDurableWriteResult(
  context: MembershipContext,
  { id, failed }: Extract<Input, { kind: 'persisted' }>,
): void {
  const { env, state, now } = context;
  const done = state.storing.filter((storing) => storing.id <= id);
  if (done.length === 0) return;
  state.storing = state.storing.filter((storing) => storing.id > id);
  state.hasLastWriteFailed = failed !== undefined;
  if (failed === undefined) {
    state.durable = done.at(-1)!.record;
    state.storedId = done.at(-1)!.id;
    state.writeTookMs = now - done.at(-1)!.at;
    if (state.election.role === 'candidate') postponeElectionUntil(state, now + slowDiskAllowanceMs(env, state));
    // A vote has only now left this node, and the candidate needs a moment to count it.
    else postponeElectionUntil(state, now + Math.min(state.writeTookMs, minElectionTimeoutMs(env)));
    clearAlarm(context, 'state-not-stored');
    return;
  }
  raiseAlarm(context, 'state-not-stored', 'state-not-stored', { error: failed.text });
  if (state.storing.length === 0) state.retryAt = now + RETRY_MS;
}

export function retryFailedDurableRecordWrite(context: MembershipContext): void {
  const { state, now } = context;
  if (now >= state.retryAt) store(context);
}

/**
 * Adopts a cluster state if it is newer than the stored one, and raises the term to at least that state's. A candidate
 * gives up, because it must not count its votes against a voter set that the coordinator of the same term has changed.
 */
export function adoptClusterState(context: MembershipContext, document: ClusterState): boolean {
  const { state } = context;
  if (compareVersions(document.version, clusterStateVersionInRecord(state.record)) <= 0) return false;
  if (state.election.role !== 'coordinator') state.election = { role: 'follower' };
  const { term } = document.version;
  updateDurableRecord(context, term > state.record.term ? { document, term, votedFor: null } : { document });
  return true;
}

/** Rule E1: adopts a higher term and forgets the vote. The caller makes this node a follower. */
export function adoptTerm(context: MembershipContext, term: number): void {
  updateDurableRecord(context, { term, votedFor: null });
}
