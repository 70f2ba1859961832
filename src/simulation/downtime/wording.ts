/** Describes downtime and its causes in words. */

import type { Ms } from '../../base/time.js';
import type { DowntimePeriod } from './downtime.js';
import type { DowntimeCause, Interruption } from './interruptions.js';
import { lengthOf } from './periods.js';

const CAUSES: Record<DowntimeCause, string> = {
  address: 'an address did not answer',
  port: 'requests to a port failed',
  service: 'its service was dead',
  blocked: 'clients were blocked from its service',
  program: 'a program was not running',
};

export function formatMilliseconds(ms: Ms): string {
  return `${ms.toFixed(1)} ms`;
}

export function describeDowntimePeriod(name: string, period: DowntimePeriod): string {
  const causes = period.causes.map((cause) => CAUSES[cause]).join(', and ');
  return `${name} was down for ${formatMilliseconds(lengthOf(period))}, because ${causes}`;
}

/** Describes an interruption of the package that is in progress. */
export function describeInterruption(name: string, interruption: Interruption): string {
  const { address } = interruption;
  switch (interruption.cause) {
    case 'address':
      return `${address} of package ${name} does not answer`;
    case 'port':
      return `${interruption.client} gets no answer from port ${interruption.port} of ${address}`;
    case 'service':
      return `${address} is on ${interruption.node}, where the service of package ${name} has failed`;
    case 'blocked':
      return `${address} is on ${interruption.node}, where clients cannot reach the service of package ${name}`;
    case 'program':
      return `${address} is on ${interruption.node}, where a program of package ${name} is down or still starting`;
  }
}
