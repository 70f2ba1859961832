/** Determines what the cluster does when a node reports that a package's programs have failed there (rule R6). */

import type { LocalPackageState } from '../../environment.js';
import {
  compareVersions,
  formatStateVersion,
  type OperatorOverrides,
} from '../../membership/replication/cluster-state.js';
import type { Reason } from '../../reporting/reason.js';
import type { ClusterSnapshot, Reports } from '../state.js';

/**
 * Returns the failure that the package's node reports for the current placement. A failure in an earlier epoch does not
 * count, because the package has been placed again since.
 */
export function failureInCurrentPlacement(
  { clusterState, nodes }: Reports,
  name: string,
): LocalPackageState['failure'] {
  const placement = clusterState.placements[name];
  const job = nodes[placement?.node ?? '']?.jobs[name];
  if (job?.failure === undefined || job.epoch === null) return undefined;
  return compareVersions(job.epoch, placement!.epoch) === 0 ? job.failure : undefined;
}

/** Returns whether a program exited with code 1 and the package has not yet been both disabled and stopped for that. */
export function mustDisableFailedPackage(snapshot: Reports, name: string): boolean {
  if (failureInCurrentPlacement(snapshot, name) !== 'everywhere') return false;
  const { placements, orders: overrides } = snapshot.clusterState;
  const { state, epoch } = placements[name]!;
  return state === 'run' || overrides.packages[name]?.failedIn !== formatStateVersion(epoch);
}

/**
 * Returns the operator overrides with the failed packages disabled. The version of the failed placement is recorded, so
 * that an operator can enable a package while its node still reports that failure.
 */
export function withFailedPackagesDisabled(snapshot: ClusterSnapshot, overrides: OperatorOverrides): OperatorOverrides {
  const failed = snapshot.packages.filter(({ name }) => mustDisableFailedPackage(snapshot, name));
  if (failed.length === 0) return overrides;
  const packages = { ...overrides.packages };
  for (const { name } of failed) {
    const failedIn = formatStateVersion(snapshot.clusterState.placements[name]!.epoch);
    packages[name] = { ...packages[name], enabled: false, failedIn };
  }
  return { ...overrides, packages };
}

export function whyDisabledByFailure({ clusterState }: Reports, name: string): Reason {
  return { code: 'program-failed-everywhere', node: clusterState.placements[name]!.node!, package: name };
}

/**
 * Returns whether the package was disabled because a program failed. It uses the cluster state, which outlives the
 * daemon that reported the failure.
 */
export function isDisabledByFailure(
  { clusterState: { orders: overrides, placements } }: Pick<Reports, 'clusterState'>,
  name: string,
): boolean {
  const { enabled, failedIn } = overrides.packages[name] ?? {};
  return enabled === false && placements[name] !== undefined && failedIn === formatStateVersion(placements[name].epoch);
}

/**
 * Finds a stop of the package that is incomplete on its node. Returns null if that node is unreachable or reports no
 * such problem.
 */
export function findIncompleteStop({ clusterState, nodes }: Reports, name: string): Reason | null {
  const node = clusterState.placements[name]?.node ?? '';
  const { health, jobs } = nodes[node] ?? {};
  return (health === 'alive' || health === 'suspect') && jobs![name]?.isUnclean
    ? { code: 'unclean', node, package: name }
    : null;
}
