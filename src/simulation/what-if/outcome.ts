/** Computes the outcome of a simulation run for each package: its owner, and the outage that clients saw. */

import type { Ms } from '../../base/time.js';
import { floatingAddresses } from '../../core/takeover/floating/floating-address.js';
import { sumUpDowntime, totalLength } from '../downtime/downtime.js';
import type { Interruption } from '../downtime/interruptions.js';
import type { ScenarioReport } from '../report.js';
import { translatedAddresses } from './routing.js';
import type { WhatIfSituation } from './situation.js';

export interface Outage {
  /** The length of the longest outage. A value of 0 means no outage above 5 ms. */
  ms: Ms;
  /** The length of all outages together. */
  downtimeMs: Ms;
  /** Whether the outage still lasted at the end of the run. */
  forGood: boolean;
}

export interface PackageOutcome extends Outage {
  package: string;
  before: string | null;
  after: string | null;
  /** It is set if the package ends on a node where its service has failed. */
  onDeadService?: true;
  /** It is set if the package's addresses answer at the end, but its ports or programs do not serve the clients. */
  isUnserved?: true;
}

/** The outcome for a stationary address, which is a node's own address. */
export interface AddressOutcome extends Outage {
  address: string;
  node: string;
}

export interface SimulationOutcome {
  packages: PackageOutcome[];
  addresses: AddressOutcome[];
  /** The cases of split brain, in which two nodes answered for one virtual IP. */
  twoHolders: { address: string; nodes: string[]; ms: Ms }[];
  /** The pairs of nodes that have only public heartbeat paths left. */
  rerouted: [string, string][];
}

/** An outage that ends within this time before the end of the run is considered still in progress. */
const OPEN_MS: Ms = 3;
/** An outage that began up to this long before a fault is still attributed to the fault. */
const PROBED_EVERY_MS: Ms = 2;
/**
 * A node counts as serving an address if its last reply for the address is at most this old. On a real kernel, this
 * time covers three queries.
 */
const ANSWERED_MS: Ms = 60;

/** Attempts on a port that have failed for a shorter time at the end of the run may be random loss. */
const PORT_DOWN_MS: Ms = 3000;

/** With `skipsDeadServices`, a package whose service had failed before the faults is judged by its addresses alone. */
export function computeOutcome(
  situation: WhatIfSituation,
  { report, fromMs }: { report: ScenarioReport; fromMs: Ms },
  { skipsDeadServices = false } = {},
): SimulationOutcome {
  const { cluster } = situation;
  const floating = floatingAddresses(cluster);
  const stationary = cluster.nodes.flatMap(({ name, nets }) =>
    nets.flatMap(({ addresses }) => addresses.map(({ address }) => ({ address, node: name }))),
  );
  const probed = new Set(report.outages.map(({ address }) => address));
  return {
    packages: cluster.packages.map((it) => {
      const { name } = it;
      const own = floating.filter((one) => one.package === name).map(({ id }) => id);
      own.push(...translatedAddresses(cluster, it));
      const after = report.holders[name] ?? null;
      const all = report.downtime.find((downtime) => downtime.package === name)?.interruptions ?? [];
      const interruptions = interruptionsByFaults(all, fromMs, skipsDeadServices);
      const bounds = { fromMs: fromMs - PROBED_EVERY_MS, toMs: report.endedAt };
      const { longestMs, totalMs } = sumUpDowntime(interruptions, bounds, report.lab);
      const lasting = lastingCauses(interruptions, report.endedAt);
      const isUnserved = lasting.length > 0 && !lasting.includes('address') && !lasting.includes('service');
      return {
        package: name,
        before: ownerAt(report, own, fromMs),
        after,
        ms: longestMs,
        downtimeMs: totalMs,
        forGood: lasting.length > 0,
        ...(lasting.includes('service') && { onDeadService: true as const }),
        ...(isUnserved && { isUnserved: true as const }),
      };
    }),
    addresses: stationary
      .filter(({ address }) => probed.has(address))
      .map(({ address, node }) => ({ address, node, ...probedOutage(report, address, fromMs) })),
    twoHolders: (report.twoHolders?.overlaps ?? [])
      .filter(({ toMs }) => toMs > fromMs)
      .map(({ address, nodes, fromMs: from, toMs }) => ({ address, nodes, ms: toMs - from })),
    rerouted: reroutedIn(report, fromMs),
  };
}

/**
 * Leaves out the interruptions that began before the first fault, because they have another cause. A service that was already dead
 * counts from the fault on.
 */
export function interruptionsByFaults(
  interruptions: readonly Interruption[],
  fromMs: Ms,
  skipsDeadServices: boolean,
): Interruption[] {
  const recent = interruptions.filter(({ toMs }) => toMs > fromMs);
  const isNew = (interruption: Interruption): boolean => interruption.fromMs >= fromMs - PROBED_EVERY_MS;
  const dead = recent.filter((it) => it.cause === 'service' && !isNew(it));
  if (skipsDeadServices && dead.length > 0) return recent.filter((it) => it.cause === 'address' && isNew(it));
  return [...recent.filter(isNew), ...dead.map((it) => ({ ...it, fromMs }))];
}

/** Returns the causes of the interruptions that are still in progress when the run ends. */
export function lastingCauses(interruptions: readonly Interruption[], endedAt: Ms): Interruption['cause'][] {
  return interruptions
    .filter(
      ({ cause, fromMs, toMs }) => toMs >= endedAt - OPEN_MS && (cause !== 'port' || toMs - fromMs > PORT_DOWN_MS),
    )
    .map(({ cause }) => cause);
}

function probedOutage(report: ScenarioReport, address: string, fromMs: Ms): Outage {
  const gaps = report.outages
    .filter((one) => one.address === address)
    .flatMap((one) => one.gaps)
    // Ignore outages that began before the fault, because they have another cause.
    .filter((gap) => gap.toMs > fromMs && gap.fromMs >= fromMs - PROBED_EVERY_MS);
  return {
    ms: gaps.reduce((longest, gap) => Math.max(longest, gap.toMs - gap.fromMs), 0),
    downtimeMs: totalLength(gaps),
    forGood: gaps.some((gap) => gap.toMs >= report.endedAt - OPEN_MS),
  };
}

function ownerAt({ holds: ownerships }: ScenarioReport, addresses: readonly string[], at: Ms): string | null {
  const [address] = addresses;
  const then = ownerships.filter((one) => one.address === address && one.fromMs <= at && one.toMs >= at - ANSWERED_MS);
  return then.sort((a, b) => b.toMs - a.toMs)[0]?.node ?? null;
}

/** Returns the node pairs whose heartbeats are still rerouted at the end. Both nodes of a pair log the event. */
function reroutedIn({ timeline }: ScenarioReport, fromMs: Ms): [string, string][] {
  const pairs = new Map<string, [string, string]>();
  for (const { at, entry } of timeline) {
    if (entry?.event !== 'rerouted' || entry.peer === undefined || at < fromMs) continue;
    const pair = [entry.node, entry.peer].sort() as [string, string];
    if (entry.to === 'public') pairs.set(pair.join(' '), pair);
    else pairs.delete(pair.join(' '));
  }
  return [...pairs.values()];
}
