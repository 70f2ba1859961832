/** Lists the checks that a package's configuration can make a node run. */

import type { HealthCheck, Package } from '../base/cluster.js';

/** Returns the health checks and the outside checks, which have the same privileges and can hold the same secrets. */
export function configuredChecks({ checks = [], reachability }: Package): Pick<HealthCheck, 'target' | 'nodes'>[] {
  return [...checks, ...(reachability?.checks ?? [])];
}
