/** Tells whether a package that baton does not run is left to other software, such as keepalived during a cutover. */
import type { OperatorOverrides } from '../membership/cluster-state.js';
import { CUTOVER_LOCK_OWNER } from '../request.js';
import type { LocalPackageState } from '../environment.js';

/**
 * `job` is the package's state on this node, which is named `self`. After `baton cutover --back`, the remaining nodes
 * do not probe the addresses, and know of the hand-back only from their locks.
 */
export function isLeftToOtherSoftware(
  self: string,
  job: LocalPackageState | undefined,
  { locks }: OperatorOverrides,
): boolean {
  return job?.servedByOther !== undefined || locks?.[`node ${self}`]?.owner === CUTOVER_LOCK_OWNER;
}
