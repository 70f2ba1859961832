/**
 * Uses shared disks as the arbiter, as in Disk Paxos (Gafni and Lamport 2003; rule A7). Each node writes its own block
 * and reads all blocks. To get a vote or acknowledgment in term t, a node writes t to its block and then reads the
 * others.
 *
 *   alpha   write t ─────────── read ──▶ may or may not see beta's t
 *   beta         write t ── read ──────▶ both write before they read, so at least one sees the other
 *
 * Two disks form one view: a write is complete when it is on both, and the newer of a node's two blocks counts. A
 * delayed write is harmless. The node that abandoned it does not count it, and the others see a competitor that either
 * has an old term or lacks a majority.
 */

import { NEVER } from '../../../base/time.js';
import type { NodeEnvironment } from '../../environment.js';
import {
  compareVersions,
  parseClusterState,
  parseStateVersion,
  type ClusterState,
  type StateVersion,
} from '../replication/cluster-state.js';
import { isRecordOnDisk } from '../replication/durable.js';
import {
  selfVoter,
  clusterStateVersionInRecord,
  voterKey,
  type PendingArbiterRequest,
  type ArbiterState,
  type DiskArbiterLocalState,
  type MembershipContextWithoutActions,
} from '../state.js';
import { isVoter } from '../voters/quorum.js';
import type {
  ArbiterFailureReason,
  ArbiterDiskBlock,
  DiskRequest,
  ArbiterDiskReadResult,
  ArbiterRegisterResponse,
} from './arbiter-record.js';

type DiskWriteRequest = Extract<DiskRequest, { ask: 'put' }>;
type Blocks = ArbiterDiskReadResult['blocks'];

/** The maximum interval between writes of a node's block, in multiples of `nodeTimeout`. */
export const NODE_TIMEOUTS_PER_DISK_REWRITE = 10;

export function initialDiskArbiterState(): DiskArbiterLocalState {
  return {
    storageId: '',
    blocks: {},
    beat: 0,
    writes: 0,
    stoodIn: -1,
    wonIn: -1,
    wroteAt: NEVER,
  };
}

/**
 * Builds a request to write this node's block. Every write has unique counters, so that a later read shows whether it
 * arrived.
 */
export function buildDiskWrite(
  context: MembershipContextWithoutActions,
  disk: DiskArbiterLocalState,
  role: ArbiterDiskBlock['role'],
  clusterState: ClusterState,
  term = context.state.record.term,
): DiskWriteRequest {
  const { env, state } = context;
  disk.writes++;
  if (role === 'coordinator') disk.beat++;
  if (role === 'candidate') disk.stoodIn = term;
  const { beat, writes } = disk;
  const block: ArbiterDiskBlock = { term, role, beat, run: runOf(env), writes, version: clusterState.version };
  // A voter that has lost no state may repair its damaged block, because it stored the content locally before writing
  // it (rule P1).
  const mend = state.record.document !== null && isVoter(state.record.document.voters, selfVoter(context));
  return { ask: 'put', storageId: disk.storageId, block, document: clusterState, mend };
}

function runOf({ incarnation }: NodeEnvironment): string {
  return incarnation.padStart(16, '0').slice(0, 16);
}

function isSameWrite(a: ArbiterDiskBlock | null | undefined, b: ArbiterDiskBlock): boolean {
  return a?.writes === b.writes && a.run === b.run;
}

/**
 * Returns a write that brings this node's block up to date, or null. One is needed if the block is missing or damaged,
 * or still shows a failed candidacy. The block is also rewritten periodically, or nobody would notice that writes fail
 * until a vote needs one.
 */
