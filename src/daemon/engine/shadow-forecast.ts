/**
 * What baton would have done where another program has failed over. A shadow hears no other node: it sees a floating address arrive,
 * and cannot know why. So the simulator is asked for both usual reasons, by `baton what-if` in a process of its own.
 */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { monotonicMs } from '../../drivers/linux/wake.js';
import type { Cluster } from '../config/cluster.js';
import type { Prediction } from '../drill/foresight/prediction.js';
import type { Ms } from '../input.js';
import type { JournalEntry } from '../status.js';
import { batonProgram } from '../version.js';

/** All addresses of a package arrive together, and are found again for as long as they stay. */
const SAME_FAILOVER_MS: Ms = 60_000;
const WITHIN_MS: Ms = 60_000;
const OUTPUT_MAX = 1 << 28;

export interface ForecastOptions {
  /** Path of the cluster file. */
  config: string;
  cluster: Cluster;
  node: string;
  tell: (entry: JournalEntry) => void;
  /** It ends the simulator. */
  signal: AbortSignal;
}

/** Returns what is to be given each line of the journal. */
export function forecaster(options: ForecastOptions): (entry: JournalEntry) => void {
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
  const first = cluster.packages.find((one) => one.name === name)?.nodes[0];
  const home = cluster.nodes.find((one) => one.name === first);
  if (home === undefined || home.name === node) return;
  const primary = home.nets.find((one) => one.net === net)?.primary;
  for (const fault of [`power-off ${home.name}`, ...(primary ? [`cut ${home.name}.${primary}`] : [])]) {
    const baton = await outcomeOf(options, name, fault).catch((error: Error) => `unknown: ${error.message}`);
    if (signal.aborted) return;
    tell({ at: monotonicMs(), event: 'shadow', package: name, cause: 'rehearsed', evidence: { after: fault, baton } });
  }
}

async function outcomeOf({ config, signal }: ForecastOptions, name: string, fault: string): Promise<string> {
  const words = [batonProgram(), 'what-if', fault, '--config', config, '--rehearsals', '1', '--json'];
  const limits = { signal, timeout: WITHIN_MS, maxBuffer: OUTPUT_MAX };
  const { stdout } = await promisify(execFile)(process.execPath, words, limits);
  const { before, after, outage } = (JSON.parse(stdout) as Prediction).packages.find((it) => it.package === name)!;
  const [holder = null] = after;
  if (holder === null) return 'serves it nowhere';
  return `${holder === before ? 'keeps it on' : 'moves it to'} ${holder}, dark for ${outage.ms} ms`;
}
