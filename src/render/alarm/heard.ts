/** Determines from a node's status which nodes it sees as online. */

import type { NodeStatus } from '../../core/status.js';

/** Returns the node itself and its peers that are alive or only suspect. */
export function onlineNodeNames({ node, peers }: NodeStatus): string[] {
  return [node, ...peers.filter(({ health }) => health === 'alive' || health === 'suspect').map((it) => it.node)];
}

export function isNodeOnline(status: NodeStatus, node: string): boolean {
  return onlineNodeNames(status).includes(node);
}

export function cannotNotify({ membership }: NodeStatus, node: string): boolean {
  return membership?.cannotNotify?.includes(node) === true;
}
