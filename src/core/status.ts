/** Defines the event log entries and status types that the daemon, the CLI, the web console and the tests share. */

import type { Avoidance } from '../base/avoidance.js';
import type { HeartbeatCable } from '../base/configured/heartbeat-cables.js';
import type { JournalEvent } from './event-catalog.js';
import type { DrainOutcome } from './io/relay.js';
import type { BondPortStatus, BondStatus, SharedBond } from './reporting/bond-status.js';
import type { HealthReason, NicHealth } from './reporting/nic-health.js';
import type { ReadinessTest } from './wire/health-flags.js';

export type { DownReason, HealthReason, NicHealth, SuspectReason, NicUpCaveat } from './reporting/nic-health.js';
import type { Revision, RevisionOrigin } from '../base/configured/revision.js';
import type { Ms } from '../base/time.js';
import type { ProgramRun, UnlistedAddress } from './input.js';
import type { LinkDetails, LinkQualityStatus } from './reporting/link-status.js';
import type { Reason } from './reporting/reason.js';
import type {
  SilenceDoubt,
  PortStatus,
  QuorumWaitCode,
  ReachabilityEvidence,
  StandbyFault,
} from './reporting/status-details.js';
import type { ClusterRequest } from './request.js';

/**
 * One event log entry, which records a transition with its old and new value, cause and evidence. `at` is in
 * milliseconds on the node's monotonic clock.
 */
export interface JournalEntry {
  at: Ms;
  /** The type of the event, from the event catalog. Tests and `baton events` filter by it. */
  event: JournalEvent;
  net?: string;
  nic?: string;
  address?: string;
  /** The name of the other node that the event is about. */
  peer?: string;
  /** The name of the package that the event is about. */
  package?: string;
  from?: string;
  to?: string;
  /** A `Cause` code, or a code from another version of baton. */
  cause: string;
  /** The observations behind the event, as plain data for `baton why`. */
  evidence?: Record<string, unknown>;
}

/** The names of what an alarm is about. */
export interface AlarmSubject {
  package?: string;
  /** Another node than the one that raised the alarm. */
  node?: string;
  net?: string;
  /** An interface of the node that raised the alarm. */
  nic?: string;
  /** An IP address without a prefix length, usually a virtual IP. */
  address?: string;
  program?: string;
}

export interface AlarmWords {
  /** The statement and the advice together. */
  text: string;
  /** The text without its advice. It is absent if the text has no advice. */
  statement?: string;
  /** The shell command with which the text ends, if it does. */
  command?: string;
}

export interface Alarm extends AlarmWords {
  since: Ms;
  /** An `AlarmName`, or a code from another version of baton. */
  what: string;
  about: AlarmSubject;
  /** The facts other than those in `about`. */
  details: Record<string, unknown>;
}

/** The packets that a NIC has received and sent per second. */
export interface PacketRates {
  rx: number;
  tx: number;
}

export interface NicStatus {
  name: string;
  /** The NIC's network. If it has several, this is the first one in the configuration file. */
  net: string;
  /** All networks for which the NIC is a standby, if there are several. */
  nets?: string[];
  role: 'primary' | 'standby';
  health: NicHealth;
  reason?: HealthReason;
  since: Ms;
  /** If the NIC is missing, the unlisted NIC that has the node's address, and is probably the same card. */
  renamedTo?: UnlistedAddress;
  /** The network's addresses that are currently on this NIC, such as `10.77.0.1/24`. */
  carrying: string[];
  /** Whether this is the NIC that sends this node's poll frames (periodic link test frames) on its network. */
  poller: boolean;
  rxPackets: number;
  txPackets: number;
  /** The average of about two seconds. It is absent without recent readings. */
  packetsPerSecond?: PacketRates;
  /**
   * The number of poll frames received from other NICs since batond started, and the number lost between received ones.
   */
  polls: { heard: number; lost: number };
  /**
   * Maps each NIC that this NIC received frames from in the last window, such as `beta/eth0`, to how many milliseconds
   * ago that was.
   */
  hears: Record<string, Ms>;
  /** The NICs that report having received frames from this NIC, in the same form as `hears`. */
  heardBy: Record<string, Ms>;
  /** The ports of a bond or team, or of the bond or team beneath a VLAN or a bridge. */
  ports?: BondPortStatus[];
  bond?: BondStatus;
  /** The speed, error counters and switch port. It is absent until they have been read. */
  link?: LinkDetails;
  /** The time before which addresses do not return to this NIC, because it has lost frames or flapped. */
  heldUntil?: Ms;
  /**
   * For each ping target, whether it answers, how long ago it last did, and the round-trip time of its latest timely
   * reply.
   */
  targets: Record<string, { answers: boolean; agoMs?: Ms; roundTripMs?: Ms; note?: 'probe-blocked' }>;
  /** Whether the NIC is ready to take over now and, if not, the reasons. It is present only for standbys. */
  ready?: { ok: boolean; why: string[]; faults?: StandbyFault[] };
  locked?: { owner: string; reason: string; until?: Ms };
  /**
   * The MAC addresses that the NIC uses besides its own, for virtual IPs or for a network whose MAC moves with
   * its addresses (`mac: follow`). `wait` means that a test frame from that MAC has not been answered yet. `plain`
   * means that the test failed, so the NIC's own MAC is announced instead.
   */
  macs?: { mac: string; of: 'floating' | 'net'; net?: string; use: 'wait' | 'mac' | 'plain' }[];
  /** Set if all other nodes and the NIC's ping targets fell silent together, although it still has a link. */
  isProbablyCutOff?: true;
}

