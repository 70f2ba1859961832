/** Defines a metric that is computed from the daemon's status at each scrape. */

import type { Cluster } from '../../base/cluster.js';
import type { Ms } from '../../base/time.js';
import type { DaemonStatus } from '../../core/reporting/daemon-status.js';

export type MetricLabels = Record<string, string>;

/**
 * One sample of a metric. True and false become 1 and 0. An unknown value is null or undefined and produces no series,
 * because a 0 would look like a measurement.
 */
export type MetricSample = readonly [labels: MetricLabels, value: number | boolean | null | undefined];

export interface StatusMetric {
  /** The metric name. A name that ends in `_total` is a counter, and any other is a gauge. */
  name: string;
  help: string;
  samples: (daemon: DaemonStatus, cluster: Cluster) => MetricSample[];
}

export function msToSeconds(ms: Ms | null | undefined): number | undefined {
  return ms == null ? undefined : ms / 1000;
}

/**
 * Returns one series for each of the `states`, with 1 for the current state and 0 for the others. A query for any state
 * therefore always has a result.
 */
export function stateSetSamples<State extends string>(
  labels: MetricLabels,
  label: string,
  states: readonly State[],
  present: NoInfer<State>,
): MetricSample[] {
  return states.map((state) => [{ ...labels, [label]: state }, state === present]);
}
