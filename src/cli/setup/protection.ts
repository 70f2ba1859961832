/** Waits until a new node has settled, and collects the facts about what protects its virtual IPs. */

import type { Cluster } from '../../base/cluster.js';
import type { NodeStatus, PackageStatus } from '../../core/status.js';
import { listHostNics } from '../../host/host.js';
import { CommandFailure } from '../command.js';
import { readStatus } from '../cutover/context.js';
import { waitUntilClear } from '../cutover/system.js';
import type { ProtectionFacts } from '../output/protection-text.js';
import { daemonFlags, startsAtBoot, type LocalNode } from './local-daemon.js';

/** The time for the first results of the health checks, in addition to that for an election. */
const SETTLE_MS = 15_000;

/** Polls batond until `obstacle` returns null. Throws `CommandFailure` with the last obstacle if the time runs out. */
export function waitForStatus(
  cluster: Cluster,
  self: LocalNode,
  signal: AbortSignal | undefined,
  obstacle: (status: NodeStatus) => string | null,
): Promise<void> {
  const withinMs = SETTLE_MS + 2 * cluster.timing.nodeTimeoutMs;
  const poll = async (): Promise<string | null> => {
    const status = await readStatus(self);
    return status === null ? 'batond is not running' : obstacle(status);
  };
  return waitUntilClear(poll, { withinMs, signal });
}

function isSettled({ state, checks = {}, ready }: PackageStatus): boolean {
  const results = Object.values(checks).map(({ passes }) => passes);
  return state === 'running' && !results.includes(null) && (ready?.ok !== false || results.includes(false));
}

const hasTestedLinks = ({ nics, paths }: NodeStatus): boolean =>
  nics.every(({ health }) => health !== 'suspect') && paths.every(({ state }) => state === 'up');

/** Waits for the health checks and the standby nodes, or for a monitor's links. It does not fail, because the summary reports what is missing. */
export async function waitUntilSettled(cluster: Cluster, self: LocalNode): Promise<void> {
  try {
    await waitForStatus(cluster, self, undefined, (status) => {
      if (cluster.packages.length === 0) return hasTestedLinks(status) ? null : 'untested';
      return status.halted.includes(self.name) || status.packages.every(isSettled) ? null : 'unsettled';
    });
  } catch (error) {
    if (!(error instanceof CommandFailure)) throw error;
  }
}

export async function gatherProtectionFacts(cluster: Cluster, self: LocalNode): Promise<ProtectionFacts> {
  const own = cluster.nodes.find(({ name }) => name === self.name)!.nets.flatMap(({ addresses }) => addresses);
  const leased = (await listHostNics())
    .flatMap(({ addresses }) => addresses)
    .find(({ address, validS }) => validS !== undefined && own.some((it) => it.address === address));
  return {
    cluster,
    node: self.name,
    status: await readStatus(self),
    startsAtBoot: await startsAtBoot(self),
    daemonFlags: daemonFlags(self),
    leasedAddress: leased?.address ?? null,
  };
}
