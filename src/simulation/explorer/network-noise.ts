/**
 * Generates the network noise (loss, duplication and reordering) that must not cause a failover under rule S10. The
 * rule's 20% loss applies end to end between two nodes, across several cables. With one path and default timing, a node
 * is declared offline after five consecutive lost heartbeats and ten lost queries or replies. For one pair of nodes,
 * that happens about once in half a year at 20% loss per direction, once in three hours at 36% (20% on each of two
 * cables), and once in five minutes at 49% (three cables).
 */

import type { Scenario } from '../../../drivers/scenario/scenario.js';
import type { Random } from '../../../drivers/simulator/random.js';
import { chance, pick } from './sampling.js';
import { parseScenarioConfigs, type GeneratedCluster } from './topology.js';

type Topology = Scenario['topology'];

/** Returns a random combination of noise faults, ranging from none to all at once. */
export function generateNetworkNoise(random: Random, { scenario }: Pick<GeneratedCluster, 'scenario'>): string[] {
  return [
    ...(chance(random, 0.7) ? [endToEndLossFault(scenario.topology, pick(random, [5, 10, 20]))] : []),
    ...(chance(random, 0.5) ? [`duplicate ${pick(random, [10, 50])}%`] : []),
    ...(chance(random, 0.5) ? [`reorder ${pick(random, [10, 50])}%`] : []),
    ...(chance(random, 0.3) ? [tolerableDelayFault(scenario, pick(random, [1, 5, 20]))] : []),
  ];
}

/**
 * Returns a delay fault for every cable, limited to a fraction of the cluster's timeouts. When the delay begins, the
 * network is silent for the latency of the whole path, and a lease is shortened by two round trips.
 */
function tolerableDelayFault(scenario: Scenario, ms: number): string {
  const tolerable = parseScenarioConfigs(scenario).map(({ timing: { nodeTimeoutMs, pollMs } }) =>
    Math.min(nodeTimeoutMs / 10, pollMs / 2),
  );
  return `delay ${Math.min(ms, Math.floor(Math.min(...tolerable) / longestPathInCables(scenario.topology)))}ms`;
}

/** Returns a per-cable loss fault that loses at most `percent` of the frames between the two most distant nodes. */
export function endToEndLossFault(topology: Pick<Topology, 'switches' | 'trunks'>, percent: number): string {
  const passes = (1 - percent / 100) ** (1 / longestPathInCables(topology));
  return `loss ${Math.floor(100 * (1 - passes))}%`;
}

/**
 * Returns the number of cables on the longest path: one for each of the two nodes, plus the trunks between the most
 * distant switches.
 */
function longestPathInCables({ switches, trunks }: Pick<Topology, 'switches' | 'trunks'>): number {
  return 2 + Math.max(0, ...switches.map((from) => hopsToFarthestSwitch(from, trunks)));
}

/** Returns the number of trunks that a frame crosses to reach the farthest switch. */
function hopsToFarthestSwitch(from: string, trunks: readonly string[]): number {
  const seen = new Set([from]);
  for (let hops = 0; ; hops++) {
    const next = trunks
      .map((trunk) => trunk.split('-'))
      .filter((ends) => ends.some((end) => seen.has(end)))
      .flat()
      .filter((end) => !seen.has(end));
    if (next.length === 0) return hops;
    for (const end of next) seen.add(end);
  }
}
