/** Places of NICs in the cluster file: by them nodes with the same file name NICs to each other. */
import type { ClusterNode } from '../config/cluster.js';
import { computedOnce } from '../computed-once.js';

/** NICs of a node, each once: a standby may serve several nets. */
export const nicNames = computedOnce((node: ClusterNode): readonly string[] => [
  ...new Set(node.nets.flatMap((part) => [part.primary, ...part.standby])),
]);

/** Does the cluster file name that NIC for the node? One that it named before may still carry something. */
export function hasNic(node: ClusterNode, nic: string): boolean {
  return nicNames(node).includes(nic);
}