export interface NetStatus {
  name: string;
  /** Set on a routed network, which has no poll frames and therefore an empty connectivity matrix. */
  routed?: true;
  polling: 'light' | 'full';
  /** The active NIC, which holds the network's addresses on this node. */
  carrier?: string;
  switching: boolean;
  switches: number;
  /**
   * The network's connectivity matrix as this node knows it: which NIC (`node/nic`) received frames from which, and how
   * many milliseconds ago.
   */
  hearing: { from: string; to: string; agoMs: Ms }[];
  /** The loss and latency between the network's NICs. */
  quality: LinkQualityStatus;
}

/**
 * A recorded decision that explains, for example, a NIC's health or the choice of a network's active NIC. Decisions are
 * listed newest last.
 */
export interface DecisionExplanation {
  at: Ms;
  subject: string;
  text: string;
  /** For a change of a package's state on this node, the new state. */
  to?: string;
  /** A cause code, or a free-text reason. */
  cause: string;
  evidence: Record<string, unknown>;
}

export type PeerHealth = 'alive' | 'suspect' | 'lost' | 'left';

export interface HeartbeatPathStatus {
  peer: string;
  net: string;
  kind: 'private' | 'public' | 'serial';
  state: 'up' | 'down';
  /** Whether this path over the public network carries the heartbeats because the private paths are silent. */
  rerouted: boolean;
}

export type NicCondition = Pick<NicStatus, 'health' | 'reason'>;

export interface PeerStatus {
  node: string;
  /** The peer's health. `unheard` means that nothing was received from it since this daemon started. */
  health: PeerHealth | 'unheard';
  since: Ms;
  /** The peer's baton version. It is absent if the peer has not reported it yet, or if the cluster has no packages. */
  version?: string;
  /** Whether the peer is in an announced restart, during which its packages are not moved. */
  isRestarting?: true;
  /**
   * The last reported health of each of the peer's NICs, such as `up` or `down carrier`. It is absent until the first
   * report.
   */
  nics?: Record<string, string>;
  /** The same as `nics`, as data. */
  nicHealth?: Record<string, NicCondition>;
  /** The details that the peer has reported for its NICs, without error counters. `isActive` marks those with addresses. */
  links?: Record<string, LinkDetails & { isActive?: true; bond?: SharedBond }>;
  /**
   * The heartbeat round-trip time, measured every two seconds. It is absent before the first measurement and while the
   * peer is not alive.
   */
  roundTripMs?: Ms;
  /** The longest time between two heartbeats since this daemon started. Restarts of the peer and long outages do not count. */
  longestGapMs?: Ms;
}

export interface ProgramStatus {
  name: string;
  kind: ProgramRun['kind'];
  /** The systemd unit. It is absent if the program is named after it. */
  unit?: string;
  /** Set for a route or a routing rule, which the label of a package leaves out. */
  isRouting?: true;
  state: 'halted' | 'starting' | 'running' | 'degraded' | 'halting' | 'failed' | 'unclean';
  /** The number of restarts within the program's `restartWindow`. */
  restarts: number;
}

/** All fields but `address` are present only in the status of the node that runs the package. */
export interface ProviderAddressStatus {
  /** The address, followed by its route table if it has one, as in `10.1.0.0/16 in rtb-0a1b2c3d`. */
  address: string;
  isConfirmed?: boolean;
  /** The node or foreign ID that had the address when the provider last answered, and how long ago that was. */
  holder?: string;
  verifiedAgoMs?: Ms;
  /** The latest failure since the provider last confirmed the address. */
  error?: string;
}

