import type { Charge } from '../companion/duty.js';

export interface Metrics {
  contentType: string;
  /** The answer to one scrape. It does not throw: a daemon that is silent shows in it. */
  text(): Promise<string>;
}

/** They count until the charge's signal. */
export function openMetrics(charge: Charge): Metrics {
  return { contentType: 'text/plain', text: () => Promise.resolve(`# ${charge.node}\n`) };
}
