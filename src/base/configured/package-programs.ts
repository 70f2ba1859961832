/** Lists the configured programs of packages. */

import type { Cluster, Package, PackageProgram, PackageResource } from '../cluster.js';
import { memoizeByObject } from '../computed-once.js';

export function isProgram(resource: PackageResource): resource is PackageProgram {
  return 'commands' in resource;
}

/**
 * Returns the package's programs in start order. That is the configuration order, except that programs marked
 * `deferred` come last.
 */
export const programsInStartOrder = memoizeByObject(({ resources }: Package): readonly PackageProgram[] => {
  const all = resources.filter(isProgram);
  return [...all.filter(({ deferred }) => !deferred), ...all.filter(({ deferred }) => deferred)];
});

export const packagesWithPrograms = memoizeByObject(({ packages }: Cluster): readonly Package[] =>
  packages.filter((pkg) => programsInStartOrder(pkg).length > 0),
);
