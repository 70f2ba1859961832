/** Relates the faults in a status to the paths that they explain, and to the faults of an earlier status. */

import { crosses } from '../core/health/quality/suspects.js';
import type {
  FaultPlace,
  FaultyPathState,
  LinkFaultStatus,
  LinkQualityStatus,
  PathQualityStatus,
} from '../core/reporting/link-status.js';
import { isTargetPath, pathKey } from './measured-paths.js';

/** A path can be lossy and slow at once, which its `state` does not show. */
export function hasFault(path: PathQualityStatus, state: FaultyPathState): boolean {
  return path.state === state || (state === 'slow' && path.isDelayed === true);
}

/** Returns the faulty paths that the fault explains. The faults that are not located count as one. */
export function pathsOfFault(
  { paths, targetPaths = [], faults }: LinkQualityStatus,
  fault: LinkFaultStatus,
): PathQualityStatus[] {
  const { state = 'lossy' } = fault;
  const unlocated = new Set(faults.flatMap((it) => (it.kind === 'path' && it.state === state ? pathKey(it) : [])));
  const isExplained = (path: PathQualityStatus): boolean => {
    if (fault.kind === 'target') return path.to === fault.target;
    if (fault.kind === 'path') return unlocated.has(pathKey(path)) || pathKey(path) === pathKey(fault);
    // A round trip takes both directions.
    return (
      fault.kind === 'network' ||
      crosses(fault, path) ||
      (state === 'slow' && crosses(fault, { from: path.to, to: path.from }))
    );
  };
  const explained = [...paths, ...targetPaths].filter((path) => hasFault(path, state) && isExplained(path));
  // The round trip to a target has faults of its own, so it counts only if there is nothing else.
  const between = explained.filter((path) => !isTargetPath(path));
  return between.length > 0 ? between : explained;
}

/** Returns whether both places name one part. The sides of a trunk grow and shrink as hosts come and go. */
export function isSamePart(a: FaultPlace, b: FaultPlace): boolean {
  if (a.kind === 'interface' && b.kind === 'interface') return a.nic === b.nic;
  if (a.kind === 'switch' && b.kind === 'switch') return a.switch === b.switch;
  if (a.kind === 'target' && b.kind === 'target') return a.target === b.target;
  if (a.kind !== 'trunk' || b.kind !== 'trunk') return a.kind === 'network' && b.kind === 'network';
  const meets = (i: 0 | 1, j: 0 | 1): boolean => a.sides[i].some((nic) => b.sides[j].includes(nic));
  const [straight, crossed] = [
    [meets(0, 0), meets(1, 1)],
    [meets(0, 1), meets(1, 0)],
  ];
  return (straight.every(Boolean) && !crossed.some(Boolean)) || (crossed.every(Boolean) && !straight.some(Boolean));
}
