/**
 * The words for why something was done, and for what is wrong: journal, alarms, commands and tests share them. A typing error in
 * one of them does not compile. What another version of baton said, in a recording or a document, may hold words that are not here.
 */
import type { OperatorRequest } from './request.js';

/** Why a NIC is down, and what is noted of one that is up. */
export type DownReason = 'missing' | 'admin' | 'carrier' | 'silent' | 'deaf' | 'mute' | 'unreachable';
export type UpNote = 'split' | 'one-way' | 'isolated' | 'unproven' | 'small-frames';
/** `waiting`: carrier is back, frames were not yet received for `upDelay`. `missed`: a poll was missed, full polling asks. */
export type SuspectReason = 'missed' | 'waiting';
export type HealthReason = DownReason | UpNote | SuspectReason;

/** Why the coordinator places a package, or leaves it where it is. */
export type PlacementCause =
  | 'first-placement'
  | 'node-lost'
  | 'node-left'
  | 'node-leaving'
  | 'node-halted'
  | 'node-removed'
  | 'net-down'
  /** One of its checks fails there, and passes elsewhere. */
  | 'check-failed'
  /** One of its programs did not start, halt or keep running there. */
  | 'program-failed'
  /** Something of it is not seen gone on its node. */
  | 'unclean'
  /** An operator has locked it, or its node. */
  | 'locked'
  /** `baton cluster halt --keep-packages`. */
  | 'kept'
  | 'not-started'
  /** Its node is heard, but its disk takes nothing; or it answers the coordinator no more. Either ends its lease. */
  | 'cannot-store'
  | 'no-answer'
  /** Its node keeps no lease for long, and others do. */
  | 'loses-lease'
  | 'failback'
  | 'operator'
  | 'follows'
  /** So that another, which is down, can run there. */
  | 'gives-way'
  /** So that what depends on it can run, too. */
  | 'rallies'
  | 'resumed'
  | 'cluster-halted'
  | 'package-halted'
  | 'disabled'
  | 'depends-on'
  | 'never-placed'
  | 'settled';

/** `planned`: by an order, an orderly stop or the cluster file. `for-another`: for the sake of another package. */
export type MoveKind = 'planned' | 'for-another' | 'failure';

const MOVE_KINDS: Readonly<Record<PlacementCause, MoveKind>> = {
  'first-placement': 'planned',
  'node-left': 'planned',
  'node-leaving': 'planned',
  'node-halted': 'planned',
  'node-removed': 'planned',
  locked: 'planned',
  kept: 'planned',
  failback: 'planned',
  operator: 'planned',
  resumed: 'planned',
  'cluster-halted': 'planned',
  'package-halted': 'planned',
  disabled: 'planned',
  'never-placed': 'planned',
  settled: 'planned',
  follows: 'for-another',
  'gives-way': 'for-another',
  rallies: 'for-another',
  'depends-on': 'for-another',
  'node-lost': 'failure',
  'net-down': 'failure',
  'check-failed': 'failure',
  'program-failed': 'failure',
  unclean: 'failure',
  'not-started': 'failure',
  'cannot-store': 'failure',
  'no-answer': 'failure',
  'loses-lease': 'failure',
};

/** A cause that only another version of baton knows is taken for a failure. */
export function moveKindOf(cause: string): MoveKind {
  return Object.hasOwn(MOVE_KINDS, cause) ? MOVE_KINDS[cause as PlacementCause] : 'failure';
}

export type PlacementAlarm = 'net-down-nowhere-to-go' | 'check-failed-nowhere-to-go' | 'too-many-moves';

/** NICs, paths, nodes and keys, as frames and heartbeats tell. */
type HealthCause =
  | 'all-know'
  | 'asked'
  | 'carrier-returned'
  | 'check-passed'
  | 'foreign-net'
  | 'given-up'
  | 'heard'
  | 'heard-again'
  | 'heard-both-ways'
  | 'long-frames-pass'
  | 'no-line'
  | 'no-nic'
  | 'not-heard-there'
  | 'observed'
  | 'operator'
  | 'port'
  | 'ready'
  | 'said-so'
  | 'target-answers'
  | 'target-missed'
  | 'unfit'
  | 'up-delay-over';

