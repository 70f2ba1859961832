/** Limits the memory that V8 keeps for young objects in each of the daemon's threads. */
import type { ResourceLimits } from 'node:worker_threads';
import type { Cluster } from '../config/cluster.js';

const ENGINE_MB = 4;
/** For the hands and the serial line. */
const DRIVER_MB = 2;
/** One megabyte more for so many NICs: each look and each poll makes objects for all NICs at once. */
const NICS_A_MB = 20;

/**
 * V8 lets the young part of each thread's heap grow to 48 MB after a burst, the start for one, and gives little of it back;
 * nearly nothing lives long here.
 */
export function heapLimits(thread: 'engine' | 'driver', nics: number): ResourceLimits {
  return { maxYoungGenerationSizeMb: (thread === 'engine' ? ENGINE_MB : DRIVER_MB) + Math.floor(nics / NICS_A_MB) };
}

export function nicsOf(cluster: Cluster, node: string): number {
  const nets = cluster.nodes.find(({ name }) => name === node)?.nets ?? [];
  return nets.reduce((sum, { standby }) => sum + 1 + standby.length, 0);
}
