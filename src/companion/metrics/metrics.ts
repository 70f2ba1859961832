/**
 * Exports the Prometheus metrics of one node (docs/operating/monitoring.md). No status value outlives its scrape, so an
 * unresponsive daemon shows as `baton_up 0` and never with stale health values.
 */

import { Counter, Gauge, Registry } from '@prometheus-io/client';
import type { DaemonStatus, JournalLine } from '../../core/reporting/daemon-status.js';
import { ProbeCounters } from '../../render/measured-paths.js';
import type { CompanionContext } from '../service.js';
import { EventCounters } from './event-counters.js';
import { LINK_METRICS, withMonotonicLoss } from './link-metrics.js';
import { NIC_METRICS } from './nic-metrics.js';
import { NODE_METRICS } from './node-metrics.js';
import { PACKAGE_METRICS } from './package-metrics.js';
import type { MetricSample } from './status-metric.js';

export interface Metrics {
  contentType: string;
  /** Returns the response to one scrape. It does not throw, because an unresponsive daemon is reported in the metrics. */
  text(): Promise<string>;
}

export const STATUS_METRICS = [...NODE_METRICS, ...NIC_METRICS, ...LINK_METRICS, ...PACKAGE_METRICS];

/**
 * The timeout for the status request. It is well within Prometheus's scrape timeout, which is 10 s or the scrape
 * interval.
 */
const STATUS_TIMEOUT_MS = 3000;

/** Creates the metrics. Their counters follow the event log until the context's signal is aborted. */
export function startPrometheusMetrics(context: CompanionContext): Metrics {
  const counters = new EventCounters(context.cluster, context.node);
  // This fails only if the daemon is gone, which every scrape reports anyway.
  countEvents(context, counters).catch(() => undefined);
  const probes = new ProbeCounters();
  const text = async (): Promise<string> => {
    const answer = await statusWithTimeout(context);
    const daemon = answer && withMonotonicLoss(answer, probes);
    const registry = Registry.merge([counters.registry]);
    registry.setDefaultLabels({ cluster: context.cluster.name, node: context.node });
    register(registry, 'baton_up', '1 if batond responded during this scrape.', [[{}, daemon !== null]]);
    if (daemon !== null) {
      for (const { name, help, samples } of STATUS_METRICS) {
        register(registry, name, help, samples(daemon, context.cluster));
      }
    }
    return registry.metrics();
  };
  return { contentType: Registry.PROMETHEUS_CONTENT_TYPE, text };
}

function statusWithTimeout({ control }: CompanionContext): Promise<DaemonStatus | null> {
  return new Promise((resolve) => {
    const timer = setTimeout(resolve, STATUS_TIMEOUT_MS, null);
    void control
      .status()
      .then(resolve, () => resolve(null))
      .finally(() => clearTimeout(timer));
  });
}

function register(registry: Registry, name: string, help: string, samples: readonly MetricSample[]): void {
  const known = samples.filter(([, value]) => value != null);
  if (known.length === 0) return;
  const described = { name, help, labelNames: Object.keys(known[0]![0]), registers: [registry] };
  const metric = name.endsWith('_total') ? new Counter(described) : new Gauge(described);
  for (const [labels, value] of known) metric.inc(labels, Number(value));
}

/**
 * Follows the event log and updates the counters. A package move is counted by the destination node. The coordinator
 * logs the move too, but it may be the node that is shutting down, and Prometheus would then never scrape its counter.
 */
async function countEvents({ control, signal }: CompanionContext, counters: EventCounters): Promise<void> {
  // An offline node may give up dozens of packages at once, so one status request covers all packages that start before
  // its response arrives.
  const starting = new Set<string>();
  const countStarts = async (): Promise<void> => {
    const daemon = await control.status().catch(() => null);
    for (const pkg of daemon?.status.packages ?? []) if (starting.has(pkg.name)) counters.countStart(pkg);
    starting.clear();
  };
  for await (const line of control.events({ follow: true, last: 0 })) {
    if (signal.aborted) return;
    counters.count(line);
    if (!isStart(line)) continue;
    if (starting.size === 0) void countStarts();
    starting.add(line.package!);
  }
}

function isStart({ event, from, to, cause }: JournalLine): boolean {
  return event === 'package' && from !== undefined && to === 'starting' && cause === 'placed';
}
