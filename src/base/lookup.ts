/** Finds items in constant time, so that a loop over all packages or addresses stays linear. */

import type { Package } from './cluster.js';
import { memoizeByObject } from './computed-once.js';

const packagesByName = memoizeByObject(
  (packages: readonly Package[]) => new Map(packages.map((pkg) => [pkg.name, pkg])),
);

export function findPackage({ packages }: { packages: readonly Package[] }, name: string): Package | undefined {
  return packagesByName(packages).get(name);
}

const packageIndexes = memoizeByObject(
  (packages: readonly Package[]) => new Map(packages.map(({ name }, index) => [name, index])),
);

/** Returns the position of a package in the configuration, or -1 if there is no such package. */
export function packageIndex({ packages }: { packages: readonly Package[] }, name: string): number {
  return packageIndexes(packages).get(name) ?? -1;
}

/** A list up to this length is searched, which is cheaper than building a set. */
const SEARCHED_LENGTH_MAX = 16;
const asSet = memoizeByObject((list: readonly string[]) => new Set(list));

/** Works like `list.includes(item)`. The list must never be modified afterwards, because its index is cached. */
export function isListed(list: readonly string[], item: string): boolean {
  return list.length <= SEARCHED_LENGTH_MAX ? list.includes(item) : asSet(list).has(item);
}
