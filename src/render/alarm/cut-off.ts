/** Words the state of a node that has lost its peers and its ping targets together, while its links are still up. */

import type { NodeStatus } from '../../core/status.js';
import { abbreviateList } from '../text/words.js';

/** Returns a clause and the advice, or undefined if nothing suggests that the node is cut off. */
export function describeProbableCutOff({ node, nics, peers }: NodeStatus): { why: string; action: string } | undefined {
  const silent = nics.filter(({ isProbablyCutOff }) => isProbablyCutOff).map(({ name }) => name);
  if (silent.length === 0) return undefined;
  const lost = abbreviateList(peers.filter(({ health }) => health === 'lost').map((it) => it.node));
  return {
    why: `${node} is probably cut off from its network, because it lost its ping targets at the same moment as ${lost}`,
    action: `On the switch, check the VLAN and the spanning tree state of ${silent.length === 1 ? 'the port' : 'the ports'} for ${abbreviateList(silent)} of ${node}.`,
  };
}
