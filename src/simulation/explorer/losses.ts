/**
 * Decides which stored state the explorer may destroy without destroying a majority. That depends on what the disks
 * hold. Which nodes must then recover is decided without them, in `invariant/voter-history.ts`.
 */

import type { Network } from '../../../drivers/simulator/network/network.js';
import {
  ARBITER_VOTER_NAME,
  compareVersions,
  type ClusterState,
} from '../../core/membership/replication/cluster-state.js';
import { parseDurableRecord } from '../../core/membership/replication/durable.js';
import { isQuorum, voterNames } from '../../core/membership/voters/quorum.js';

/** The arbiter's state as a voter: the cluster has none, it is unavailable, or it will vote. */
type ArbiterAvailability = 'none' | 'dead' | 'there';

/** The state that a voter has stored on disk. */
interface StoredVoterState {
  /** The voter's name and storage ID, such as `alpha/7f…`. */
  voter: string;
  document: ClusterState | null;
}

function storedAtNode({ daemons }: Network, node: string): StoredVoterState | null {
  const { disk, losesDisk } = daemons.get(node)!;
  if (losesDisk || disk.text === null || disk.read().damaged) return null;
  const record = parseDurableRecord(JSON.parse(disk.text));
  return record === null ? null : { voter: `${node}/${record.storageId}`, document: record.document };
}

function newestState(documents: readonly (ClusterState | null | undefined)[]): ClusterState | null {
  const found = documents.filter((one): one is ClusterState => one != null);
  return found.sort((a, b) => compareVersions(b.version, a.version))[0] ?? null;
}

/** Returns what the arbiter has stored, or null if there is no arbiter or it has lost its data. */
function storedAtArbiter({ arbiter, sharedDisk }: Network): StoredVoterState | null {
  const storageId = arbiter?.record?.storageId ?? sharedDisk?.storageId;
  if (storageId === undefined) return null;
  return {
    voter: `${ARBITER_VOTER_NAME}/${storageId}`,
    document: arbiter?.record?.document ?? sharedDisk?.clusterState ?? null,
  };
}

function arbiterAvailability({ arbiter, sharedDisk }: Network, votes: boolean): ArbiterAvailability {
  if (arbiter === null && sharedDisk === null) return 'none';
  return votes ? 'there' : 'dead';
}

/** Returns whether these voters form a quorum according to the given cluster state. */
function formsQuorum(kept: readonly (StoredVoterState | null)[], clusterState: ClusterState | null): boolean {
  if (clusterState === null) return false;
  const voters = new Set(kept.map((one) => one?.voter));
  return isQuorum(clusterState.voters, (voter) => voters.has(voter));
}

/**
 * Returns whether the cluster can survive the loss of the node's disk without an operator. It returns false if the
 * daemon keeps running, because the voters may change before it restarts. It also returns false if the loss breaks the
 * quorum of the newest cluster state (with or without this disk), or of a voter set that a coordinator may still create
 * while it considers the node alive.
 */
export function isSafeToInjectDiskLoss(network: Network, node: string): boolean {
  if (network.daemons.get(node)?.runs !== true || network.sharedDisk?.corruptBlocks.includes(node) === true) {
    return false;
  }
  const others = [...network.daemons.keys()].filter((name) => name !== node);
  const byArbiter = storedAtArbiter(network);
  const left = [...others.map((name) => storedAtNode(network, name)), byArbiter];
  const all = [...left, storedAtNode(network, node)];
  const newest = newestState(all.map((one) => one?.document));
  const whole = others.filter((name) => storedAtNode(network, name) !== null);
  if (newest === null || mayBeOutvoted(network, whole, newest, arbiterAvailability(network, byArbiter !== null))) {
    return false;
  }
  return [all, left].every((kept) => formsQuorum(left, newestState(kept.map((one) => one?.document))));
}

/**
 * Returns whether the cluster can recover if the node's block on the shared arbiter disk is corrupted. That requires
 * the node to know the block's contents, and to be a voter so that it rewrites the block.
 */
export function isSafeToCorruptArbiterBlock(network: Network, node: string): boolean {
  if (network.sharedDisk === null || network.daemons.get(node)?.runs !== true) return false;
  const kept = storedAtNode(network, node);
  return kept?.document?.voters.next.some((voter) => `${voter.name}/${voter.storageId}` === kept.voter) === true;
}

/**
 * Returns whether a corrupt block will never be rewritten because its node is no longer a voter. An operator must then
 * reinitialize the disk.
 */
export function hasUnrepairableArbiterBlock(network: Network): boolean {
  const kept = [...network.daemons.keys()].map((name) => storedAtNode(network, name));
  const voters = newestState(kept.map((one) => one?.document))?.voters.next ?? [];
  return network.sharedDisk?.corruptBlocks.some((name) => !voters.some((voter) => voter.name === name)) === true;
}

/** Returns whether etcd may lose its data, which is the case if the nodes alone form a quorum. */
export function isSafeToEraseArbiter(network: Network): boolean {
  const kept = [...network.daemons.keys()].map((name) => storedAtNode(network, name));
  const all = [...kept, storedAtArbiter(network)];
  return [kept, all].every((some) => formsQuorum(kept, newestState(some.map((one) => one?.document))));
}

/**
 * Returns whether a coordinator that sees the given nodes would create a voter set in which the surviving nodes lack a
 * majority. Rules V1 and V2 make the responding nodes the voters, so the set may include nodes that are about to die,
 * and omit survivors that the coordinator does not see yet. `present` lists the current voters.
 */
export function wouldSurvivorsLoseMajority(
  visible: readonly string[],
  core: readonly string[],
  present: readonly string[],
  arbiter: ArbiterAvailability,
): boolean {
  const ours = visible.filter((name) => core.includes(name)).length;
  const others = visible.length - ours;
  if (ours !== others) return ours < others;
  // With an even number of nodes, the coordinator adds the arbiter or one offline node as a tie-breaking voter. With an
  // arbiter, the survivors therefore lose only if it is dead.
  if (arbiter !== 'none') return arbiter === 'dead';
  const lost = present.filter((name) => !visible.includes(name)).sort()[0];
  return lost === undefined || !core.includes(lost);
}

/** Returns, for each coordinator among the survivors, the nodes that it sees, including itself. */
function nodesSeenByCoordinators({ daemons }: Network, core: readonly string[]): string[][] {
  return core.flatMap((name) => {
    const status = daemons.get(name)!.status();
    if (status?.membership?.role !== 'coordinator') return [];
    const peers = status.peers.filter(({ health }) => health === 'alive' || health === 'suspect');
    return [[name, ...peers.map(({ node }) => node)]];
  });
}

/**
 * Returns whether a surviving coordinator may still create a voter set that outvotes the survivors. With `quorum:
 * none`, it creates no voter sets.
 */
function mayBeOutvoted(
  network: Network,
  core: readonly string[],
  { voters, orders: overrides, alone }: ClusterState,
  arbiter: ArbiterAvailability,
): boolean {
  const isEntitled = (name: string): boolean => !overrides.removedNodes.includes(name);
  const present = voterNames(voters.next).filter((name) => name !== ARBITER_VOTER_NAME && isEntitled(name));
  const views = nodesSeenByCoordinators(network, core).map((visible) => visible.filter(isEntitled));
  return alone !== true && views.some((visible) => wouldSurvivorsLoseMajority(visible, core, present, arbiter));
}
