/** Says which paths a node has no figures for, so that no report presents them as clean. */

import { hasUnprobedPairs } from '../core/health/quality/access.js';
import type { LinkQualityStatus } from '../core/reporting/link-status.js';
import type { NetStatus, NodeStatus } from '../core/status.js';
import { pathKey } from './measured-paths.js';

export interface NetworkCoverage {
  /** All NICs of the network, as `node/nic`. */
  nics: readonly string[];
  quality?: LinkQualityStatus | undefined;
}

interface Pair {
  from: string;
  to: string;
}

/** The paths of a host that has just come online are measured within this time. */
const FIRST_PROBES_MS = 15_000;

function pairsBetween(senders: readonly string[], receivers: readonly string[]): Pair[] {
  return senders.flatMap((from) => receivers.filter((to) => to !== from).map((to) => ({ from, to })));
}

/** Networks that share a standby are measured together, so the paths can have more ends than the configuration lists. */
export function coverageOf(status: NodeStatus, { name, quality }: NetStatus): NetworkCoverage {
  const configured = status.configuredNics
    .filter(({ net }) => net === name)
    .flatMap(({ node, nics }) => nics.map((nic) => `${node}/${nic}`));
  const ends = (quality?.paths ?? []).flatMap(({ from, to }) => [from, to]);
  return { nics: [...new Set([...configured, ...ends])], quality };
}

/** Returns a sentence that counts the measured paths, or null if the networks are so small that all NICs probe each other. */
export function describeCoverage(nets: readonly NetworkCoverage[]): string | null {
  if (!nets.some(({ nics }) => hasUnprobedPairs(nics.length))) return null;
  const all = new Set(nets.flatMap(({ nics }) => pairsBetween(nics, nics)).map(pathKey));
  const measured = new Set(nets.flatMap(({ quality }) => quality?.paths ?? []).map(pathKey));
  return `This node has loss and delay figures for ${measured.size} of the ${all.size} paths.`;
}

/**
 * Returns a path that should be measured and is not, although probes pass between each of its ends and other NICs. Only its
 * receiver knows whether it is dead, or whether a switch drops nothing but baton's frames.
 */
export function findPathWithoutProbes(status: NodeStatus): Pair | undefined {
  if (status.peers.some(({ since }) => status.now - since < FIRST_PROBES_MS)) return undefined;
  for (const net of status.nets) {
    if (hasUnprobedPairs(coverageOf(status, net).nics.length)) continue;
    const paths = net.quality.paths;
    const measured = new Set(paths.map(pathKey));
    const senders = [...new Set(paths.map(({ from }) => from))];
    const receivers = [...new Set(paths.map(({ to }) => to))];
    const missing = pairsBetween(senders, receivers).find((pair) => !measured.has(pathKey(pair)));
    if (missing !== undefined) return missing;
  }
  return undefined;
}
