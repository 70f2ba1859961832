/** The arbiter that a cluster file names. */
import type { Arbiter, Cluster } from './cluster.js';

export function arbiterOf({ quorum }: Cluster): Arbiter | undefined {
  return typeof quorum === 'object' ? quorum.arbiter : undefined;
}