/** Elections, votes, leases and fencing. */
type MembershipCause =
  | 'all-present'
  | 'cluster-file'
  | 'elected'
  | 'fencing'
  | 'final'
  | 'follows'
  | 'forced'
  | 'granted'
  | 'joint'
  | 'no-coordinator'
  | 'no-record'
  | 'not-renewed'
  | 'record-damaged'
  | 'restart'
  | 'voters-differ'
  | 'voters-joint';

/** Departure of a node, and what is read from the document. */
type PackageCause = 'document' | 'nobody-can-receive' | 'too-late';

/** How addresses move, on this node and to it. */
type TakeoverCause =
  | 'adopted'
  | 'asked-again'
  | 'configured-late'
  | 'done'
  | 'down'
  | 'dropped-with-link'
  | 'expired'
  | 'failed'
  | 'flushed'
  | 'found'
  | 'gate-shut'
  | 'halt'
  | 'held'
  | 'late'
  | 'lease-back'
  | 'lease-over'
  | 'left-by-earlier-run'
  | 'left-by-former-file'
  | 'local-switch'
  | 'lost-with-link'
  | 'macvlan'
  | 'needed'
  | 'no-fit-standby'
  | 'nobody-answers'
  | 'nobody-to-ask'
  | 'not-allowed'
  | 'not-ours'
  | 'not-put-back'
  | 'not-taken-back'
  | 'nothing-held'
  | 'other-node'
  | 'placed'
  | 'placed-elsewhere'
  | 'put-back'
  | 'put-back-by-other'
  | 'put-by-other'
  | 'raised-at-start'
  | 'record-of-other-file'
  | 'record-of-other-node'
  | 'refresh'
  | 'refused'
  | 'refused-before'
  | 'removed-by-other'
  | 'restart'
  | 'rival'
  | 'rolled-back'
  | 'settings'
  | 'sighted'
  | 'standby-lost'
  | 'stop'
  | 'stranger'
  | 'switch-back'
  | 'unconfirmed'
  | 'unfinished'
  | 'unheard';

/** Why a node runs another cluster file, and how a change of it goes on. */
type ChangeCause = 'applied' | 'went-back' | 'own-file' | 'new-file' | 'bar-lifted' | 'trial-passed' | 'trial-failed';

/** Of the node as a whole, and of a recording that begins in the middle. */
type OtherCause = 'started' | 'own-stall' | 'held-back' | 'rehearsed' | 'stands';

/** As the kernel names what it refuses. */
export type ErrorCode = `E${string}`;

export type Cause =
  | HealthReason
  | HealthCause
  | MembershipCause
  | PlacementCause
  | PackageCause
  | TakeoverCause
  | ChangeCause
  | OtherCause
  | AlarmName
  | OperatorRequest['ask']
  | ErrorCode;

/** What a node says is wrong with NICs, nodes and keys. */
type NodeAlarm =
  | 'cabling'
  | 'clock-rate'
  | 'flapping'
  | 'heartbeats-blocked'
  | 'key-file'
  | 'key-newer'
  | 'key-old'
  | 'no-way-out'
  | 'node-copied'
  | 'node-lost'
  | 'other-cluster'
  | 'other-file'
  | 'other-key'
  | 'path-down'
  | 'rerouted'
  | 'standby-unfit';

/** What is wrong with the cluster and its votes. */
type ClusterAlarm =
  | 'arbiter-foreign'
  | 'arbiter-lost'
  | 'arbiter-restored'
  | 'arbiter-unreachable'
  | 'dual'
  | 'fencing-failed'
  | 'file-not-taken'
  | 'file-stays'
  | 'no-quorum'
  | 'node-removed'
  | 'node-slow'
  | 'state-lost'
  | 'state-not-stored'
  | 'unfencing-failed';

