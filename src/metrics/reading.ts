/** A metric that is read off the daemon's status at each scrape. */
import type { DaemonStatus } from '../client/document.js';
import type { Ms } from '../input.js';

export type Labels = Record<string, string>;

/** True and false are 1 and 0. What is not known is null or undefined and has no series: a 0 would pass for a measurement. */
export type Sample = readonly [labels: Labels, value: number | boolean | null | undefined];

export interface Reading {
  /** One that ends in `_total` is a counter, any other a gauge. */
  name: string;
  help: string;
  samples: (daemon: DaemonStatus) => Sample[];
}

export function seconds(ms: Ms | null | undefined): number | undefined {
  return ms == null ? undefined : ms / 1000;
}

/** A series for each of the `states`, of which the present one is 1. So a query for any state has an answer at all times. */
export function oneOf<State extends string>(
  labels: Labels,
  label: string,
  states: readonly State[],
  present: NoInfer<State>,
): Sample[] {
  return states.map((state) => [{ ...labels, [label]: state }, state === present]);
}