export interface ProviderStatus {
  /**
   * `waiting` means that the provider has yet to confirm an address, and `unverified` that it has confirmed all of
   * them but can no longer be asked. `inactive` means that the package is not running.
   */
  state: 'confirmed' | 'waiting' | 'unverified' | 'inactive';
  addresses: ProviderAddressStatus[];
}

/** What the reachability probes have found out about a package. */
export interface ReachabilityStatus extends ReachabilityEvidence {
  /** The evidence, as a clause without a capital or a period. */
  text: string;
  /** The estimated time at which clients began to experience this state, which precedes its detection. */
  since: Ms;
}

/** What keeps a package from serving its clients at this moment, and what would end that. */
export interface PackageObstacle {
  /** The cause code and the reasons of the placement decision that would be made now. */
  cause: string;
  blockers: Reason[];
  /** The requests that restore the package, in order. It is empty if none is needed, and null if none helps. */
  requests: ClusterRequest[] | null;
  /** `blockers` as text, and `requests` as command lines. */
  why: string[];
  commands: string[] | null;
  /** The offline nodes that an operator must first confirm to be powered off. */
  unconfirmed: string[];
  /** The nodes that may run the package. */
  nodes: string[];
  dependsOn: string[];
  /** The interfaces of the package's networks that are down on those nodes. */
  nics: { node: string; nic: string }[];
  /** The systemd units that its failing health checks test. */
  units: { node: string; unit: string; isGuess: boolean }[];
}

export interface PackageStatus {
  name: string;
  /**
   * The state that the package's owner reports or, without a report, the state implied by its placement in the cluster
   * state.
   */
  state: 'running' | 'starting' | 'halting' | 'halted' | 'failed' | 'unclean';
  since: Ms;
  /** The node on which the package runs or is meant to run. */
  node: string | null;
  epoch: string | null;
  enabled: boolean;
  locked: boolean;
  addresses: string[];
  /** An operator has stopped the package or the whole cluster. */
  isStopped?: true;
  /** The package is not running because its addresses are left to other software, such as keepalived. */
  isServedByOther?: true;
  /** Why a node that does not report running the package may be serving it. */
  mayServe?: SilenceDoubt;
  /** This node does not hear the package's node, but the coordinator has seen no reason for a failover. */
  isOnUnheardNode?: true;
  /** The package's node is silent, and `quorum: none` allows it to go on serving without this node. */
  mayBeServedAlone?: true;
  /** The package's networks that are down on the node where it runs. Absent if there are none. */
  netsDown?: string[];
  /** The package's virtual IPs on its other networks. Absent if there are none, or if no network is down. */
  addressesUp?: string[];
  /** The virtual IPs, up to four, that the kernel of its node refuses to add. Absent if there are none. */
  addressesRefused?: string[];
  /** The package's networks on which its node loses frames. Absent if there are none. */
  netsLossy?: string[];
  /**
   * `ok` says whether the package would run elsewhere if its node died now. `blockers` are the reasons why it would not
   * or, if `ok` is true, why the node that would take it is not healthy. `why` has them as text. The field is absent if
   * the package does not run, has no other node, or would move to wherever its service elects a new leader.
   */
  ready?: { ok: boolean; blockers: Reason[]; why: string[] };
  /**
   * The health check result on each node. `passes` is null while unknown, and `fails` names the first failing check,
   * such as `tcp 80`. `isRequired` means that the failing check is required. `isReplica` means that it is a leader
   * check, which a standby normally fails. Weighted checks appear in `priorities` instead. The property is absent if
   * the package has no other checks. `number` is the position of the failing check in the package's list, from 1.
   */
  checks?: Record<
    string,
    { passes: boolean | null; fails?: string; number?: number; isRequired?: true; isReplica?: true }
  >;
  /**
   * The last line of output of each check that fails on this node, with its credentials masked. `isRoutine` marks a
   * leader check or a preference, which also fail on a healthy node.
   */
  checkOutput?: { check: string; lastLine: string; isRoutine?: true }[];
  /**
   * Each node's base and effective priority, and the weighted checks that fail there, numbered from 1 among all checks.
   * `effective` is null if the node is offline or has not run its checks yet. Absent without `nodePriorities`.
   * `serviceFails` names a weighted check if all checks of the service on that node are weighted, and all of them fail.
   * `isServiceUnverified` replaces it if they are commands or processes that have never passed there.
   */
  priorities?: Record<
    string,
    {
      base: number;
      effective: number | null;
      failing: { check: string; number: number; weight: number; isPreference?: true }[];
      serviceFails?: string;
      isServiceUnverified?: true;
    }
  >;
  /**
   * The automatic failback that is pending: its target, the rest of the delay and, if it is due but suspended, the
   * reason. Only the coordinator knows that `movesMax` suspends it.
   */
  failback?: { node: string; remainingMs: Ms; suspended?: string };
  /**
   * The state of the package's programs on the responding node, in start order. It is absent if the package has no
   * programs.
   */
  programs?: ProgramStatus[];
  /**
   * The nodes on which the package's programs failed recently. The package moves there only on an operator's command,
   * or if no other node is available. It is absent if there are none.
   */
  barred?: string[];
  /** It is absent if the package is served, or if many other packages have one. */
  obstacle?: PackageObstacle;
  /** The state of the package's provider addresses. It is absent if it has none. */
  provider?: ProviderStatus;
  /** The result of the reachability probes. It is absent if they are turned off. */
  reachability?: ReachabilityStatus;
  /** The state of each known port, as clients see it. */
  ports?: PortStatus[];
  /** The drain in progress: the node that the package has left, its open connections, and the time to the deadline. */
  drain?: { node: string; connections: number; remainingMs: Ms; uncovered?: string };
  /** The result of the drain on `node`, which the package left in its last move. */
  lastDrain?: DrainOutcome & { node: string; agoMs: Ms };
  /** Why planned moves of the package are not relayed, and so interrupt it briefly. It is absent if that is expected. */
  moveFallback?: string;
  /** The number of failovers in a row, each within `movesWindow` of the previous one. Absent if there was none. */
  failovers?: number;
  /**
   * For each node, the program prerequisites that are missing or that differ from those on the active node, or null if
   * the node has not reported them. It is absent if no node has such a problem.
   */
  lacks?: Record<string, string[] | null>;
  /**
   * The reasons for the package's current placement, newest first. The last one explains why it moved to its node, and
   * `from` names the previous node. An older batond omits this.
   */
  reasons?: { cause: string; text: string; from?: string }[];
}

