/**
 * Implements the prepared move (rule C7). The receiving node stores the order before the source node releases the
 * package, so that clients never wait for a disk write.
 *
 *   source          serves ──────────────────────────learns of the commit──▶ releases, confirms
 *   cluster state   names both ──stored by the receiver──▶ │                            │
 *   receiver                                                                            └─learns of the commit──▶ starts
 *
 * A node obeys a cluster state only after it learns that the state is committed (rules N3, N5), so the coordinator
 * sequences the move by when it notifies each node. A new coordinator finds both nodes in the cluster state and does
 * the same. The source node is the placement's `giver`. A failover from a dead node uses the same move, in which the end
 * of the source's leases counts as its release. The coordinator lists a move as `prepared` once the receiver has stored
 * it, and as `given` once the source has released it.
 */
import { memoizeByObject } from '../../base/computed-once.js';
import {
  compareVersions,
  formatStateVersion,
  type ClusterState,
  type Placement,
  type StateVersion,
} from '../replication/cluster-state.js';
import { isRecordOnDisk } from '../replication/durable.js';
import { needsFence } from '../fencing/fence.js';
import { relayedMoves } from './relayed-move.js';
import { otherNodeNames, type CoordinatorState, type MembershipContextWithoutActions } from '../state.js';
import { findPackage, isListed } from '../../base/lookup.js';
import { moveOf, hasMoveInProgress } from './move.js';

interface Handover {
  name: string;
  epoch: StateVersion;
  /** Identifies the move by package and epoch, so that a later placement counts as a different move. */
  key: string;
  source: string;
  receiver: string | null;
}

const NONE: readonly Handover[] = [];

/**
 * Lists the prepared moves in a cluster state, without the relayed ones. The result is cached, because it is needed for every message and is
 * usually empty.
 */
const handoversIn = memoizeByObject(({ placements }: ClusterState): readonly Handover[] => {
  const found = Object.entries(placements).flatMap(([name, placement]) => {
    const move = moveOf(placement);
    if (move.is !== 'prepared') return [];
    const { node: receiver, epoch } = placement;
    return { name, epoch, key: keyOf(name, epoch), source: move.source.node, receiver };
  });
  return found.length === 0 ? NONE : found;
});

function keyOf(name: string, epoch: StateVersion): string {
  return `${name} ${formatStateVersion(epoch)}`;
}

function handovers({ state }: MembershipContextWithoutActions): readonly Handover[] {
  const { document } = state.record;
  return document === null ? NONE : handoversIn(document);
}

/**
 * Returns whether the package may use a prepared move, in which the old node serves until the new one is ready. The
 * package must have only addresses, which the nftables gate keeps from answering on two nodes even if one is late.
 * Every known node must support prepared moves, because any of them may become coordinator. `quorum: none` is excluded,
 * because either node may continue alone in the middle of the move.
 */
export function canPrepareHandover({ env, state }: MembershipContextWithoutActions, name: string): boolean {
  const candidate = findPackage(env.cluster, name);
  if (state.kind !== 'voting' || candidate === undefined || needsFence(env, state, candidate)) return false;
  if (candidate.resources.some(({ kind }) => kind !== 'address')) return false;
  return otherNodeNames(env).every((node) => {
    const { header = null, abilities } = state.peers[node] ?? {};
    return header === null || abilities?.handsOver === true;
  });
}

/**
 * Returns the newest version that the coordinator may report as committed to that node. During a package move, this
 * holds each node back until it is its turn to act.
 */
export function commitVersionToReportToNode(
  context: MembershipContextWithoutActions,
  election: CoordinatorState,
  node: string,
): StateVersion {
  let known = election.committed;
  const stopBefore = (epoch: StateVersion): void => {
    if (compareVersions(known, epoch) >= 0) known = { term: epoch.term, revision: epoch.revision - 1 };
  };
  for (const { key, receiver, epoch, source } of handovers(context)) {
    if (node === source && !isListed(election.prepared, key)) stopBefore(epoch);
    if (node === receiver && !isListed(election.given, key)) stopBefore(epoch);
  }
  // A node that was downgraded during a relayed move would take it for a prepared one, and start too early.
  const { peers, record } = context.state;
  if (record.document !== null && peers[node]?.abilities.knowsRelays === false)
    for (const [, move] of relayedMoves(record.document)) if (move.node === node) stopBefore(move.epoch);
  for (const withheld of election.withheld) if (withheld.node === node) stopBefore(withheld.epoch);
  return known;
}

