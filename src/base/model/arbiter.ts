/** Returns the arbiter that the configuration names, if any. */

import type { Arbiter, Cluster } from '../cluster.js';

export function configuredArbiter({ quorum }: Cluster): Arbiter | undefined {
  return typeof quorum === 'object' ? quorum.arbiter : undefined;
}
