/**
 * A node cannot be named `arbiter`, because faults, the simulator and `baton why` use that word for the tie-breaker. batond itself
 * calls the tie-breaker `@arbiter`, so a cluster that already has such a node still starts and accepts other changes.
 */

import type { Cluster } from '../../base/cluster.js';
import { ClusterFileError, type ConfigFinding } from '../problem.js';

const RESERVED = 'arbiter';
const REASON = `the node name ${RESERVED} is reserved, because commands such as baton what-if and baton why use it for the tie-breaker`;

/** Returns why the cluster's node names are not acceptable, or null if they are. */
export function reservedNodeNameProblem({ nodes }: Cluster): string | null {
  if (!nodes.some(({ name }) => name === RESERVED)) return null;
  return `${REASON}; rename the node (in a running cluster, remove the node and add it again under another name)`;
}

export function checkReservedNames(cluster: Cluster): ConfigFinding[] {
  const text = reservedNodeNameProblem(cluster);
  return text === null ? [] : [{ path: ['nodes', RESERVED], atKey: true, text, failsCheck: true }];
}

class ReservedNodeName extends ClusterFileError {
  constructor() {
    super('', []);
    this.message = `${REASON}; change the host name, or choose another node name with --node`;
  }
}

/** Throws ClusterFileError if a node that is being added to a file has the reserved name. */
export function assertNodeNameNotReserved(node: string): void {
  if (node === RESERVED) throw new ReservedNodeName();
}
