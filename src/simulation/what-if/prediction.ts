/**
 * Implements `baton what-if`, which predicts the effect of faults on this cluster from several simulation runs. It does
 * not touch the real cluster.
 */

import type { Ms } from '../../base/time.js';
import { hasTrait } from '../../core/event-catalog.js';
import type { ScenarioReport, TimelineLine } from '../report.js';
import { SimulationError } from './fault-error.js';
import { isQualityAlarm } from './link-quality.js';
import { buildSimulationModel } from './model.js';
import { computeOutcome, type Outage, type SimulationOutcome } from './outcome.js';
import { rehearseFaults, type RehearsalOptions } from './rehearsals.js';
import type { SimulationResult } from './simulation-run.js';
import type { WhatIfSituation } from './situation.js';
import { validateUserFault, type TimedFault } from './user-faults.js';

/** The range of an outage's length across all simulation runs. */
export interface OutageRange {
  /** The length in the first run, whose timeline is reported. */
  ms: Ms;
  leastMs: Ms;
  mostMs: Ms;
  /** The number of runs in which the outage lasted until the end. */
  forGood: number;
}

export interface FaultImpactPrediction {
  cluster: string;
  /** The source of the cluster's state: `live` for the daemon on `node`, or `file` for the configuration file alone. */
  from: 'live' | 'file';
  node: string | null;
  faults: TimedFault[];
  rehearsals: number;
  /** Descriptions of the assumptions that were made where information was missing. */
  assumed: string[];
  /** Descriptions of the parts of the current state that could not be reproduced. */
  differs: string[];
  /** The timeline of the first run, with times in milliseconds since the first fault. */
  timeline: Pick<TimelineLine, 'at' | 'what' | 'text' | 'entry'>[];
  /**
   * The result for each package. `after` lists several nodes if the runs ended differently, and null means no node.
   * With `needsElection`, the package stays down until other software elects a new leader, and `after` and `outage`
   * assume that this happens at once. With `onDeadService`, it ends on a node where its service has failed. With `isUnserved`,
   * its addresses answer at the end, but its ports or programs do not serve the clients.
   */
  packages: {
    package: string;
    before: string | null;
    after: (string | null)[];
    /** The length of all outages together, and that of the longest one. */
    downtime: OutageRange;
    outage: OutageRange;
    needsElection?: true;
    onDeadService?: true;
    isUnserved?: true;
  }[];
  /** The stationary addresses that became unreachable. */
  addresses: { address: string; node: string; downtime: OutageRange; outage: OutageRange }[];
  twoHolders: SimulationOutcome['twoHolders'];
  /** The full report of the first simulation run. Its clock starts before the first fault. */
  drill: ScenarioReport;
}

/**
 * Simulates the faults. Throws a `FaultError` for a fault that does not apply to this cluster, and a `SimulationError`
 * if the simulator fails.
 */
export async function predictFaultImpact(
  situation: WhatIfSituation,
  faults: readonly TimedFault[],
  options: RehearsalOptions,
): Promise<FaultImpactPrediction> {
  for (const { fault } of faults) validateUserFault(situation, fault);
  const sortedFaults = [...faults].sort((a, b) => a.at - b.at);
  const runs = await rehearseFaults(situation, sortedFaults, options);
  const broken = runs.find(({ report }) => report.broken !== undefined)?.report.broken;
  if (broken !== undefined) {
    throw new SimulationError(
      sortedFaults.map(({ fault }) => fault),
      broken,
    );
  }
  const outcomes = runs.map((one) => computeOutcome(situation, one));
  const [first] = runs;
  const { cluster, from, node } = situation;
  return {
    cluster: cluster.name,
    from,
    node,
    faults: sortedFaults,
    rehearsals: runs.length,
    assumed: [...buildSimulationModel(situation).assumed, ...reassignmentAssumptions(sortedFaults)],
    differs: [...new Set(runs.flatMap(({ differs }) => differs))],
    timeline: buildTimeline(first!, sortedFaults),
    packages: outcomes[0]!.packages.map(({ package: name, before }, i) => ({
      package: name,
      before,
      after: [...new Set(outcomes.map((outcome) => outcome.packages[i]!.after))],
      ...outageRanges(outcomes.map((outcome) => outcome.packages[i]!)),
      ...(runs.some(({ elections }) => elections?.includes(name)) && { needsElection: true as const }),
      ...(outcomes.some(({ packages }) => packages[i]!.onDeadService) && { onDeadService: true as const }),
      ...(outcomes.some(({ packages }) => packages[i]!.isUnserved) && { isUnserved: true as const }),
    })),
    addresses: outcomes[0]!.addresses
      .map(({ address, node: owner }, i) => ({
        address,
        node: owner,
        ...outageRanges(outcomes.map((outcome) => outcome.addresses[i]!)),
      }))
      .filter(({ outage }) => outage.mostMs > 0),
    twoHolders: outcomes.flatMap(({ twoHolders }) => twoHolders),
    drill: first!.report,
  };
}

function reassignmentAssumptions(faults: readonly TimedFault[]): string[] {
  if (!faults.some(({ fault }) => fault.startsWith('provider-reassign'))) return [];
  return [
    'the address is assumed to be reassigned within two minutes of a claim, while baton verifies it every 5 s (later, detection can take as long as verifyEvery)',
  ];
}

function outageRanges(outages: readonly Outage[]): { downtime: OutageRange; outage: OutageRange } {
  const rangeOf = (lengths: readonly Ms[]): OutageRange => ({
    ms: lengths[0]!,
    leastMs: Math.min(...lengths),
    mostMs: Math.max(...lengths),
    forGood: outages.filter(({ forGood }) => forGood).length,
  });
  return {
    downtime: rangeOf(outages.map(({ downtimeMs }) => downtimeMs)),
    outage: rangeOf(outages.map(({ ms }) => ms)),
  };
}

/**
 * Returns the timeline from the first fault on, without routine events and with faults in the user's wording. Outages
 * that last until the end get no line.
 */
function buildTimeline(
  { report, fromMs }: SimulationResult,
  sortedFaults: readonly TimedFault[],
): FaultImpactPrediction['timeline'] {
  const relevant = report.timeline.filter(
    ({ at, what, entry }) =>
      at >= fromMs &&
      (((what === 'outage' || what === 'downtime') && at < report.endedAt - 1) ||
        what === 'unmet' ||
        (entry !== undefined && (!hasTrait(entry, 'routine') || isQualityAlarm(entry)))),
  );
  return [
    ...sortedFaults.map(({ at, fault }) => ({ at, what: 'fault' as const, text: fault })),
    ...relevant.map(({ at, what, text, entry }) => ({ at: at - fromMs, what, text, ...(entry && { entry }) })),
  ].sort((a, b) => a.at - b.at);
}
