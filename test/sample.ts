/** Chooses the part of a long list that a test plays. Another seed chooses another part. */

import { createHash } from 'node:crypto';
import { repetitions } from './repetitions.js';
import { SEED } from './seed.js';

/** Returns the items in an order that depends only on the seed and on their names. */
export function inSeededOrder<T>(items: readonly T[], nameOf: (item: T) => string): T[] {
  const rank = (item: T): string =>
    createHash('sha256')
      .update(`${SEED} ${nameOf(item)}`)
      .digest('hex');
  return items.toSorted((a, b) => rank(a).localeCompare(rank(b)));
}

/** Returns all items, or the fraction of them that `BATON_REPEAT` gives. */
export function seededSample<T extends { name: string }>(items: readonly T[]): T[] {
  return inSeededOrder(items, ({ name }) => name).slice(0, repetitions(items.length));
}
