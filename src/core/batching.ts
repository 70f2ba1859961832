/**
 * Keeps the cost of many packages linear. One evaluation looks at every package, and the number of check results,
 * program reports and chunks of the cluster state also grows with the packages. A large cluster therefore only records
 * such inputs as they arrive, and evaluates once for a whole batch.
 */
import type { Package } from '../config/cluster.js';
import type { Ms } from './input.js';

/** Up to this many packages, an evaluation is so cheap that every input gets its own, without any delay. */
const UNBATCHED_PACKAGES_MAX = 20;
/** An evaluation takes roughly a tenth of this time for each package, which leaves the engine free to renew its lease. */
const BATCH_INTERVAL_PER_PACKAGE_MS: Ms = 0.3;

export function usesBatching({ packages }: { packages: readonly Package[] }): boolean {
  return packages.length > UNBATCHED_PACKAGES_MAX;
}

/** Returns the shortest time between two batches of check results and program reports, or 0 if they are not batched. */
export function batchIntervalMs(cluster: { packages: readonly Package[] }): Ms {
  return usesBatching(cluster) ? cluster.packages.length * BATCH_INTERVAL_PER_PACKAGE_MS : 0;
}
