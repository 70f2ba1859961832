/** Tells whether a package that baton does not run is left to other software, such as keepalived during a cutover. */
import type { OperatorOverrides } from '../membership/cluster-state.js';
import { CUTOVER_LOCK_OWNER } from '../request.js';
import type { LocalPackageState } from '../world.js';

/**
 * `jobs` has the package's state on each node. The locks of `baton cutover` cover the times at which no node probes the
 * addresses: during their adoption, and after a hand-back.
 */
export function isLeftToOtherSoftware(
  jobs: readonly (Pick<LocalPackageState, 'state' | 'servedByOther'> | undefined)[],
  { locks = {} }: OperatorOverrides,
): boolean {
  if (jobs.some((job) => job?.servedByOther !== undefined)) return true;
  return Object.values(locks).some(({ owner }) => owner === CUTOVER_LOCK_OWNER);
}
