/**
 * Predicts what baton would have done when another program performs a failover. In shadow mode baton receives no
 * heartbeats, so it sees a virtual IP arrive without knowing why. It therefore simulates both usual causes with
 * `baton what-if` in a separate process.
 */

import { toolOutput } from '../../../drivers/host-tool.js';
import { monotonicMs } from '../../../drivers/linux/runtime/wake-timer.js';
import type { Cluster } from '../../base/cluster.js';
import type { Ms } from '../../base/time.js';
import { batonExecutablePath } from '../../config/version.js';
import { preferredNode } from '../../core/placement/candidates/priorities.js';
import type { JournalEntry } from '../../core/status.js';
import type { FaultImpactPrediction } from '../../simulation/what-if/prediction.js';

/**
 * Events for one package within this time count as one failover, because its addresses arrive together and are reported
 * again for as long as they stay.
 */
const SAME_FAILOVER_MS: Ms = 60_000;
const WITHIN_MS: Ms = 60_000;
const OUTPUT_MAX = 1 << 28;

export interface ForecastOptions {
  /** The path of the configuration file. */
  config: string;
  cluster: Cluster;
  node: string;
  tell: (entry: JournalEntry) => void;
  /** Aborting this signal stops the simulator. */
  signal: AbortSignal;
}

/**
 * Returns a callback that detects another program's failovers and predicts what baton would have done. It must be given
 * every event log entry.
 */
export function createFailoverForecaster(options: ForecastOptions): (entry: JournalEntry) => void {
  const seenAt = new Map<string, Ms>();
  return ({ at, cause, net, package: name }) => {
    if (cause !== 'put-by-other' || name === undefined) return;
    const isNew = at - (seenAt.get(name) ?? -Infinity) > SAME_FAILOVER_MS;
    seenAt.set(name, at);
    if (isNew) void forecast(options, name, net);
  };
}

async function forecast(options: ForecastOptions, name: string, net: string | undefined): Promise<void> {
  const { cluster, node, tell, signal } = options;
  const moved = cluster.packages.find((pkg) => pkg.name === name);
  const first = moved && preferredNode(moved);
  const home = cluster.nodes.find((one) => one.name === first);
  if (home === undefined || home.name === node) return;
  const primary = home.nets.find((one) => one.net === net)?.primary;
  for (const fault of [`power-off ${home.name}`, ...(primary ? [`cut ${home.name}.${primary}`] : [])]) {
    const baton = await simulateOutcome(options, name, fault).catch((error: Error) => `unknown: ${error.message}`);
    if (signal.aborted) return;
    tell({ at: monotonicMs(), event: 'shadow', package: name, cause: 'rehearsed', evidence: { after: fault, baton } });
  }
}

async function simulateOutcome({ config, signal }: ForecastOptions, name: string, fault: string): Promise<string> {
  const args = [batonExecutablePath(), 'what-if', fault, '--config', config, '--rehearsals', '1', '--json'];
  const stdout = await toolOutput(process.execPath, args, { signal, timeoutMs: WITHIN_MS, outputMaxBytes: OUTPUT_MAX });
  const { before, after, outage } = (JSON.parse(stdout) as FaultImpactPrediction).packages.find(
    (it) => it.package === name,
  )!;
  const [owner = null] = after;
  if (owner === null) return 'would not run the package on any node';
  return `${owner === before ? 'would keep the package on' : 'would move the package to'} ${owner}, with ${outage.ms} ms of downtime`;
}
