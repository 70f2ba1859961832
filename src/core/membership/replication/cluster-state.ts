/**
 * Defines the cluster state, the replicated record of everything that the cluster has decided. Only the coordinator
 * writes it, and it is always replicated as a whole.
 */

import type { RevisionOrigin, Revision } from '../../../base/configured/revision.js';
import { TERMS_PER_RANGE } from '../../../base/configured/term-ranges.js';
import { isRecord, isText, isTexts } from '../../../base/guards.js';

/**
 * The version of a cluster state. Versions are ordered by term, then by revision. (−1, 0) is the blank version of a
 * node without state.
 */
export interface StateVersion {
  readonly term: number;
  readonly revision: number;
}

/** The arbiter's name in the list of voters. It is not a valid node name. */
export const ARBITER_VOTER_NAME = '@arbiter';

export interface Voter {
  readonly name: string;
  /**
   * The ID of the voter's durable record, as 32 hex digits. It is generated with the record, so a node that loses its
   * disk becomes a different voter.
   */
  readonly storageId: string;
}

/** The node that a package is leaving in a prepared or relayed move. */
export interface MoveSource {
  node: string;
  /** The epoch under which the source node serves the package. */
  epoch: StateVersion;
  /** Set if the move is relayed (rules M1 to M9). With `halt`, the source node must end the relay and its drain. */
  relay?: 'run' | 'halt';
  /** How long the source node of a relayed move may keep its established connections. */
  drainMs?: number;
}

export interface Placement {
  /** The node on which the package is placed, or null if it is not placed anywhere. */
  node: string | null;
  /** The version of the cluster state that made this placement. */
  epoch: StateVersion;
  state: 'run' | 'halt';
  /**
   * The keys of this placement's entries in `reasons`, newest first. The last one explains why the package moved to its
   * node.
   */
  why?: string[];
  /**
   * During a prepared move, in which the old node serves until the new one is ready (rule C7), this names the old node
   * and the version of its placement. If absent, no other node can still have the package.
   */
  giver?: MoveSource;
  /**
   * Set on a stopped exclusive package once its node has confirmed that everything is released. That node then need not
   * be asked again or fenced.
   */
  isLetGo?: true;
  /**
   * Set if the package was placed under a configuration that lets it start only with an armed watchdog. The value is
   * the watchdog's timeout.
   */
  watchdogMs?: number;
}

/** The reason why a package was placed or stopped. */
export interface PlacementReason {
  /** The cause code. */
  cause: string;
  /** The explanation for operators. */
  text: string;
  /** The node on which the package was before, if it moved. */
  from?: string;
  /** Set if the package's units may take their time to stop, although `cause` does not say so (rule R8). */
  isUnhurried?: true;
}

/** The operator commands that stay in effect until an operator reverses them. */
export interface OperatorOverrides {
  /** Whether `baton cluster halt` is in effect, so that no package runs. */
  clusterHalted: boolean;
  /** The nodes that were stopped with `baton node halt`, on which no package runs. */
  haltedNodes: string[];
  /** The nodes that were permanently removed, so that the cluster does not wait for them. */
  removedNodes: string[];
  /** The operator's orders for each package. A package without an entry follows the configuration file. */
  packages: Record<string, PackageOverride>;
  /** The locks, keyed like `package db` or `node alpha`. It is absent if there are none. */
  locks?: Record<string, OperatorLock>;
  /**
   * The state of maintenance mode (`baton cluster halt --keep-packages`). `nodes` lists the nodes whose firewall gate
   * may pass traffic for virtual IPs without a lease.
   */
  kept?: { phase: 'beginning' | 'on' | 'ending'; nodes: string[] };
}

export interface OperatorLock {
  owner: string;
  reason: string;
  /**
   * The remaining duration of the lock, counted from the cluster state version `from`. If absent, the lock lasts until
   * it is released.
   */
  left?: { ms: number; from: string };
  /** Whether the package was down when it was locked, in which case it stays down. */
  isDown?: true;
  /** The packages that `baton cutover` is ready to adopt on the locked node. */
  adopts?: string[];
}

