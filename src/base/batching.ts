/**
 * Keeps the cost of many packages linear. One evaluation looks at every package, and the number of check results,
 * program reports and chunks of the cluster state also grows with the packages. A node therefore only records such
 * inputs as they arrive, and evaluates once for a whole batch. Only the interval depends on the size of the cluster.
 */

import type { Package } from './cluster.js';
import type { Ms } from './time.js';

/** Evaluating ten packages takes roughly a tenth of this time, which leaves the engine free to renew its lease. */
const INTERVAL_PER_TEN_PACKAGES_MS: Ms = 3;

/** Returns the shortest time between two batches. It is rounded down, because a shorter timer costs more than it saves. */
export function batchIntervalMs({ packages }: { packages: readonly Package[] }): Ms {
  return Math.floor(packages.length / 10) * INTERVAL_PER_TEN_PACKAGES_MS;
}