/**
 * This node's view of cluster membership. It is null in `NodeStatus` if no packages are configured, because no cluster
 * is formed then.
 */
export interface MembershipStatus {
  coordinator: string | null;
  role: 'follower' | 'pre-candidate' | 'candidate' | 'coordinator';
  term: number;
  /** Whether there is a coordinator with a majority, as far as this node knows. */
  quorum: boolean;
  /** Set under the rules of `quorum: none`, where nobody votes and either node can be the coordinator on its own. */
  needsNoQuorum?: true;
  /** A description of what the node is waiting for, such as `waiting for beta, gamma`. */
  waiting?: string;
  /** The stable code for `waiting`. */
  waitingFor?: QuorumWaitCode;
  /** The voters that `waiting` names. */
  awaited?: string[];
  version: string;
  committed: string | null;
  /** The names of the voters. The arbiter is listed as `@arbiter`. */
  voters: string[];
  /** During a voter change, the previous voters, of whom a majority is also required. */
  previousVoters?: string[];
  /** Set while this node has no quorum, but an online peer has a newer cluster state or answers a coordinator. */
  isLeftOut?: true;
  /** Set if this daemon has won an election, as opposed to taking the role over or never having it. */
  wasElected?: true;
  /**
   * The nodes that are fenced or due to be fenced by fence agents. The coordinator reports more detail than other
   * nodes.
   */
  fences: { node: string; state: 'due' | 'under-way' | 'failed' | 'shut' | 'opening'; agent?: string; text?: string }[];
  /** The failing readiness tests of each online node that has any. Absent if there are none. */
  failedTests?: Record<string, ReadinessTest[]>;
  /** The nodes whose notifications were failing when they were last heard. Absent if there are none. */
  cannotNotify?: string[];
  /** Whether this node is a voter. A node that has lost its stored state is not one until it is added again. */
  hasVote: boolean;
  leaseLeftMs: Ms | null;
  arbiter?: {
    reachable: boolean;
    agoMs: Ms | null;
    kind: 'baton' | 'etcd' | 'disk';
    /** Why the latest request to the arbiter failed. */ trouble?: string;
  };
}