export interface PackageOverride {
  enabled?: boolean;
  /** Whether the package was stopped with `baton package halt`. It then stays down until an operator starts it. */
  halted?: boolean;
  /** The node to which an operator moved the package. While it runs there, it does not fail back automatically. */
  at?: string;
  /**
   * The placement version (epoch) under which one of the package's programs exited with code 1, which disabled the
   * package.
   */
  failedIn?: string;
  /** The package's recent failovers. It is absent if the package has not failed over within its `movesWindow`. */
  failovers?: RecentFailoverSeries | undefined;
  /** The same for the moves of an unreachable package. They are counted apart, so that they delay no other failover. */
  probeFailovers?: RecentFailoverSeries | undefined;
  /** The same for optional moves and failbacks, which delay only each other. */
  optionalMoves?: RecentFailoverSeries | undefined;
  /**
   * How often an operator has cleared the package's failures. When the number changes, a node on which the package had
   * failed accepts it again.
   */
  resets?: number;
  /** The nodes on which this exclusive package may have run at the same time (rule X9), until an operator clears that. */
  ranTwice?: string[] | undefined;
}

/** A run of failovers, each within `movesWindow` of the previous one. */
export interface RecentFailoverSeries {
  count: number;
  /** The kind of the last failure: the node failed, or the service on it. */
  kind: 'node' | 'service';
  /** The least time from the last failover to the next one of the same kind. */
  backOffMs: number;
}

/** The recent failovers of each package that has had any. */
export type FailoverCounts = Record<string, Pick<PackageOverride, 'failovers' | 'probeFailovers'>>;

export interface FenceRecord {
  /** The progress of the fencing. `due` means that no fence agent has succeeded yet. */
  state: 'due' | 'done';
  /**
   * The index in the configuration file of the fence agent that succeeded. It is absent if none has yet, or if an
   * operator confirmed the fencing.
   */
  by?: number;
  /**
   * How the node was cut off from shared storage. An operator's confirmation counts as `power`. It is absent if the
   * node was not cut off.
   */
  cut?: 'power' | 'storage';
}

/** The configuration revision whose digest is recorded in the cluster state. */
export interface AppliedRevision extends Revision, RevisionOrigin {
  /**
   * The previous configuration, recorded while the change is in progress. Its leases remain valid under the new one
   * (rule F3).
   */
  before?: { digest: string; id: string };
  /**
   * The virtual IPs that no node may bring up yet (rule F4). It is absent once no node serves anything under the
   * previous configuration (rule F5).
   */
  barred?: string[];
  /**
   * The terms of the new configuration's probation: the nodes that were alive and the packages that were running before
   * the change must be healthy again, or it is rolled back. With `confirmMs`, an operator must also confirm the
   * revision within that time. `failovers` holds the counts of those packages from before the change. The name of
   * this field is stored and sent.
   */
  trial?: { nodes: string[]; packages: string[]; confirmMs?: number; failovers?: FailoverCounts };
  /**
   * The packages that failed under the configuration that this revision rolls back, and their earlier counts. Their
   * failures are forgotten when `barred` is removed (rule F6).
   */
  restores?: string[];
  restoredFailovers?: FailoverCounts;
  /**
   * Set while the cluster serves with an older file, whose digest the cluster state then has (rule F15). It holds the
   * unfinished part of the change, and the state of the packages and nodes that the older file does not list.
   */
  suspended?: Pick<AppliedRevision, 'before' | 'barred'> & {
    placements: Record<string, Placement>;
    packages: Record<string, PackageOverride>;
    locks: Record<string, OperatorLock>;
  };
}

export interface ClusterState {
  readonly version: StateVersion;
  /** The voters. `previous` is present during a voter change (joint consensus). */
  readonly voters: { next: Voter[]; previous?: Voter[] };
  /** The voters that left through a loan (rule V5), and have yet to get their votes back. It is absent if there are none. */
  readonly lentVoters?: Voter[] | undefined;
  readonly placements: Readonly<Record<string, Readonly<Placement>>>;
  /** The reasons for the placements. It is absent if the state was written by a version of baton that records none. */
  readonly reasons?: Record<string, PlacementReason>;
  /** The operator overrides. The name of this field is stored and sent. */
  readonly orders: OperatorOverrides;
  /** The nodes that have been fenced by fence agents or are due to be. */
  readonly fences?: Record<string, FenceRecord>;
  /** The digest of the configuration file under which leases are granted. No lease is valid under any other file. */
  readonly digest: string;
  /**
   * Set if the state was written with `quorum: none`. Its single voter then proves nothing about what other nodes have
   * decided.
   */
  readonly alone?: true;
  /**
   * Set together with `alone` while the cluster switches to a quorum. `nodes` are the nodes that may still lead alone
   * (rule F10). Once `leader` is set, only that node may (rule F12).
   */
  readonly toQuorum?: { nodes: string[]; leader?: string };
  /**
   * The time after which a lease that was granted under the configuration `digest` has certainly expired. If absent, a
   * node uses the value from its own configuration.
   */
  readonly overMs?: number;
  /** The current configuration revision. It is absent if none was ever applied. */
  readonly file?: AppliedRevision;
  /**
   * Maps each node that has announced a restart to the ID of the daemon run that gets a grace period for it (rule U1).
   * It is absent if there are none.
   */
  readonly restarts?: Record<string, string>;
}