/**
 * Abandons a package move whose destination node was never told to start, because the next cluster state places the
 * package elsewhere without waiting for that node. Until it has stored the next state, that node must not learn that
 * the earlier one was committed, or it would start the package.
 */
export function abandonHandover(
  election: CoordinatorState,
  document: ClusterState,
  name: string,
  next: Placement,
  until: StateVersion,
): void {
  const present = document.placements[name];
  if (!hasMoveInProgress(present) || present.node === null || present.node === next.node) return;
  if (!mayNewOwnerHaveStartedPackage(election, document, name))
    election.withheld.push({ node: present.node, epoch: present.epoch, until });
}

/**
 * Returns whether the receiver may have started the package. It cannot have if this coordinator began the move and has
 * not notified it. The destination node of a relayed move needs no notice from the coordinator (rule M7).
 */
export function mayNewOwnerHaveStartedPackage(
  election: CoordinatorState,
  document: ClusterState,
  name: string,
): boolean {
  const placement = document.placements[name]!;
  if (moveOf(placement).is !== 'prepared') return true;
  const { epoch } = placement;
  const isFromEarlierCoordinator = epoch.term !== document.version.term;
  return isFromEarlierCoordinator || isListed(election.given, keyOf(name, epoch));
}

/**
 * Advances the package moves in progress, and returns the other nodes that must be notified now. `hasReleased` returns
 * whether the source node has released the package, lost its lease or been fenced (rule C6).
 */
export function advanceHandovers(
  context: MembershipContextWithoutActions,
  election: CoordinatorState,
  hasReleased: (name: string, source: string) => boolean,
): string[] {
  const { env, state } = context;
  const hasStored = (node: string | null, version: StateVersion): boolean => {
    if (node === env.self.name) return isRecordOnDisk(state);
    const stored = election.answered[node ?? '']?.version;
    return stored !== undefined && compareVersions(stored, version) >= 0;
  };
  if (election.withheld.length > 0)
    election.withheld = election.withheld.filter(({ node, until }) => !hasStored(node, until));
  const present = handovers(context);
  if (election.prepared.length + election.given.length > 0) {
    const keys = new Set(present.map(({ key }) => key));
    const isPresent = (key: string): boolean => keys.has(key);
    election.prepared = election.prepared.filter(isPresent);
    election.given = election.given.filter(isPresent);
  }
  const prepared: string[] = [];
  const given: string[] = [];
  const due: (string | null)[] = [];
  for (const { name, key, receiver, epoch, source } of present) {
    if (compareVersions(election.committed, epoch) < 0) continue;
    if (hasStored(receiver, epoch) && !isListed(election.prepared, key)) {
      prepared.push(key);
      due.push(source);
    }
    if (!isListed(election.given, key) && hasReleased(name, source)) {
      given.push(key);
      due.push(receiver);
    }
  }
  if (due.length === 0) return [];
  election.prepared = [...election.prepared, ...prepared];
  election.given = [...election.given, ...given];
  return otherNodeNames(env).filter((node) => due.includes(node));
}

/**
 * Returns the placement that gives a package back to its source node, or null if that is not possible. A source that
 * was not yet notified keeps its epoch and serves without a gap.
 */
export function placementRevertedToSourceNode(
  election: CoordinatorState,
  document: ClusterState,
  name: string,
  next: StateVersion,
): Placement | null {
  const placement = document.placements[name]!;
  const move = moveOf(placement);
  if (move.is !== 'prepared' || mayNewOwnerHaveStartedPackage(election, document, name)) return null;
  const wasNotified = isListed(election.prepared, keyOf(name, placement.epoch));
  return { node: move.source.node, epoch: wasNotified ? next : move.source.epoch, state: 'run' };
}

/**
 * Returns the cluster state without the source nodes of finished moves, so that a later coordinator need not ask them.
 * Returns null if no move has finished. `runs` returns whether the receiver reports the package as running.
 */
export function withoutFinishedHandovers(
  election: CoordinatorState,
  document: ClusterState,
  runs: (name: string, node: string) => boolean,
): ClusterState | null {
  const placements = { ...document.placements };
  let isChanged = false;
  for (const { name, key, receiver } of handoversIn(document)) {
    if (receiver === null || !isListed(election.given, key) || !runs(name, receiver)) continue;
    const { giver, ...placement } = placements[name]!;
    placements[name] = placement;
    isChanged = true;
  }
  return isChanged ? { ...document, placements } : null;
}
