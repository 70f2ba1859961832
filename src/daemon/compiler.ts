/**
 * Chooses how V8 compiles the daemon. Its optimizing compiler pays where the same code runs hundreds of times a second. In a small
 * cluster it works for many minutes, takes 5 MB, and what it has made for peace is thrown away at the first failure. There the simple
 * compiler alone is cheaper.
 */
import type { Cluster } from '../config/cluster.js';
import type { Ms } from '../time.js';

/** Of all nodes together: twelve NICs with the default timing. */
const NIC_TURNS_A_SECOND_MAX = 60;
const RESOURCES_MAX = 32;
/** Under other flags V8 refuses the code that was compiled beforehand, so all threads have to have loaded theirs. */
const STARTED_MS: Ms = 1500;

export function isSmall({ nodes, packages, timing }: Cluster): boolean {
  const nics = nodes.flatMap(({ nets }) => nets.flatMap(({ primary, standby }) => [primary, ...standby]));
  const turnsASecond = (nics.length * 1000) / Math.min(timing.pollMs, timing.heartbeatMs);
  return (
    turnsASecond <= NIC_TURNS_A_SECOND_MAX && packages.flatMap(({ resources }) => resources).length <= RESOURCES_MAX
  );
}

/** For all threads of this process, in a moment. */
export function chooseCompiler(cluster: Cluster): void {
  const flags = isSmall(cluster) ? '--no-turbofan --baseline-batch-compilation-threshold=1' : '--turbofan';
  setTimeout(() => void import('node:v8').then((v8) => v8.setFlagsFromString(flags)), STARTED_MS).unref();
}
