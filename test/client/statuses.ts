/** As much of a node's status as moves are read from. */
import type { NodeStatus, PackageStatus, PeerStatus } from '../../src/status.js';

/** Of gamma. `web`: state, node and cause, as in `running beta operator`. `db` runs on alpha, and `mail` on gamma. */
export function statusWith(web: string, alpha: Partial<PeerStatus> = {}): NodeStatus {
  const one = (name: string, words: string) => {
    const [state, node = null, cause = 'first-placement'] = words.split(' ');
    return { name, state, node, reasons: [{ cause, text: '' }] } as PackageStatus;
  };
  return {
    node: 'gamma',
    peers: [{ node: 'alpha', health: 'alive', since: 0, ...alpha }],
    packages: [one('web', web), one('db', 'running alpha'), one('mail', 'running gamma')],
  } as NodeStatus;
}
