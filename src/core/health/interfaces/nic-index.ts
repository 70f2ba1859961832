/**
 * Lists a node's NICs in configuration order. Nodes with the same configuration identify NICs to each other by their
 * index in this list.
 */
import type { ClusterNode } from '../../../config/cluster.js';
import { memoizeByObject } from '../../base/computed-once.js';

/** Returns a node's NICs without duplicates, which arise when a standby serves several networks. */
export const configuredNicNames = memoizeByObject((node: ClusterNode): readonly string[] => [
  ...new Set(node.nets.flatMap((part) => [part.primary, ...part.standby])),
]);

/**
 * Returns whether the configuration lists that NIC for the node. A NIC from an earlier configuration may still hold
 * addresses.
 */
export function hasConfiguredNic(node: ClusterNode, nic: string): boolean {
  return configuredNicNames(node).includes(nic);
}
