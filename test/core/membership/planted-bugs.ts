/**
 * Bugs that a test can plant deliberately, to show that it is able to find them. The product code knows nothing about
 * them.
 */

import { decodeMembershipMessage, encodeMembershipMessage } from '../../../src/core/wire/membership-message.js';
import type { HeartbeatPart } from '../../../src/core/wire/part.js';

/**
 * The bugs that can be planted:
 * - `joint`: only the new voters count in a joint configuration.
 * - `up-to-date`: voters do not check a candidate's cluster state.
 * - `storage-id`: a node that lost its disk is treated as the same voter.
 * - `sync`: writes are acknowledged before they are on disk.
 */
export type PlantedBug = 'joint' | 'up-to-date' | 'storage-id' | 'sync';

export const plantedBugs = new Set<PlantedBug>();

/** Rewrites vote requests so that every candidate claims to have the newest cluster state. */
export function claimNewestClusterState(parts: readonly HeartbeatPart[], packages: string[]): HeartbeatPart[] {
  return parts.map((part) => {
    const message = decodeMembershipMessage(part, packages);
    if (message?.kind !== 'ask') return part;
    return encodeMembershipMessage({ ...message, version: { term: 2 ** 40, revision: 0 } }, packages);
  });
}
