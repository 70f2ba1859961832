/**
 * Owns a coordinator's rounds, commits and lease bounds. These values prevent split brain, so the rest of the stage can
 * only read them. They are fields of `CoordinatorState`, beside those that other mechanisms keep for the time in office.
 */

import { FAR_FUTURE, NEVER, type Ms } from '../../../base/time.js';
import type { Cause } from '../../reporting/cause.js';
import type { AnsweredMessageId } from '../../wire/membership-message.js';
import { BLANK_VERSION, newerVersion, type ClusterState, type StateVersion } from './cluster-state.js';

/** The coordinator's record of a voter's acknowledgments. */
interface VoterAck {
  /** The send time of the newest append (the coordinator's periodic message) of this term that the voter has answered. */
  sentAt: Ms;
  /** The newest cluster state version that the voter has confirmed storing. */
  version: StateVersion;
}

/** The latest reply that the coordinator has received from a node. */
export interface LatestAppendReply extends AnsweredMessageId {
  at: Ms;
  /** The sequence number of the append that the reply answers. */
  round: number;
  storageId: string;
  version: StateVersion;
  held: string[];
}

interface ChunkedState {
  version: StateVersion;
  at: Ms;
}

interface Progress {
  since: Ms;
  /** The time by which every lease granted by an earlier coordinator has certainly expired (rule E8). */
  oldLeasesEnd: Ms;
  committed: StateVersion;
  /** The acknowledgments of each voter, by its `VoterKey`. */
  acked: Record<string, VoterAck>;
  /**
   * For each node, the time by which every lease granted to it has certainly expired (rule C5). It defaults to
   * `oldLeasesEnd`.
   */
  leaseBounds: Record<string, Ms>;
  answered: Record<string, LatestAppendReply>;
  roundAt: Ms;
  /** The sequence number of the appends in the latest round. */
  round: number;
  /** The time at which the append is retransmitted to the nodes that have not replied. */
  repeatAt: Ms;
  /** Whether a new round must be sent immediately. */
  roundWanted: boolean;
  /** The cause of the current proposal. */
  cause: Cause;
  /** The cluster state before the current proposal. */
  before: ClusterState | null;
  /** For each node, the last cluster state version that was sent to it in chunks, and when. */
  chunksSent: Record<string, ChunkedState>;
  /** The time of the newest proposal. */
  proposedAt?: Ms;
  /** The end of the lease that this node had when it took the role over (rule H3). It is absent after an election. */
  inheritedLeaseEnd?: Ms;
}

type ReadonlyTable<Entry> = Readonly<Record<string, Readonly<Entry>>>;

/** The view that all other files have. */
export interface CoordinatorProgress extends Readonly<Progress> {
  readonly acked: ReadonlyTable<VoterAck>;
  readonly leaseBounds: ReadonlyTable<Ms>;
  readonly answered: ReadonlyTable<LatestAppendReply>;
  readonly chunksSent: ReadonlyTable<ChunkedState>;
}

export function initialProgress(now: Ms, oldLeasesEnd: Ms): CoordinatorProgress {
  return {
    since: now,
    oldLeasesEnd,
    committed: BLANK_VERSION,
    acked: {},
    leaseBounds: {},
    answered: {},
    roundAt: NEVER,
    round: 0,
    repeatAt: FAR_FUTURE,
    roundWanted: true,
    cause: 'elected',
    before: null,
    chunksSent: {},
  };
}

/** Rule H3: the former coordinator has committed `version`, and this node keeps the lease that it had from it. */
export function roleInherited(progress: Progress, version: StateVersion, leaseEnd: Ms): void {
  progress.committed = version;
  progress.inheritedLeaseEnd = leaseEnd;
}

/** The time for the first round (rule Q3) begins only when that round can be sent. */
export function firstRoundDelayed(progress: Progress, now: Ms): void {
  progress.since = now;
}

/** Something has happened of which the nodes must learn at once. */
export function roundBecameDue(progress: Progress): void {
  progress.roundWanted = true;
}

/** A partial round must not postpone the retransmission, or many moves in a row would keep the other nodes waiting. */
export function roundStarted(
  progress: Progress,
  now: Ms,
  { sequence, repeatAt, isPartial }: { sequence: number; repeatAt: Ms; isPartial: boolean },
): void {
  progress.roundAt = now;
  progress.roundWanted = false;
  progress.round = sequence;
  progress.repeatAt = isPartial ? Math.min(progress.repeatAt, repeatAt) : repeatAt;
}

export function roundRepeated(progress: Progress, nextRepeatAt: Ms): void {
  progress.repeatAt = nextRepeatAt;
}

export function ackReceived(progress: Progress, voter: string, sentAt: Ms, version: StateVersion): void {
  const known = progress.acked[voter];
  if (known === undefined) {
    progress.acked[voter] = { sentAt, version: newerVersion(BLANK_VERSION, version) };
    return;
  }
  known.sentAt = Math.max(known.sentAt, sentAt);
  known.version = newerVersion(known.version, version);
}

/**
 * Keeps only the node's newest reply. A reply from a different daemon run (`incarnation`) must be newer, because the
 * session layer rejects messages from replaced runs.
 */
export function replyReceived(progress: Progress, node: string, reply: LatestAppendReply): void {
  const known = progress.answered[node];
  if (known === undefined || known.incarnation !== reply.incarnation || known.sequence < reply.sequence) {
    progress.answered[node] = reply;
  }
}

/** The silence of a node during this daemon's own stall does not count against it. */
export function daemonStalled(progress: Progress, now: Ms, forMs: Ms): void {
  for (const reply of Object.values(progress.answered)) reply.at = Math.min(now, reply.at + forMs);
}

export function latestPossibleLeaseExpiry({ leaseBounds, oldLeasesEnd }: CoordinatorProgress, node: string): Ms {
  return leaseBounds[node] ?? oldLeasesEnd;
}

/** Rule C5: the node is about to get a lease that has certainly expired at `expiredAt`. The bound never decreases. */
export function leaseGranted(progress: Progress, node: string, expiredAt: Ms): void {
  progress.leaseBounds[node] = Math.max(latestPossibleLeaseExpiry(progress, node), expiredAt);
}

export function versionProposed(progress: Progress, now: Ms, cause: Cause, before: ClusterState | null): void {
  progress.cause = cause;
  progress.proposedAt = now;
  progress.before = before;
  progress.roundWanted = true;
}

export function versionCommitted(progress: Progress, version: StateVersion): void {
  progress.committed = version;
}

export function stateSentInChunks(progress: Progress, node: string, version: StateVersion, now: Ms): void {
  progress.chunksSent[node] = { version, at: now };
}

/** The node has dropped the earlier messages, so the next round sends it the cluster state again. */
export function nodeMissedState(progress: Progress, node: string): void {
  delete progress.chunksSent[node];
  progress.roundWanted = true;
}
