/**
 * Defines the state of the membership stage, as plain data. Durable records and cluster states are replaced, never
 * mutated.
 */
import type { Cause, MembershipInputDropReason } from '../reporting/cause.js';
import type { Action } from '../action.js';
import type { NodeCapabilities } from '../wire/capabilities.js';
import type { MissingRoute, NodeHealthFlags, ReadinessTest, ReportedRefusal } from '../wire/health-flags.js';
import type { AnsweredMessageId, MembershipMessage, RoleTransferMessage } from '../wire/membership-message.js';
import type { HeartbeatHeader } from '../wire/heartbeat-header.js';
import type { Cluster, ClusterNode } from '../../config/cluster.js';
import type { DecisionInputs } from '../base/equality.js';
import type { ClientReachability } from '../health/targets/reach.js';
import { memoizeByObject } from '../base/computed-once.js';
import type { Ms } from '../input.js';
import type { Revision } from '../configured/revision.js';
import type { Alarm, DecisionExplanation, PeerHealth } from '../status.js';
import type { NodeEnvironment } from '../environment.js';
import type { LastSeenArbiterState } from './arbiter/arbiter-memory.js';
import type {
  ArbiterRecord,
  ArbiterRequest,
  ArbiterCompareAndSwapToken,
  ArbiterFailureReason,
  ArbiterDiskBlock,
} from './arbiter/arbiter-record.js';
import type { FencingState } from './fencing/fence-state.js';
import { BLANK_VERSION, type ClusterState, type StateVersion, type Voter } from './replication/cluster-state.js';
import type { FailedRelayPaths } from './moves/relay-paths.js';

/** A time far in the past, for events that never happened. The state must survive JSON, which has no -Infinity. */
export const NEVER: Ms = -1e15;
/** A time far in the future, for deadlines that are never reached. */
export const FAR_FUTURE: Ms = 1e15;

/** The persistent state of a voter, which is always written as one whole file. */
export interface DurableRecord {
  storageId: string;
  /** The highest term that this voter has seen. */
  term: number;
  /** The candidate that this voter voted for in that term, if any. */
  votedFor: Voter | null;
  /** The newest stored cluster state, whether or not it is committed. It is null on a node without state. */
  document: ClusterState | null;
}

/** A durable record that is being written to disk. */
export interface PendingDurableRecordWrite {
  id: number;
  /** The time at which the write was requested. */
  at: Ms;
  record: DurableRecord;
}

/** Identifies a voter as `name/storageId`. */
export type VoterKey = string;

