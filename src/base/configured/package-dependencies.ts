/** Follows `dependsOn` between the packages of a configuration. */

import type { Package } from '../cluster.js';

/** Returns the package and all that it depends on, directly or indirectly. */
export function withDependencies(packages: readonly Package[], pkg: Package): Package[] {
  return closure(packages, pkg, (member, other) => member.dependsOn.includes(other.name));
}

/** Returns the package and all that depend on it, directly or indirectly. They move whenever it does. */
export function withDependents(packages: readonly Package[], pkg: Package): Package[] {
  return closure(packages, pkg, (member, other) => other.dependsOn.includes(member.name));
}

function closure(
  packages: readonly Package[],
  pkg: Package,
  leadsTo: (member: Package, other: Package) => boolean,
): Package[] {
  // The loop also visits the entries that it adds.
  const found = new Set([pkg]);
  for (const member of found) for (const other of packages) if (leadsTo(member, other)) found.add(other);
  return [...found];
}