/** What is wrong with addresses and the gate. */
type AddressAlarm =
  | 'address-conflict'
  | 'announce-unconfirmed'
  | 'gate-flushed'
  | 'gate-refused'
  | 'locked'
  | 'mac-refused'
  | 'rival-manager'
  | 'switch-failed'
  | 'unsuitable';

export type ProgramAlarm =
  | 'program-failed'
  | 'program-degraded'
  | 'unclean'
  /** This node has storage of a package that was given to another one. */
  | 'stale-storage'
  | 'watchdog'
  | 'adoptive-not-ready';

/** What the companion does beside batond. Each has an alarm, and an event of the journal, of its name. */
export const DUTIES = ['console', 'notify', 'drill', 'copy'] as const;
export type DutyName = (typeof DUTIES)[number];

/** The daemon's own files, port, keeper and companion. */
export type DaemonAlarm =
  | 'state-directory'
  | 'log'
  | 'recording'
  | 'port-taken'
  | 'group'
  | 'keeper'
  | 'file-not-written'
  | 'companion'
  | DutyName;

export type AlarmName =
  NodeAlarm | ClusterAlarm | AddressAlarm | PlacementAlarm | 'package-down' | ProgramAlarm | DaemonAlarm;

/** Why something that came from outside was not taken: counted by this word. */
export type HealthDrop =
  | 'check-unasked'
  | 'heartbeat-copied'
  | 'heartbeat-duplicate'
  | 'heartbeat-key'
  | 'heartbeat-magic'
  | 'heartbeat-malformed'
  | 'heartbeat-not-for-us'
  | 'heartbeat-other-cluster'
  | 'heartbeat-other-file'
  | 'heartbeat-replayed'
  | 'heartbeat-retired'
  | 'heartbeat-seal'
  | 'heartbeat-short'
  | 'heartbeat-unknown-nic'
  | 'heartbeat-unknown-node'
  | 'heartbeat-unproven'
  | 'heartbeat-version'
  | 'heartbeat-wrong-net'
  | 'poll-cluster'
  | 'poll-copied'
  | 'poll-foreign-incarnation'
  | 'poll-key'
  | 'poll-length'
  | 'poll-loop'
  | 'poll-malformed'
  | 'poll-retired'
  | 'poll-seal'
  | 'poll-short'
  | 'poll-stale'
  | 'poll-type'
  | 'poll-unknown-sender'
  | 'poll-unproven'
  | 'poll-version'
  | 'serial-busy'
  | 'serial-looped'
  | 'serial-magic'
  | 'serial-short'
  | 'serial-version'
  | 'serial-without-line'
  | 'target-unasked'
  | 'unknown-nic'
  | 'unknown-peer';

export type MembershipDrop =
  | 'agent-unknown'
  | 'answer-other-term'
  | 'answer-unasked'
  | 'append-of-own-term'
  | 'dialogue-malformed'
  | 'document-malformed'
  | 'founded-already'
  | 'founded-without-us'
  | 'grant-other-term'
  | 'grant-unasked'
  | 'piece-old-term'
  | 'placement-not-free'
  | 'proposal-untimely'
  | 'standing-malformed';

export type PackageDrop =
  | 'equipment-damaged'
  | 'errand-damaged'
  | 'errand-not-coordinator'
  | 'errand-too-many'
  | 'errand-unknown-name'
  | 'outcome-damaged'
  | 'outcome-unasked'
  | 'warning-damaged';

export type TakeoverDrop =
  | 'host-changed-unknown'
  | 'inquiry-damaged'
  | 'inquiry-foreign-address'
  | 'inquiry-rate'
  | 'inquiry-too-many'
  | 'look-late'
  | 'sighting-damaged'
  | 'trial-damaged'
  | 'trial-too-many';
