/**
 * Ties leases to the configuration file under which they were granted. Another file may have longer leases or assign an
 * address to a different package, and nodes that have not restarted yet still hold its leases. A coordinator whose
 * cluster state belongs to another file therefore grants and changes nothing until all those leases have certainly
 * expired (rule E8 with the longer expiry bound, T(L)). It then writes its own file into the cluster state.
 *
 *   elected ──E9: state unchanged──▶ committed ──oldLeasesEnd──▶ local digest and T(L) ──▶ committed: grants
 *
 * This procedure is for manually edited files. A file applied with `baton apply` needs no waiting (see `apply-config.ts`
 * and the reconfig stage).
 */

import type { Timing } from '../../../base/cluster.js';
import {
  compareRevisions,
  revisionNumber,
  runsRevision,
  type Revision,
  type ConfigTextId,
} from '../../../base/configured/revision.js';
import { leaseMs, safeWaitForLeaseExpiryMs } from '../../../base/lease-duration.js';
import type { Ms } from '../../../base/time.js';
import type { NodeEnvironment } from '../../environment.js';
import { watchdogTimeoutForPlacement } from '../fencing/exclusive.js';
import { compareVersions, type ClusterState, type StateVersion } from '../replication/cluster-state.js';
import { withRevisionResumed, withRevisionSuspended } from '../replication/suspended-revision.js';
import type { MembershipState } from '../state.js';

/** Returns T(L) for these timing settings: the time after which the longest lease has certainly expired. */
function leaseExpiryBoundMs(timing: Timing): Ms {
  return safeWaitForLeaseExpiryMs(leaseMs(timing), timing);
}

export function localConfigDigestAndLeaseExpiry({
  cluster,
}: NodeEnvironment): Required<Pick<ClusterState, 'digest' | 'overMs'>> {
  return { digest: cluster.digest, overMs: leaseExpiryBoundMs(cluster.timing) };
}

/**
 * Returns the cluster state without the placements, orders and locks of anything that this node's configuration no
 * longer lists.
 */
export function withoutRemovedPackages({ cluster }: NodeEnvironment, clusterState: ClusterState): ClusterState {
  const named = new Set(cluster.packages.map(({ name }) => name));
  const ofNamed = <T>(all: Record<string, T>): Record<string, T> =>
    Object.fromEntries(Object.entries(all).filter(([name]) => named.has(name)));
  const overrides = { ...clusterState.orders, packages: ofNamed(clusterState.orders.packages) };
  if (overrides.locks) {
    const keys = [...[...named].map((name) => `package ${name}`), ...cluster.nodes.map(({ name }) => `node ${name}`)];
    overrides.locks = Object.fromEntries(Object.entries(overrides.locks).filter(([key]) => keys.includes(key)));
  }
  return { ...clusterState, placements: ofNamed(clusterState.placements), orders: overrides };
}

/**
 * Returns the cluster state adapted to this node's configuration. If revisions are in use, that configuration becomes
 * the next revision, so that all nodes activate it, unless it is older than the cluster state's revision (rule F15).
 */
export function adaptClusterStateToLocalConfig(env: NodeEnvironment, stored: ClusterState): ClusterState {
  const clusterState = withRevisionResumed(stored);
  const { packages, fence } = env.cluster;
  const { orders: overrides, placements: remaining } = withoutRemovedPackages(env, clusterState);
  const placements = { ...remaining };
  delete overrides.kept;
  // If the new configuration no longer allows a package on its node, remove the placement, since that node stops
  // serving when its lease expires. With `fence: none` nothing blocks its addresses then, so the node has to confirm
  // the stop instead.
  if (fence !== 'none') {
    for (const { name, nodes, exclusive } of packages) {
      const placement = placements[name];
      if (!exclusive && placement?.node != null && placement.state === 'run' && !nodes.includes(placement.node)) {
        placements[name] = { node: null, epoch: placement.epoch, state: 'run' };
      }
    }
  }
  // The package's owner may be running either configuration, so a watchdog counts only if both have one, and then with
  // the longer timeout.
  for (const [name, { watchdogMs: before, ...placement }] of Object.entries(placements)) {
    if (before === undefined) continue;
    const { watchdogMs } = watchdogTimeoutForPlacement(env.cluster, name);
    placements[name] = watchdogMs ? { ...placement, watchdogMs: Math.max(before, watchdogMs) } : placement;
  }
  const adapted = { ...clusterState, ...localConfigDigestAndLeaseExpiry(env), placements, orders: overrides };
  if (hasOlderFile(env, clusterState)) return withRevisionSuspended(clusterState, adapted);
  const resumes = stored.file?.suspended !== undefined && runsRevision(env.file, stored.file);
  return resumes ? adapted : { ...adapted, ...ownRevision(env, clusterState) };
}

