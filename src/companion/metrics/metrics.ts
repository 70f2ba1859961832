/**
 * The metrics of one node, for Prometheus (docs/metrics.md). Nothing that a status said outlives its scrape: of a daemon that is
 * silent there is `baton_up 0`, and no health that it once had.
 */
import { Counter, Gauge, Registry } from 'prom-client';
import type { DaemonStatus, JournalLine } from '../client/document.js';
import type { Charge } from '../companion/duty.js';
import { NIC_READINGS } from './nic-readings.js';
import { NODE_READINGS } from './node-readings.js';
import { PACKAGE_READINGS } from './package-readings.js';
import type { Sample } from './reading.js';
import { Tally } from './tally.js';

export interface Metrics {
  contentType: string;
  /** The answer to one scrape. It does not throw: a daemon that is silent shows in it. */
  text(): Promise<string>;
}

export const READINGS = [...NODE_READINGS, ...NIC_READINGS, ...PACKAGE_READINGS];

/** Well within the time that Prometheus gives a scrape, which is 10 s or its interval. */
const ANSWER_WITHIN_MS = 3000;

/** They count until the charge's signal. */
export function openMetrics(charge: Charge): Metrics {
  const tally = new Tally(charge.cluster, charge.node);
  // It fails only when the daemon is gone, and each scrape tells of that.
  countJournal(charge, tally).catch(() => undefined);
  const text = async (): Promise<string> => {
    const daemon = await statusInTime(charge);
    const registry = Registry.merge([tally.registry]);
    registry.setDefaultLabels({ cluster: charge.cluster.name, node: charge.node });
    register(registry, 'baton_up', 'Whether batond answered for this scrape.', [[{}, daemon !== null]]);
    if (daemon !== null)
      for (const { name, help, samples } of READINGS) register(registry, name, help, samples(daemon));
    return registry.metrics();
  };
  return { contentType: Registry.PROMETHEUS_CONTENT_TYPE, text };
}

function statusInTime({ control }: Charge): Promise<DaemonStatus | null> {
  return new Promise((resolve) => {
    const timer = setTimeout(resolve, ANSWER_WITHIN_MS, null);
    void control
      .status()
      .then(resolve, () => resolve(null))
      .finally(() => clearTimeout(timer));
  });
}

function register(registry: Registry, name: string, help: string, samples: readonly Sample[]): void {
  const known = samples.filter(([, value]) => value != null);
  if (known.length === 0) return;
  const described = { name, help, labelNames: Object.keys(known[0]![0]), registers: [registry] };
  const metric = name.endsWith('_total') ? new Counter(described) : new Gauge(described);
  for (const [labels, value] of known) metric.inc(labels, Number(value));
}

/**
 * A move is counted by the node that it comes to. The coordinator's journal has it too, but the coordinator may be the very node that
 * is leaving, and is then never scraped again.
 */
async function countJournal({ control, signal }: Charge, tally: Tally): Promise<void> {
  // A lost node may leave dozens of packages at once, and one status serves all that start before it comes.
  const starting = new Set<string>();
  const countStarts = async (): Promise<void> => {
    const daemon = await control.status().catch(() => null);
    for (const one of daemon?.status.packages ?? []) if (starting.has(one.name)) tally.countStart(one);
    starting.clear();
  };
  for await (const line of control.events({ follow: true, last: 0 })) {
    if (signal.aborted) return;
    tally.count(line);
    if (!isStart(line)) continue;
    if (starting.size === 0) void countStarts();
    starting.add(line.package!);
  }
}

function isStart({ event, from, to, cause }: JournalLine): boolean {
  return event === 'package' && from !== undefined && to === 'starting' && cause === 'placed';
}
