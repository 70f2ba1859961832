/** Whom a node hears, by its status. */
import type { NodeStatus } from '../status.js';

/** The node itself, and the peers that are alive or have been silent only for a moment. */
export function heardNodes({ node, peers }: NodeStatus): string[] {
  return [node, ...peers.filter(({ health }) => health === 'alive' || health === 'suspect').map((it) => it.node)];
}

export function isHeard(status: NodeStatus, node: string): boolean {
  return heardNodes(status).includes(node);
}
