/**
 * Remembers which packages this node was allowed to serve, and until when, at the last evaluation of the virtual
 * IPs. While that stays the same, no new evaluation is needed.
 */

import { isDeepEqual } from '../../../base/equality.js';
import type { Ms } from '../../../base/time.js';
import type { NodeEnvironment } from '../../environment.js';
import { compareVersions, type StateVersion } from '../../membership/replication/cluster-state.js';
import type { PermissionToServePackages } from '../context.js';
import { hasMatchingPackageJob, jobNeedsAddresses } from './job.js';
import type { PermissionToServeSnapshot } from './state.js';

export function snapshotPermissionToServe({
  leaseEnd,
  may,
  heldByPeers = [],
  clusterState,
  isKept,
  unleased,
}: PermissionToServePackages): PermissionToServeSnapshot {
  return {
    leaseEnd,
    may,
    version: clusterState?.version ?? null,
    ...(heldByPeers.length > 0 && { heldByPeers }),
    ...(isKept && { isKept }),
    ...(unleased && { unleased }),
  };
}

/** Returns whether the saved permission to serve packages is still valid, which it is until its lease ends. */
export function isPermissionToServeUnexpired({ leaseEnd }: PermissionToServeSnapshot, now: Ms): boolean {
  return leaseEnd === null || now < leaseEnd;
}

export function isSamePermissionToServe(
  env: NodeEnvironment,
  { leaseEnd, may, heldByPeers = [], version, isKept, unleased }: PermissionToServeSnapshot,
  now: PermissionToServePackages,
): boolean {
  if ((leaseEnd === null) !== (now.leaseEnd === null) || !isSame(version, now.clusterState?.version ?? null)) {
    return false;
  }
  if ((isKept ?? false) !== (now.isKept ?? false) || unleased !== now.unleased) return false;
  if (!isDeepEqual(heldByPeers, now.heldByPeers ?? [])) return false;
  let isIdle = true;
  for (const name in may) {
    isIdle = false;
    if (!isSame(may[name]!, now.may[name] ?? null)) return false;
  }
  for (const name in now.may) if (may[name] === undefined) return false;
  // A lease extension matters only if a package may be served, or keeps its addresses while its programs stop.
  return leaseEnd === now.leaseEnd || (isIdle && !hasMatchingPackageJob(env, jobNeedsAddresses));
}

function isSame(first: StateVersion | null, second: StateVersion | null): boolean {
  return first === null || second === null ? first === second : compareVersions(first, second) === 0;
}
