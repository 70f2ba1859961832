/** A problem that keeps this node from using its tie-breaker or etcd arbiter. */

import type { HostFinding } from '../finding.js';

export type ArbiterFinding = HostFinding<'error' | 'warning'>;