export function writeToRefreshOwnDiskBlock(
  context: MembershipContextWithoutActions,
  arbiter: ArbiterState,
): DiskWriteRequest | null {
  const { env, state, now } = context;
  const { disk, lostWrites, triedAt } = arbiter;
  const own = disk?.blocks[env.self.name];
  const { election, record } = state;
  if (!disk || record.document === null || !isRecordOnDisk(state)) return null;
  // A node may always rewrite its own damaged block, whatever the other blocks show, because it knows what the block
  // held (rule P1).
  const newest = newestVersionInBlocks(disk.blocks);
  const mayWrite = newest !== null && compareVersions(clusterStateVersionInRecord(record), newest) >= 0;
  if (own !== null && !mayWrite) return null;
  const self = selfVoter(context);
  const { nodeTimeoutMs } = env.cluster.timing;
  const mayTry = now >= triedAt + nodeTimeoutMs;
  if (!own) {
    if (!mayTry || !isVoter(record.document.voters, self)) return null;
    const hasCampaigned = record.votedFor !== null && voterKey(record.votedFor) === voterKey(self);
    const role = election.role === 'coordinator' ? election.role : hasCampaigned ? 'candidate' : 'none';
    return buildDiskWrite(context, disk, role, record.document);
  }
  const isDue = lostWrites > 0 || now >= disk.wroteAt + NODE_TIMEOUTS_PER_DISK_REWRITE * nodeTimeoutMs;
  if (mayTry && isDue && own.term <= record.term) {
    const again = buildDiskWrite(context, disk, 'none', record.document, own.term);
    return { ...again, block: { ...again.block, role: own.role } };
  }
  // Withdraw a candidacy from this node's block only if this run of the daemon started it and never won. A candidacy
  // from before a restart may have succeeded.
  const failed = own.role === 'candidate' && own.term === disk.stoodIn && own.term !== disk.wonIn;
  const isInOffice = election.role === 'candidate' || election.role === 'coordinator';
  if (!failed || own.term > record.term || (isInOffice && own.term === record.term)) return null;
  return buildDiskWrite(context, disk, 'none', record.document, own.term);
}

/**
 * Judges this node's write to the arbiter disk by the blocks that were read after it. `won` means that no other node
 * has a higher term, an election role in the same term, or a newer cluster state. `unclear` means that other nodes may
 * count the write, but this node must not rely on it.
 */
export function checkDiskWriteForConflicts(
  self: string,
  { block, document: clusterState }: Pick<DiskWriteRequest, 'block' | 'document'>,
  blocks: Blocks,
): DiskWriteResult {
  const own = blocks[self];
  if (own === null) return unclear('damaged', `the slot of node ${self} on the arbiter disk is damaged`);
  if (!isSameWrite(own, block) || own?.term !== block.term || own.role !== block.role) {
    return unclear('stale', 'the arbiter disk did not return the data that was just written to it');
  }
  for (const [node, other] of Object.entries(blocks)) {
    if (node === self) continue;
    if (other === null) return unclear('damaged', `the slot of node ${node} on the arbiter disk is damaged`);
    // A coordinator's term is decided, and the other block may be that of the node from which it took the role (rule H3).
    const isRival = other.term === block.term && other.role !== 'none' && block.role !== 'coordinator';
    if (other.term > block.term || isRival) return LOST;
    if (compareVersions(other.version, clusterState.version) > 0) return LOST;
  }
  return WON;
}

export type DiskWriteResult =
  | { is: 'won' }
  | { is: 'lost' }
  | { is: 'unclear'; why: ArbiterFailureReason; text: string };

const WON: DiskWriteResult = { is: 'won' };
const LOST: DiskWriteResult = { is: 'lost' };

function unclear(why: ArbiterFailureReason, text: string): DiskWriteResult & { is: 'unclear' } {
  return { is: 'unclear', why, text };
}

/**
 * Translates the blocks read from an arbiter disk into the form of an etcd arbiter's answer. The answer's version stamp
 * stays the same as long as no other node has written to the disk as coordinator (rule A4).
 */
