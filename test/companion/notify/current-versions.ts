/** Simulated daemons announce a fixed version, for which a notifier would follow the rules of a rolling upgrade. */

import { packageVersion } from '../../../src/config/version.js';
import type { NodeStatus } from '../../../src/core/status.js';

/** Returns the status as it is once all nodes run this version. */
export function withCurrentVersions(status: NodeStatus): NodeStatus {
  return { ...status, peers: status.peers.map((peer) => ({ ...peer, version: packageVersion() })) };
}