export const BLANK_VERSION: StateVersion = { term: -1, revision: 0 };

/** Compares two cluster state versions. The result is negative if `a` is older. */
export function compareVersions(a: StateVersion, b: StateVersion): number {
  return a.term - b.term || a.revision - b.revision;
}

export function formatStateVersion({ term, revision }: StateVersion): string {
  return `${term}.${revision}`;
}

/** Returns whether a forced start lies between the two versions, because they are in different ranges (rule P5). */
export function isAfterForce(version: StateVersion, before: StateVersion): boolean {
  return version.term - before.term >= TERMS_PER_RANGE / 2;
}

/** Returns the newer of two cluster state versions. */
export function newerVersion(a: StateVersion, b: StateVersion): StateVersion {
  return compareVersions(a, b) >= 0 ? a : b;
}

type Fields = Record<string, unknown>;

/**
 * Returns whether the value is a duration of at most one day, so that a damaged value cannot block a cluster
 * permanently.
 */
function isValidDuration(value: unknown): value is number {
  return typeof value === 'number' && value >= 0 && value <= 86_400_000;
}

/**
 * Validates a version that comes from a peer, the arbiter or the disk. Like the other parsers in this file, it returns
 * null if the value is invalid.
 */
export function parseStateVersion(value: unknown): StateVersion | null {
  if (!isRecord(value)) return null;
  const { term, revision } = value;
  if (!Number.isSafeInteger(term) || !Number.isSafeInteger(revision)) return null;
  if ((term as number) < -1 || (revision as number) < 0 || (term as number) > 2 ** 47) return null;
  return { term: term as number, revision: revision as number };
}

export function parseVoter(value: unknown): Voter | null {
  if (!isRecord(value)) return null;
  const { name, storageId } = value;
  return isText(name) && isText(storageId) && /^[0-9a-f]{32}$/.test(storageId) ? { name, storageId } : null;
}

function parseVoters(value: unknown): Voter[] | null {
  if (!Array.isArray(value)) return null;
  const voters = value.map(parseVoter).filter((voter) => voter !== null);
  return voters.length === value.length && voters.length > 0 ? voters : null;
}

function parsePlacement(value: unknown): Placement | null {
  if (!isRecord(value)) return null;
  const { node, state, why, isLetGo, watchdogMs } = value;
  const giver = value['giver'] === undefined ? undefined : parseSourceNode(value['giver']);
  const epoch = parseStateVersion(value['epoch']);
  if ((node !== null && !isText(node)) || epoch === null || (state !== 'run' && state !== 'halt')) return null;
  if (giver === null) return null;
  return {
    node,
    epoch,
    state,
    ...(Array.isArray(why) && why.every(isText) && { why }),
    ...(giver && { giver }),
    ...(isValidDuration(watchdogMs) && { watchdogMs }),
    ...(isLetGo === true && { isLetGo }),
  };
}

function parseSourceNode(value: unknown): MoveSource | null {
  if (!isRecord(value) || !isText(value['node'])) return null;
  const { node, relay, drainMs } = value;
  const epoch = parseStateVersion(value['epoch']);
  if (epoch === null) return null;
  if (relay === undefined) return { node, epoch };
  return { node, epoch, relay: relay === 'run' ? 'run' : 'halt', ...(isValidDuration(drainMs) && { drainMs }) };
}

/**
 * Parses the placement reasons. Safety does not depend on them, so an invalid entry is skipped without rejecting the
 * cluster state.
 */
function parseReasons(value: unknown): Record<string, PlacementReason> | undefined {
  if (!isRecord(value)) return undefined;
  const reasons: Record<string, PlacementReason> = {};
  for (const [key, found] of Object.entries(value)) {
    if (!isRecord(found)) continue;
    const { cause, text, from, isUnhurried } = found;
    if (!isText(cause) || !isText(text)) continue;
    reasons[key] = { cause, text, ...(isText(from) && { from }), ...(isUnhurried === true && { isUnhurried }) };
  }
  return reasons;
}

function parseOverrides(value: unknown): OperatorOverrides | null {
  if (!isRecord(value) || typeof value['clusterHalted'] !== 'boolean' || !isRecord(value['packages'])) return null;
  const { clusterHalted, haltedNodes, removedNodes } = value;
  if (!Array.isArray(haltedNodes) || !Array.isArray(removedNodes)) return null;
  if (!haltedNodes.every(isText) || !removedNodes.every(isText)) return null;
  if (!Object.values(value['packages']).every(isRecord)) return null;
  const packages = value['packages'] as OperatorOverrides['packages'];
  return { ...value, clusterHalted, haltedNodes, removedNodes, packages };
}

