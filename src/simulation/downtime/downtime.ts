/**
 * Defines downtime for scenarios, `baton what-if` and `baton audit`. A package is down while a client is not served, which is the
 * union of the gaps in the pings, the failed attempts on its ports, and the time in which its service or programs are down.
 */

import type { ScenarioTestEnvironment } from '../../../drivers/lab.js';
import type { Fault, Scenario } from '../../../drivers/scenario/scenario.js';
import type { Ms } from '../../base/time.js';
import { RESOLUTION_MS, ServiceObservations, type DowntimeCause, type Interruption } from './interruptions.js';
import { clip, lengthOf, unite, type Period } from './periods.js';

export interface DowntimePeriod extends Period {
  causes: DowntimeCause[];
}

export interface Downtime {
  totalMs: Ms;
  longestMs: Ms;
  /** The periods do not overlap, and are in chronological order. */
  periods: DowntimePeriod[];
  isDownAtEnd: boolean;
}

export interface PackageDowntime extends Downtime {
  package: string;
  /** The wait until the package was first served, which is not part of its downtime. It is 0 if the package was never served. */
  startupMs: Ms;
  wasServed: boolean;
  /** The evidence, including that of the startup. Its periods may overlap. */
  interruptions: Interruption[];
}

/** An interruption that starts within this time is considered to have started before the run. */
export const START_MS: Ms = 5;

/**
 * Returns the downtime of each package that has an address, from the lab's `begin` until now. Call it before the lab is destroyed.
 * `harmless` lists injected faults that stand for a failing check of a service that works.
 */
export function measureDowntime(
  lab: ScenarioTestEnvironment,
  scenario: Scenario,
  harmless: readonly Fault[] = [],
  endedAt: Ms = lab.now(),
): PackageDowntime[] {
  const observations = new ServiceObservations(lab, scenario, harmless);
  const run = { fromMs: 0, toMs: endedAt };
  return observations.packages.map((name) => {
    const interruptions = clip(observations.interruptionsOf(name), run);
    const [first] = unite(interruptions, RESOLUTION_MS[lab.name]);
    const servedAt = first && first.fromMs <= START_MS ? first.toMs : 0;
    const wasServed = first === undefined || servedAt < endedAt;
    // The startup ends early if the package has its addresses, and only a fault keeps it from serving.
    const faultsAt = interruptions.flatMap((it) => (it.cause === 'service' || it.cause === 'blocked' ? it.fromMs : []));
    const startupMs = wasServed ? faultsAt.reduce((a, b) => Math.min(a, b), servedAt) : 0;
    const downtime = sumUpDowntime(interruptions, { fromMs: startupMs, toMs: endedAt }, lab.name);
    return { package: name, ...downtime, startupMs, wasServed, interruptions };
  });
}

/** Returns the downtime that the interruptions cause within `bounds`. */
export function sumUpDowntime(
  interruptions: readonly Interruption[],
  bounds: Period,
  lab: ScenarioTestEnvironment['name'],
): Downtime {
  const counted = clip(interruptions, bounds).filter((it) => lengthOf(it) > 0);
  const periods = unite(counted, RESOLUTION_MS[lab]).map((period): DowntimePeriod => {
    const within = counted.filter(({ fromMs }) => period.fromMs <= fromMs && fromMs < period.toMs);
    return { ...period, causes: mainCauses(within) };
  });
  return {
    totalMs: totalLength(periods),
    longestMs: periods.reduce((longest, period) => Math.max(longest, lengthOf(period)), 0),
    periods,
    isDownAtEnd: periods.at(-1)?.toMs === bounds.toMs,
  };
}

/** Attempts on a port fail for every other cause too, so they are named only if nothing else explains them. */
function mainCauses(interruptions: readonly Interruption[]): DowntimeCause[] {
  const explainedMs = totalLength(unite(interruptions.filter(({ cause }) => cause !== 'port')));
  const isExplained = explainedMs > 0 && totalLength(unite(interruptions)) - explainedMs <= 2 * RESOLUTION_MS.kernel;
  const inOrder = [...interruptions].sort((a, b) => a.fromMs - b.fromMs).map(({ cause }) => cause);
  return [...new Set(inOrder)].filter((cause) => cause !== 'port' || !isExplained);
}

export function totalLength(periods: readonly Period[]): Ms {
  return periods.reduce((sum, period) => sum + lengthOf(period), 0);
}