export function diskReadToArbiterResponse(
  { env, now }: MembershipContextWithoutActions,
  arbiter: ArbiterState,
  { request }: PendingArbiterRequest,
  given: ArbiterDiskReadResult,
): ArbiterRegisterResponse {
  const self = env.self.name;
  const view = parseView(given);
  const disk = (arbiter.disk ??= initialDiskArbiterState());
  if (view === null) return { outcome: 'unknown', text: 'the data on the arbiter disk is invalid', why: 'damaged' };
  if (view.storageId !== disk.storageId) {
    Object.assign(disk, initialDiskArbiterState(), { storageId: view.storageId });
    arbiter.lostWrites = 0;
  }
  const own = view.blocks[self];
  const problem = findBlockProblem(self, disk, view.blocks);
  if (problem !== null) {
    // Although this read of the disk is rejected, remember whether this node's own block is damaged. If two blocks are
    // damaged, each node must repair its own, or both would wait forever.
    if (own !== undefined && (own === null || disk.blocks[self] === null)) {
      disk.blocks = { ...disk.blocks, [self]: own };
    }
    return { outcome: 'unknown', text: problem.text, why: problem.why };
  }
  disk.blocks = view.blocks;
  disk.beat = Math.max(disk.beat, own?.beat ?? 0);
  disk.writes = Math.max(disk.writes, own?.writes ?? 0);
  const { storageId, document: clusterState, blocks } = view;
  if (clusterState === null) return { outcome: 'missing' };
  const known = Object.entries(blocks).flatMap(([node, block]) => (block === null ? [] : [{ node, ...block }]));
  const term = Math.max(...known.map((block) => block.term));
  const record = {
    storageId,
    term,
    votedFor: null,
    document: clusterState,
    beat: Math.max(...known.map(({ beat }) => beat)),
  };
  const otherBlocks = known.filter(({ node }) => node !== self).map(({ node, run, beat }) => [node, run, beat]);
  const stamp = { created: storageId, modified: JSON.stringify(otherBlocks) };
  if (request.ask !== 'put') return { outcome: 'done', stamp, record };
  if (request.storageId !== storageId) return { outcome: 'refused', stamp, record };
  const result = checkDiskWriteForConflicts(self, request, blocks);
  if (isSameWrite(own, request.block)) {
    disk.wroteAt = now;
    arbiter.lostWrites = 0;
  }
  if (result.is === 'unclear') return { outcome: 'unknown', text: result.text, why: result.why };
  return { outcome: result.is === 'won' ? 'done' : 'refused', stamp, record };
}

/**
 * Returns a problem if another node's block is unreadable or a block has gone back to an older version. The whole view
 * is then ignored.
 */
function findBlockProblem(
  self: string,
  { blocks: before }: DiskArbiterLocalState,
  blocks: Blocks,
): (DiskWriteResult & { is: 'unclear' }) | null {
  for (const [node, block] of Object.entries(blocks)) {
    if (block === null && node !== self) {
      return unclear('damaged', `the slot of node ${node} on the arbiter disk is damaged`);
    }
  }
  for (const [node, known] of Object.entries(before)) {
    const block = blocks[node];
    if (!known || block === null || (block !== undefined && block.run !== known.run)) continue;
    if ((block?.writes ?? 0) < known.writes) {
      return unclear('stale', `the slot of node ${node} on the arbiter disk went back to an older version`);
    }
  }
  return null;
}

/** Validates a disk view from a driver or a recording. Returns null if it is invalid. */
function parseView({ storageId, blocks, document: clusterState }: ArbiterDiskReadResult): ArbiterDiskReadResult | null {
  const read = clusterState === null ? null : parseClusterState(clusterState);
  if (typeof storageId !== 'string' || !/^[0-9a-f]{32}$/.test(storageId)) return null;
  if (clusterState !== null && read === null) return null;
  if (typeof blocks !== 'object' || blocks === null) return null;
  const known: Blocks = {};
  for (const [node, value] of Object.entries(blocks)) {
    const block = value === null ? null : parseDiskBlock(value);
    if (value !== null && block === null) return null;
    known[node] = block;
  }
  const newest = newestVersionInBlocks(known);
  if ((newest === null) !== (read === null)) return null;
  if (newest !== null && compareVersions(newest, read!.version) !== 0) return null;
  return { outcome: 'blocks', storageId, blocks: known, document: read };
}

/** Returns the newest cluster state version in the blocks, or null if there is none. */
export function newestVersionInBlocks(blocks: Blocks): StateVersion | null {
  const versions = Object.values(blocks).flatMap((block) => (block === null ? [] : [block.version]));
  return versions.reduce<StateVersion | null>((a, b) => (a !== null && compareVersions(a, b) >= 0 ? a : b), null);
}

const ROLES: readonly unknown[] = ['none', 'candidate', 'coordinator'];

/** Validates a value as an arbiter disk block. Returns null if it is invalid. */
export function parseDiskBlock(value: unknown): ArbiterDiskBlock | null {
  if (typeof value !== 'object' || value === null) return null;
  const { term, role, beat, run, writes, version } = value as Record<string, unknown>;
  const counted = parseStateVersion({ term, revision: beat });
  const stored = parseStateVersion(version);
  if (counted === null || counted.term < 0 || stored === null || stored.term < 0 || !ROLES.includes(role)) return null;
  if (parseStateVersion({ term: 0, revision: writes }) === null) return null;
  if (typeof run !== 'string' || !/^[0-9a-f]{16}$/.test(run)) return null;
  const block = { term: counted.term, role, beat: counted.revision, run, writes, version: stored };
  return block as ArbiterDiskBlock;
}
