/** Builds the part of a node's status from which the client detects moves. */

import type { NodeStatus, PackageStatus, PeerStatus } from '../../src/core/status.js';
import { emptyNodeStatus } from '../cli/bare-status.js';

/**
 * Returns gamma's status. `web` gives that package's state, node and cause, as in `running beta operator`. `db` runs on
 * alpha and `mail` on gamma.
 */
export function nodeStatusWithWeb(web: string, alpha: Partial<PeerStatus> = {}): NodeStatus {
  const one = (name: string, words: string) => {
    const [state, node = null, cause = 'first-placement'] = words.split(' ');
    return { name, state, node, reasons: [{ cause, text: '' }] } as PackageStatus;
  };
  return {
    ...emptyNodeStatus,
    node: 'gamma',
    peers: [{ node: 'alpha', health: 'alive', since: 0, ...alpha }],
    packages: [one('web', web), one('db', 'running alpha'), one('mail', 'running gamma')],
  };
}
