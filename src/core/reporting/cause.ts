/**
 * Defines the codes for why something was done and for what is wrong. The event log, alarms, commands and tests share
 * them, so a misspelled code does not compile. A recording or cluster state written by another version of baton may
 * contain codes that are not listed here.
 */

import type { OperatorRequest } from '../request.js';
import type { AlarmFacts } from './alarm.js';
import type { HealthReason } from './nic-health.js';
import type { PlacementCause } from './placement-causes.js';

/**
 * The causes of events about NICs, heartbeat paths, nodes and keys, as detected from the NICs' test frames and from
 * heartbeats.
 */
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
  | 'standby-trial'
  | 'loss-ended'
  | 'loss-test'
  | 'no-line'
  | 'no-nic'
  | 'not-heard-there'
  | 'observed'
  | 'operator'
  | 'port'
  | 'port-tested'
  | 'port-trial'
  | 'port-trial-failed'
  | 'port-unchanged'
  | 'ready'
  | 'said-so'
  | 'target-answers'
  | 'target-answers-elsewhere'
  | 'target-missed'
  | 'unfit'
  | 'up-delay-over';

/** The causes of events about elections, votes, leases and fencing. */
type MembershipCause =
  | 'all-present'
  | 'cluster-file'
  | 'elected'
  | 'role-transferred'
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

/** The causes of events about a node's departure and about changes read from the cluster state. */
type PackageCause = 'document' | 'nobody-can-receive' | 'too-late';

/** The causes of address moves, both between this node's NICs and onto this node. */
type TakeoverCause =
  | 'abandoned'
  | 'adopted'
  | 'asked-again'
  | 'claiming'
  | 'configured-late'
  | 'confirmed'
  | 'done'
  | 'down'
  | 'drain-timeout'
  | 'drained'
  | 'dropped-with-link'
  | 'ipv6-enabled'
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
  | 'leased'
  | 'rate-limited'
  | 'record-of-other-file'
  | 'record-of-other-node'
  | 'refresh'
  | 'refused'
  | 'refused-before'
  | 'competing-route'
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
  | 'switched'
  | 'taken-away'
  | 'unconfirmed'
  | 'unfinished'
  | 'unheard';

/** The reasons why a node switches to another configuration file, and the causes of the later steps of that change. */
type ChangeCause = 'applied' | 'went-back' | 'own-file' | 'new-file' | 'bar-lifted' | 'trial-passed' | 'trial-failed';

/**
 * The causes of events about the node as a whole, and about a recording of the daemon's inputs that begins while the
 * daemon is already running.
 */
type OtherCause = 'started' | 'own-stall' | 'held-back' | 'rehearsed' | 'stands';

/** An errno name, such as `EEXIST`. */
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

/**
 * The optional services that run in the companion process, a separate process beside batond. Each has an alarm and an
 * event type of the same name.
 */
export const COMPANION_SERVICES = ['console', 'notify', 'drill', 'copy'] as const;
export type CompanionServiceName = (typeof COMPANION_SERVICES)[number];

export type AlarmName = keyof AlarmFacts;

/** The reasons why the health stage drops incoming data. Drops are counted per reason. */
export type HealthInputDropReason =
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
  | 'probe-misdirected'
  | 'probe-stale'
  | 'probe-unproven'
  | 'serial-busy'
  | 'serial-looped'
  | 'serial-magic'
  | 'serial-short'
  | 'serial-version'
  | 'serial-without-line'
  | 'target-unasked'
  | 'unknown-nic'
  | 'unknown-peer';

export type MembershipInputDropReason =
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
  | 'transfer-stale'
  | 'piece-old-term'
  | 'placement-not-free'
  | 'proposal-untimely'
  | 'standing-malformed';

export type PlacementInputDropReason =
  | 'equipment-damaged'
  | 'errand-damaged'
  | 'errand-not-coordinator'
  | 'errand-too-many'
  | 'errand-unknown-name'
  | 'outcome-damaged'
  | 'outcome-unasked'
  | 'warning-damaged';

export type TakeoverInputDropReason =
  | 'host-changed-unknown'
  | 'inquiry-damaged'
  | 'inquiry-foreign-address'
  | 'inquiry-rate'
  | 'inquiry-too-many'
  | 'look-late'
  | 'relay-report-malformed'
  | 'sighting-damaged'
  | 'trial-damaged'
  | 'trial-too-many';

/** These causes of an outage mean that the node repaired the fault without moving the package. */
export const IN_PLACE_REPAIR_CAUSES: readonly string[] = ['local-switch', 'restart'];