/** The coordinator's record of a voter's acknowledgments. */
export interface VoterAck {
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

export interface CoordinatorState {
  role: 'coordinator';
  since: Ms;
  /** The time by which every lease granted by an earlier coordinator has certainly expired (rule E8). */
  oldLeasesEnd: Ms;
  committed: StateVersion;
  acked: Record<VoterKey, VoterAck>;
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
  /** The desired set of voters (rule V1), and the time since which it has been unchanged. */
  wanted: string;
  wantedSince: Ms;
  /** The reason why each voter was added or removed in the last change, by name. */
  why: Record<string, string>;
  /**
   * The progress of the moves in which the source serves until the destination is ready (rule C7). A move is in
   * `prepared` once the destination has stored it, and the source is then told to release the package. It is in
   * `released` once the source has done so, and the destination is then told to start the package.
   */
  prepared: string[];
  released: string[];
  /**
   * The package moves that were abandoned before the destination node was told to start. Each is kept until that node
   * has stored the cluster state version `until`, so that it never acts on the abandoned move.
   */
  withheld: { node: string; epoch: StateVersion; until: StateVersion }[];
  /** For each node, the last cluster state version that was sent to it in chunks, and when. */
  pieced: Record<string, { version: StateVersion; at: Ms }>;
  /** The time of the newest proposal. */
  proposedAt?: Ms;
  /** The end of the lease that this node had when it took the role over (rule H3). It is absent after an election. */
  inheritedLeaseEnd?: Ms;
  /** With `quorum: none`, set if a package was already on this node when it took office (rule O9). */
  wasServingBefore?: true;
  /** While a write is pending, whether this coordinator stays in office however long it takes (rule D2). */
  outlastsDisk?: boolean;
  /** Whether voters that are about to stop are still needed for the majority (rule V5). */
  needsDepartingVotes?: boolean;
}

/**
 * For each voter, `votes` holds the time at which that voter last answered a coordinator, computed from the vote's
 * arrival time and the age reported in it (rule E8).
 */
export interface CandidateState {
  role: 'candidate';
  since: Ms;
  votes: Record<VoterKey, Ms>;
  askedArbiter: boolean;
}

/**
 * The work of the later stages that only a coordinator knows of. `pending` work needs a change of the cluster state.
 * `recent` work has left results that a new coordinator would lack.
 */
export type CoordinatorWork = 'none' | 'recent' | 'pending';

export type ElectionRole =
  | { role: 'follower' }
  /** `candidacy` is the undecided election of the current term, which a late vote can still win (rule D3). */
  | { role: 'pre-candidate'; round: number; since: Ms; yes: Record<VoterKey, true>; candidacy?: CandidateState }
  | CandidateState
  | CoordinatorState;

export interface Lease {
  end: Ms;
  /** The term of the coordinator that granted the lease. */
  term: number;
  /** The committed cluster state version that the coordinator reported with the grant. */
  committed: StateVersion;
}

/** A lease grant that waits until the cluster state version `need` is on disk (rule N2). */
export interface LeaseGrantAwaitingDiskWrite extends Lease {
  need: StateVersion;
}

/** An append from the coordinator that still needs a reply, or whose reply may be repeated. */
export interface ReceivedAppend extends AnsweredMessageId {
  node: string;
  term: number;
}

export interface MembershipPeer {
  health: PeerHealth | 'unheard';
  /** The peer's latest heartbeat header. It is null if none has arrived since this daemon or the peer's daemon started. */
  header: HeartbeatHeader | null;
  /** The health flags and capabilities that the peer sent with its heartbeat header. */
  healthFlags: NodeHealthFlags;
  abilities: NodeCapabilities;
  incarnation: string;
  /** The time of the peer's last heartbeat, or `NEVER` before the first. */
  heardAt: Ms;
  /**
   * The time of the peer's last heartbeat with a different configuration. Such a peer is running, but is otherwise
   * ignored.
   */
  otherFileAt: Ms;
  /** The time at which the peer last came back online or started a new daemon. */
  aliveAt: Ms;
  /** The sequence number of the heartbeat that carried `header`. */
  headerSequence?: number;
  /** The time since which the peer's heartbeats have arrived without a gap of half of `nodeTimeout`. */
  steadyAt: Ms;
}

/** The chunks of one cluster state that have been received from one node. */
export interface StateChunkBuffer {
  founds: boolean;
  term: number;
  version: StateVersion;
  count: number;
  texts: Record<string, string>;
}

export interface PendingArbiterRequest {
  id: number;
  at: Ms;
  request: ArbiterRequest;
  /** The purpose that the request serves if it succeeds. */
  purpose:
    | { for: 'look' }
    | { for: 'formation' }
    /** `retryAt` is the time of the next election attempt, which waits for the answer. */
    | { for: 'vote'; term: number; seenAt: Ms; retryAt?: Ms }
    | { for: 'ack' };
}

/** This node's knowledge of the shared disks that serve as the arbiter (rule A7). */
export interface DiskArbiterLocalState {
  /** The storage ID of the disk that `blocks` and the counters refer to. */
  storageId: string;
  /** The blocks as they appeared in the latest read. */
  blocks: Record<string, ArbiterDiskBlock | null>;
  /** The highest counter values that this node has written, or tried to write, to its own block. */
  beat: number;
  writes: number;
  /**
   * The latest term in which this run of the daemon requested the disk's vote, and the latest in which it won that
   * vote.
   */
  stoodIn: number;
  wonIn: number;
  /** The last time at which a write was confirmed by reading it back. */
  wroteAt: Ms;
}

export interface ArbiterState {
  /** The state of a disk arbiter. It is null for an etcd arbiter. */
  disk: DiskArbiterLocalState | null;
  /** The error of the latest failed request. */
  trouble: { why: ArbiterFailureReason | null; text: string } | null;
  question: PendingArbiterRequest | null;
  askedAt: Ms;
  answeredAt: Ms;
  /**
   * The time since which the arbiter's storage ID has differed from the one in the cluster state. While they match, it
   * is the time of the last step.
   */
  lostSince: Ms;
  /** The number of consecutive requests that got no valid answer. */
  missed: number;
  /** The time at which a write was last requested. */
  triedAt: Ms;
  /** The number of consecutive failed writes, and the error message of the latest. */
  lostWrites: number;
  /** While `lostWrites` is above zero, the time of the first of those writes. */
  unwritableSince?: Ms;
  failure: string;
  /** The time before which no further request is sent, except for a vote. */
  pauseUntil: Ms;
  /**
   * The arbiter's content in the latest answer. It is null before the first answer, and whenever the content is no
   * longer known.
   */
  seen: {
    stamp: ArbiterCompareAndSwapToken;
    record: ArbiterRecord;
    /** The time at which this node first saw the arbiter's current content, from which it measures how long the arbiter has been idle (rule A4). */ since: Ms;
  } | null;
  /** Whether the latest answer reported that the arbiter's key does not exist. */
  missing: boolean;
  /** The storage ID in the latest record that was read. It is null before the first. */
  storageId: string | null;
  /** The newest state that the etcd arbiter has ever shown. It is null before the first answer. */
  memory: LastSeenArbiterState | null;
  /**
   * How well this node or its followers reach clients, as of this step. A node that reaches none lets another node win
   * the arbiter's vote (rule A8).
   */
  reach: ClientReachability;
  /** The latest change of the coordinator or the cluster state, after which the coordinator writes to the arbiter. */
  lastChange?: { at: Ms; coordinator: string | null; version: StateVersion };
  /** The time that the latest valid answer took. It is absent before the first. */
  tookMs?: Ms;
  /** The send time of a vote that also counts as an acknowledgment (rule A10), until the votes have been counted. */
  ackedWithVoteAt?: Ms;
  /** This node's state as coordinator when its majority lease expired, and what must not change until it resumes (rule A11). */
  suspended?: { election: CoordinatorState; term: number; version: StateVersion; heardAt: Ms; digest: string };
  sequence: number;
}

/** The evidence that exclusive packages may have run twice (rule X9). */
export interface DoubleRunState {
  /** For each exclusive package, the node on which this daemon last saw it run, and the cluster state at that time. */
  lastRuns: Record<string, { node: string; version: StateVersion }>;
  /** The double runs that the cluster state does not record yet. `resets` is the package's count when it was found. */
  unrecorded: Record<string, { nodes: string[]; resets: number }>;
  /** For each package, the epoch of the latest `ranBeside` that has been handled. */
  noted: Record<string, StateVersion>;
}

export interface DiskTestState {
  isWriting: boolean;
  /** The time of the next test write, or the end of the wait for the current one. */
  dueAt: Ms;
  /** Set from a test that fails or hangs until a write succeeds. */
  hasFailed?: true;
}

export interface OutboxEntry {
  /** The ID of the disk write that must complete before the message is sent. */
  after: number;
  to: string;
  message: MembershipMessage;
  /** Whether the message is a retransmission. */
  again: boolean;
}

/** The complete state of the membership stage, as plain data. */
export interface MembershipState extends FailedRelayPaths {
  /** The mode of operation. It is `off` if no packages are configured, and `solo` under the rules of `quorum: none`. */
  kind: 'off' | 'voting' | 'solo';
  started: boolean;
  startedAt: Ms;
  dropped: Record<string, number>;
  alarms: Record<string, Alarm>;
  decisions: DecisionExplanation[];
  record: DurableRecord;
  /** The newest record that is certainly on disk. It is null until there is one. */
  durable: DurableRecord | null;
  storing: PendingDurableRecordWrite[];
  storeId: number;
  /** The ID of the latest successful disk write. */
  storedId: number;
  /** Whether the latest write of the record that has ended was a failure. Test writes do not count. */
  hasLastWriteFailed: boolean;
  /** It is absent in old recordings. */
  diskTest?: DiskTestState;
  /** This node's failing readiness tests. Absent if there are none. */
  failedTests?: ReadinessTest[];
  /** See `NodeHealthFlags.cannotNotify`. */
  cannotNotify?: boolean;
  /** The time that the latest successful disk write took. */
  writeTookMs?: Ms;
  /** See `NodeHealthFlags.strandedNets`. The takeover stage sets it. */
  strandedNets?: number[];
  missingRoutes?: MissingRoute[];
  /** The virtual IPs that this node's kernel refuses. It is absent if there are none. */
  refusals?: ReportedRefusal[];
  /** The time at which a failed disk write is retried. */
  retryAt: Ms;
  /** Whether the disk had no valid record when the daemon started. */
  wasBlank: boolean;
  election: ElectionRole;
  /** The time of the last message from a coordinator. Initially it is the daemon's start time. */
  heardAt: Ms;
  /**
   * The last time at which this voter replied to a coordinator, including itself. Initially it is the daemon's start
   * time.
   */
  answeredAt: Ms;
  /** When this node next campaigns. Only `elections/election-timer.ts` changes it. */
  electAt: Ms;
  /** When a voter that refused a pre-vote last answered a coordinator that this node no longer hears. */
  peerAnsweredCoordinatorAt?: Ms;
  /** The time at which this node met another coordinator. Only `elections/rival.ts` changes it. */
  rivalSince?: Ms;
  /** Set once this daemon has won an election. */
  wasElected?: true;
  /** The number of election attempts since the last message from a coordinator. */
  tries: number;
  /** The time at which the first cluster state is next sent to voters without state. */
  spreadAt: Ms;
  /** Rule E10: until this time, the node does not campaign if it would need the arbiter's vote. */
  patientUntil: Ms;
  /** Set from a boot of the host until this node has a lease, or an operator forces it (rule E11). */
  hasBooted?: true;
  /** Set together with `hasBooted` if the machine was rolled back, and may have forgotten its votes (rule P4). */
  wasRolledBack?: true;
  /**
   * With `quorum: none`, set from a boot until this node has met its peer (rule O9). It gives the start of the first
   * daemon, by this daemon's clock and as the host's uptime.
   */
  newcomer?: { since: Ms; sinceUptimeMs: Ms };
  /** It is absent until the cluster has an exclusive package. */
  doubleRuns?: DoubleRunState;
  /** The last sequence number used for appends, replies and voting rounds. */
  sequence: number;
  /** The send times of recent appends and replies, newest last. Entries older than one lease duration are discarded. */
  sent: { sequence: number; at: Ms }[];
  lease: Lease;
  grants: LeaseGrantAwaitingDiskWrite[];
  /**
   * The time from this node's latest reply to the coordinator until the resulting lease grant arrived. It is null
   * before the first grant.
   */
  grantTookMs: Ms | null;
  /** The times at which the lease recently expired, newest last. */
  lapses: Ms[];
  /** The end of the last long stall of this daemon, and the longest duration in that series of stalls. */
  stall?: { at: Ms; forMs: Ms };
  /** The coordinator that this node follows, which may be this node itself. */
  coordinator: string | null;
  coordinatorHeardAt: Ms;
  /** The newest append from the current coordinator. */
  append: ReceivedAppend | null;
  answerOwed: boolean;
  /** The send time of the reply that is still waiting for a grant. It is null if no grant is outstanding. */
  ungrantedSince: Ms | null;
  /**
   * With `quorum: none`, whether this node has stepped down as coordinator, after meeting another coordinator or losing
   * its ping targets, and has not yet released everything.
   */
  yields: boolean;
  /** With `quorum: none`, set while this node knows that its peer is gone and that it is not cut off (rule O1). */
  isLastNode?: true;
  /** The time since which this node has received poll frames, but no heartbeats, from a peer that returns (rules O1, O9). */
  peerReturningSince?: Ms;
  /** Present while `onTargetLoss: keep` is in effect (rules O11 and O12). */
  isolation?: {
    /** A value of `ISOLATION`. */
    degree: number;
    /** The time since which a ping target has answered without a break, or null if none answers. */
    targetSince: Ms | null;
    hasReachedTargetAlone: boolean;
    /** The last time at which the absent peer may have attracted this node's clients. */
    contestedAt?: Ms;
    /** The last time at which the peer's reports showed that it alone is cut off from the clients. */
    peerCutOffAt?: Ms;
  };
  /**
   * It is `on` while this node, as the sole voter, keeps its gate open without a lease (rule O2), and `ending` until the
   * kernel has confirmed an ordinary lease again (rule O4).
   */
  unleased?: 'on' | 'ending';
  /** The packages that the last reply reported as held. */
  saidHeld: string[];
  /** The packages that this node held in the last step. */
  held: string[];
  outbox: OutboxEntry[];
  pieces: Record<string, StateChunkBuffer>;
  peers: Record<string, MembershipPeer>;
  arbiter: ArbiterState | null;
  fencing: FencingState;
  leaving: boolean;
  /** The last sequence number before this node began to stop, until a grant shows that the coordinator knows (rule V5). */
  departureUnseenSince?: number;
  /** Whether this node asks for the coordinator's role (rule H1). */
  seeksRole?: boolean;
  /** The transfer of the role that this node has sent, until its successor sends an append (rule H2). */
  roleOffer?: { to: string; message: RoleTransferMessage; sentAt: Ms };
  /**
   * The last sequence number before this node last took the role over (rule H3), and the time before which it does not
   * ask again.
   */
  roleTaken?: { sequence: number; retryAt: Ms };
  /** The kernel's reason for refusing the rules of a relayed move. It is absent if the kernel accepts them. */
  relayError?: string;
  /**
   * Set when this daemon is about to restart. `until` is the time until which its virtual IPs may keep answering (rule
   * U1), or null while that grace period has not been granted yet.
   */
  restart?: { until: Ms | null };
  /** A committed configuration revision that this node has been unable to fetch. */
  forgone?: Revision;
  /** The values from which the current heartbeat header was built, kept to detect changes. */
  words: DecisionInputs;
  /** The role, coordinator, lease state and voters that were last written to the event log. */
  told: { role: string; coordinator: string | null; lease: boolean; voters: ClusterState['voters'] | null };
  /** The time since which there has been no quorum. While there is one, it is the time of the last step. */
  quorumMissedAt: Ms;
  /** The time of the last step. */
  now: Ms;
  dueAt: Ms;
}

/** The membership stage's context at one moment, for functions that emit no actions. */
export interface MembershipContextWithoutActions {
  readonly env: NodeEnvironment;
  readonly state: MembershipState;
  readonly now: Ms;
}

/** The context for one step of the membership stage. Requested actions are appended to `out`. */
export interface MembershipContext extends MembershipContextWithoutActions {
  readonly out: Action[];
}

export function countDroppedInput(state: MembershipState, reason: MembershipInputDropReason): void {
  state.dropped[reason] = (state.dropped[reason] ?? 0) + 1;
}

export function voterKey({ name, storageId }: Voter): VoterKey {
  return `${name}/${storageId}`;
}

export function selfVoter({ env, state }: MembershipContextWithoutActions): Voter {
  return { name: env.self.name, storageId: state.record.storageId };
}

const selfKeyOf = memoizeByObject(({ storageId }: DurableRecord, name: string) => voterKey({ name, storageId }));

export function selfVoterKey({ env, state }: MembershipContextWithoutActions): VoterKey {
  return selfKeyOf(state.record, env.self.name);
}

/** Returns the earliest of the times that is later than `now`, or `FAR_FUTURE` if there is none. */
export function earliestFutureTime(now: Ms, times: readonly Ms[]): Ms {
  let at = FAR_FUTURE;
  for (const time of times) if (time > now && time < at) at = time;
  return at;
}

export function clusterStateVersionInRecord(record: DurableRecord | null): StateVersion {
  return record?.document?.version ?? BLANK_VERSION;
}

const packageNamesOf = memoizeByObject((cluster: Cluster): readonly string[] =>
  cluster.packages.map(({ name }) => name),
);

export function packageNames({ cluster }: NodeEnvironment): readonly string[] {
  return packageNamesOf(cluster);
}

const othersOf = memoizeByObject((self: ClusterNode, { nodes }: Cluster): readonly string[] =>
  nodes.map(({ name }) => name).filter((name) => name !== self.name),
);

/** Returns the names of all configured nodes except this one. */
export function otherNodeNames({ cluster, self }: NodeEnvironment): readonly string[] {
  return othersOf(self, cluster);
}

/** Returns the minimum time for which a follower waits for its coordinator before it campaigns (rule E3). */
export function minElectionTimeoutMs(env: NodeEnvironment): Ms {
  return 2 * env.cluster.timing.heartbeatMs;
}

/** Returns the time after which a node that has not replied may be gone. */
export function replyTimeoutMs(env: NodeEnvironment): Ms {
  return 1.5 * env.cluster.timing.heartbeatMs;
}

export function randomBetween(env: NodeEnvironment, low: number, high: number): number {
  return low + (high - low) * env.random();
}

/** Returns `count` random groups of 8 hex digits. */
export function randomHexWords(env: NodeEnvironment, count: number): string {
  const word = (): string =>
    Math.floor(env.random() * 2 ** 32)
      .toString(16)
      .padStart(8, '0');
  return Array.from({ length: count }, word).join('');
}

/**
 * Generates a storage ID of 32 hex digits. It contains the daemon's incarnation, so two daemons never generate the same
 * one.
 */
export function generateStorageId(env: NodeEnvironment): string {
  return env.incarnation.padStart(16, '0').slice(0, 16) + randomHexWords(env, 2);
}
