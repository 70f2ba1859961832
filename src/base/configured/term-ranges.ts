/**
 * Divides the election terms into ranges, so that two histories of the cluster state never share a term (rule P5).
 * Each node owns one range in every second, and a later second has higher terms.
 *
 *   term = (second * RANGES_PER_SECOND + position of the node) * TERMS_PER_RANGE + elections
 */

import type { Cluster } from '../cluster.js';

export const TERMS_PER_RANGE = 1000;
const RANGES_PER_SECOND = 32;
export const TERMS_PER_SECOND = RANGES_PER_SECOND * TERMS_PER_RANGE;
/** The start of second 0, which is 2025-01-01. */
const ORIGIN_UNIX_MS = 1_735_689_600_000;
/** A clock beyond this second is ignored, so that it cannot use up the 47 bits of a term. */
const LAST_CLOCK_SECOND = 2 ** 31;

/** Returns the first term of the node's range in the second after the known term, or in the clock's second if that is later. */
export function firstTermOfNewRange({ nodes }: Cluster, node: string, knownTerm: number, unixMs = 0): number {
  const clock = Math.floor((unixMs - ORIGIN_UNIX_MS) / 1000);
  const second = Math.max(Math.floor(knownTerm / TERMS_PER_SECOND) + 1, clock > LAST_CLOCK_SECOND ? 0 : clock);
  const position = nodes.findIndex(({ name }) => name === node);
  return second * TERMS_PER_SECOND + (Math.max(0, position) % RANGES_PER_SECOND) * TERMS_PER_RANGE;
}