/** Returns whether a coordinator has to adapt the cluster state to its configuration. */
export function needsAdaptingToLocalConfig(env: NodeEnvironment, clusterState: ClusterState): boolean {
  if (!matchesLocalConfig(env, clusterState)) return true;
  return clusterState.file?.suspended !== undefined && !hasOlderFile(env, clusterState);
}

/**
 * Returns whether this node's file precedes the cluster state's revision. That includes a node that rolled back on its
 * own (rule F7) from a revision that then passed its probation.
 */
function hasOlderFile({ file }: NodeEnvironment, { file: applied }: ClusterState): boolean {
  if (applied === undefined) return false;
  const order = compareRevisions(applied, file.revision);
  return order > 0 || (order === 0 && file.departs === 'went-back' && applied.trial === undefined);
}

/** Rule F15: returns the revision in whose place the cluster serves with this node's older file, or null. */
export function suspendedRevision(
  env: NodeEnvironment,
  { record: { document: clusterState } }: MembershipState,
): Revision | null {
  if (clusterState?.file?.suspended === undefined || needsAdaptingToLocalConfig(env, clusterState)) return null;
  const { number, since, id } = clusterState.file;
  return { number, since, id };
}

/**
 * Returns the revision that the next version of the cluster state will introduce. `known` is the newest revision that
 * this node knows of from elsewhere.
 */
export function nextConfigRevision(
  { version, file }: ClusterState,
  known: Revision | null | undefined,
  id: ConfigTextId,
): Revision {
  const number = Math.max(revisionNumber(known), revisionNumber(file)) + 1;
  return { number, since: { term: version.term, revision: version.revision + 1 }, id };
}

function ownRevision({ file, self }: NodeEnvironment, clusterState: ClusterState): Pick<ClusterState, 'file'> {
  if (file.revision === null && clusterState.file === undefined) return {};
  const revision = nextConfigRevision(clusterState, file.revision, file.id);
  const why = file.departs === 'went-back' && { why: 'no coordinator could be elected with the new configuration' };
  return { file: { ...revision, by: self.name, cause: why ? 'went-back' : 'own-file', ...why } };
}

/**
 * Rule F4: returns the addresses that a configuration change moves to another package, and that this node may not bring
 * up yet. The list is empty on a node that still runs the previous configuration.
 */
export function addressesBlockedByConfigChange(
  env: NodeEnvironment,
  clusterState: ClusterState | null,
): readonly string[] {
  return (matchesLocalConfig(env, clusterState) && clusterState?.file?.barred) || NONE;
}

const NONE: readonly string[] = [];

/** Returns whether leases granted under this cluster state belong to this node's configuration. */
export function matchesLocalConfig({ cluster }: NodeEnvironment, clusterState: ClusterState | null): boolean {
  return clusterState?.digest === cluster.digest;
}

/**
 * Returns whether the coordinator may grant leases now. A cluster state that names its configuration file must be
 * committed first. Otherwise the next coordinator might not know of that file, and would wait only as long as the
 * previous file's leases last.
 */
export function mayGrantLeases(
  env: NodeEnvironment,
  { committed, before }: { committed: StateVersion; before: ClusterState | null },
  clusterState: ClusterState | null,
): boolean {
  if (clusterState === null || committed.term !== clusterState.version.term || !matchesLocalConfig(env, clusterState)) {
    return false;
  }
  return matchesLocalConfig(env, before) || compareVersions(committed, clusterState.version) >= 0;
}

/**
 * Returns the time after which leases under this cluster state have certainly expired. It is computed for both the
 * state's configuration and this node's, and the longer time is used.
 */
export function maxLeaseExpiryMs({ cluster }: NodeEnvironment, clusterState: ClusterState | null): Ms {
  return Math.max(leaseExpiryBoundMs(cluster.timing), clusterState?.overMs ?? 0);
}

/**
 * Returns whether the cluster state names a revision that this node has yet to activate. A coordinator first tries to
 * fetch it.
 */
export function isConfigRevisionPendingLocally(env: NodeEnvironment, { record, fitness }: MembershipState): boolean {
  const { document: clusterState } = record;
  return (
    clusterState !== null &&
    hasOlderFile(env, clusterState) &&
    compareRevisions(clusterState.file, fitness.unfetchedRevision) !== 0
  );
}