/** The interfaces that the configuration file gives a node on one network. */
export interface ConfiguredNics {
  node: string;
  net: string;
  /** The primary, followed by the standbys. */
  nics: string[];
}

export interface NodeStatus {
  cluster: string;
  node: string;
  /** The current time on the node's monotonic clock, which all `at` and `since` values also use. */
  now: Ms;
  alarms: Alarm[];
  nics: NicStatus[];
  nets: NetStatus[];
  peers: PeerStatus[];
  paths: HeartbeatPathStatus[];
  /** The interfaces of all nodes, in the order of the configuration file. */
  configuredNics: ConfiguredNics[];
  /** The private heartbeat networks that have only two ends. It is absent if there is none. */
  heartbeatCables?: HeartbeatCable[];
  membership: MembershipStatus | null;
  gate: 'open' | 'closed' | 'off';
  packages: PackageStatus[];
  /**
   * For each node, whether it runs no packages (`idle`), its own (`primary`), other nodes' (`takeover`) or both
   * (`dual`).
   */
  roles: Record<string, 'idle' | 'primary' | 'takeover' | 'dual'>;
  /** The nodes that an operator has stopped or removed. */
  halted: string[];
  /** The halted nodes that an operator has removed. The field is absent if there are none. */
  removed?: string[];
  /** What baton avoids at present, as far as this node knows. It is absent if there is nothing. */
  avoided?: Avoidance[];
  /** The locks on packages and nodes. It is absent if there are none. */
  locks?: LockStatus[];
  /** Whether the cluster is in maintenance, in which packages stay as they are whether or not the daemons are running. */
  maintenance?: boolean;
  /** The status of the configuration revision. It is absent if no revision was ever applied. */
  file?: ConfigRevisionStatus;
  decisions: DecisionExplanation[];
  /** The number of dropped messages per reason, across all stages. */
  dropped: Record<string, number>;
  keys: ClusterKeysStatus;
}

/**
 * The status of the configuration revision. The origin fields are absent on a node that was offline when the revision
 * was applied.
 */
export interface ConfigRevisionStatus extends Partial<RevisionOrigin> {
  /** The number of the newest revision that this node has activated. */
  number: number;
  /** The ID of the configuration text that this node runs. */
  id: string;
  /** Why the running text differs from the revision's text. */
  departs?: 'edited' | 'went-back';
  /**
   * The progress of the change. While it is `changing`, the next change has to wait. An `unconfirmed` revision is
   * rolled back unless an operator keeps it. An `outdated` node serves with an older file than the revision `missing`.
   */
  state: 'changing' | 'trial' | 'unconfirmed' | 'settled' | 'outdated';
  missing?: Revision;
  /** The latest time at which the revision will be rolled back, as far as this node knows. */
  backAt?: Ms;
}

export interface LockStatus {
  what: 'package' | 'node';
  name: string;
  owner: string;
  reason: string;
  /** The packages that `baton cutover` is ready to adopt on the locked node. */
  adopts?: string[];
  /** The time at which the lock expires. If absent, the lock lasts until it is released. */
  until?: Ms;
}

/** The status of the cluster keys, each identified by 8 hex digits. The key file holds two keys during a rotation. */
export interface ClusterKeysStatus {
  /** The keys in the key file, newest last. */
  file: string[];
  /** The keys in the key file that this node accepts. */
  taken: string[];
  /** The key that authenticates the messages that all nodes receive. */
  speaks: string;
  /**
   * During a key rotation, `lacking` lists the nodes that do not have the newest key, and `unheard` the nodes that have
   * been silent since batond started.
   */
  lacking: string[];
  unheard: string[];
  /** The keys that were removed from the key file but are still accepted. */
  leaving: string[];
  peers: PeerKeysStatus[];
}

export interface PeerKeysStatus {
  node: string;
  /**
   * The keys that the peer last reported accepting, newest last. It is empty if the peer has been silent since batond
   * started.
   */
  takes: string[];
  /** The key that authenticated the peer's last message. It is null if no message was received. */
  sends: string | null;
  /** The key that will authenticate the next message addressed only to this peer. */
  spokenTo: string;
}

/** The parts of the status that show whether the cluster is still changing. */
export interface ActivityStatus extends Pick<NodeStatus, 'nics' | 'nets' | 'peers' | 'membership' | 'gate'> {
  packages: Pick<PackageStatus, 'name' | 'state' | 'node' | 'provider'>[];
}

export type BriefStatus = Pick<NodeStatus, 'alarms' | 'peers' | 'membership'>;