function parseFences(value: unknown): Record<string, FenceRecord> | null {
  if (!isRecord(value)) return null;
  const fences: Record<string, FenceRecord> = {};
  for (const [node, found] of Object.entries(value)) {
    if (!isRecord(found)) return null;
    const { state, by, cut } = found;
    if ((state !== 'due' && state !== 'done') || (by !== undefined && !Number.isSafeInteger(by))) return null;
    fences[node] = {
      state,
      ...(by !== undefined && { by: by as number }),
      ...((cut === 'power' || cut === 'storage') && { cut }),
    };
  }
  return fences;
}

function parseAppliedRevision(value: unknown): AppliedRevision | null {
  if (!isRecord(value) || parseStateVersion(value['since']) === null) return null;
  const { number, id, by, cause, trial, suspended } = value;
  const fits =
    Number.isSafeInteger(number) &&
    [id, by, cause].every(isText) &&
    hasValidTransition(value) &&
    (suspended === undefined || isValidSuspension(suspended)) &&
    (trial === undefined || (isRecord(trial) && isTexts(trial['nodes']) && isTexts(trial['packages'])));
  return fits ? (value as unknown as AppliedRevision) : null;
}

function hasValidTransition({ before, barred }: Fields): boolean {
  return (
    (before === undefined || (isRecord(before) && isText(before['digest']) && isText(before['id']))) &&
    (barred === undefined || isTexts(barred))
  );
}

function isValidSuspension(value: unknown): boolean {
  if (!isRecord(value) || !hasValidTransition(value)) return false;
  const { placements, packages, locks } = value;
  return (
    [packages, locks].every((all) => isRecord(all) && Object.values(all).every(isRecord)) &&
    isRecord(placements) &&
    Object.values(placements).every((placement) => parsePlacement(placement) !== null)
  );
}

function parseRestarts(value: unknown): Record<string, string> | null {
  return isRecord(value) && Object.values(value).every(isText) ? (value as Record<string, string>) : null;
}

function parseQuorumSwitch(value: unknown): NonNullable<ClusterState['toQuorum']> | null {
  if (!isRecord(value)) return null;
  const { nodes, leader } = value;
  return isTexts(nodes) ? { nodes, ...(isText(leader) && { leader }) } : null;
}

/**
 * Validates a cluster state, and returns null if it is invalid. Unknown fields in the stored operator overrides
 * are preserved.
 */
export function parseClusterState(value: unknown): ClusterState | null {
  if (!isRecord(value) || !isRecord(value['voters']) || !isRecord(value['placements'])) return null;
  const { voters, digest, overMs, alone } = value;
  const fences = value['fences'] === undefined ? undefined : parseFences(value['fences']);
  const file = value['file'] === undefined ? undefined : parseAppliedRevision(value['file']);
  const restarts = value['restarts'] === undefined ? undefined : parseRestarts(value['restarts']);
  const toQuorum = value['toQuorum'] === undefined ? undefined : parseQuorumSwitch(value['toQuorum']);
  if (file === null || restarts === null || toQuorum === null) return null;
  const version = parseStateVersion(value['version']);
  const next = parseVoters(voters['next']);
  const previous = voters['previous'] === undefined ? undefined : parseVoters(voters['previous']);
  const overrides = parseOverrides(value['orders']);
  if (version === null || version.term < 0 || next === null || previous === null || overrides === null) return null;
  if (!isText(digest) || fences === null || (overMs !== undefined && !isValidDuration(overMs))) return null;
  const placements: Record<string, Placement> = {};
  for (const [name, found] of Object.entries(value['placements'])) {
    const placement = parsePlacement(found);
    if (placement === null) return null;
    placements[name] = placement;
  }
  const who = previous === undefined ? { next } : { next, previous };
  const reasons = parseReasons(value['reasons']);
  const lentVoters = parseVoters(value['lentVoters']);
  const rest = {
    ...(lentVoters && { lentVoters }),
    ...(overMs !== undefined && { overMs }),
    ...(fences !== undefined && { fences }),
    ...(alone === true && { alone: true as const }),
    ...(toQuorum && { toQuorum }),
    ...(file && { file }),
    ...(restarts && { restarts }),
  };
  return { version, voters: who, placements, ...(reasons && { reasons }), orders: overrides, digest, ...rest };
}
