/** Computes the outcome of a simulation run for each package: its owner, and the outage that clients saw. */
import type { Ms } from '../../core/input.js';
import { floatingAddresses } from '../../core/takeover/floating/floating-address.js';
import type { ScenarioReport } from '../report.js';
import { deadServiceOutage, serviceFailureTimes } from './dead-service.js';
import { translatedAddresses } from './routing.js';
import type { SimulationResult } from './simulation-run.js';
import type { WhatIfClusterInput } from './situation.js';

export interface Outage {
  /** The length of the longest outage. A value of 0 means no outage above 5 ms. */
  ms: Ms;
  /** Whether the outage still lasted at the end of the run. */
  forGood: boolean;
}

export interface PackageOutcome extends Outage {
  package: string;
  before: string | null;
  after: string | null;
  /** It is set if the package ends on a node where its service has failed. */
  onDeadService?: true;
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

/** With `skipsDeadServices`, a package whose service had failed before the faults is judged by its addresses alone. */
export function computeOutcome(
  situation: WhatIfClusterInput,
  { report, fromMs }: SimulationResult,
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
      const outages = own.map((address) =>
        probed.has(address) ? probedOutage(report, address, fromMs) : unprobedOutage(report, address, fromMs),
      );
      const before = ownerAt(report, own, fromMs);
      const after = report.holders[name] ?? null;
      const failedAt = serviceFailureTimes(situation, report, it);
      if (skipsDeadServices && failedAt.get(before ?? '') === -Infinity) failedAt.clear();
      outages.push(deadServiceOutage(report, own[0], failedAt, fromMs));
      return {
        package: name,
        before,
        after,
        ms: Math.max(...outages.map(({ ms }) => ms)),
        forGood: outages.some(({ forGood }) => forGood),
        ...(own.length > 0 && failedAt.has(after ?? '') && { onDeadService: true as const }),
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

function probedOutage(report: ScenarioReport, address: string, fromMs: Ms): Outage {
  const gaps = report.outages
    .filter((one) => one.address === address)
    .flatMap((one) => one.gaps)
    // Ignore outages that began before the fault, because they have another cause.
    .filter((gap) => gap.toMs > fromMs && gap.fromMs >= fromMs - PROBED_EVERY_MS);
  return {
    ms: gaps.reduce((longest, gap) => Math.max(longest, gap.toMs - gap.fromMs), 0),
    forGood: gaps.some((gap) => gap.toMs >= report.endedAt - OPEN_MS),
  };
}

/** Returns the outage of an address that no client pings, measured as the time in which no node answered for it. */
function unprobedOutage({ holds, endedAt }: ScenarioReport, address: string, fromMs: Ms): Outage {
  const answered = holds
    .filter((one) => one.address === address && one.toMs >= fromMs - ANSWERED_MS)
    .sort((a, b) => a.fromMs - b.fromMs);
  if (answered.length === 0) return { ms: 0, forGood: false };
  let until = answered[0]!.toMs;
  let longest = 0;
  for (const hold of answered) {
    longest = Math.max(longest, hold.fromMs - until);
    until = Math.max(until, hold.toMs);
  }
  const forGood = endedAt - until > ANSWERED_MS;
  return { ms: forGood ? Math.max(longest, endedAt - until) : longest, forGood };
}

function ownerAt({ holds }: ScenarioReport, addresses: readonly string[], at: Ms): string | null {
  const [address] = addresses;
  const then = holds.filter((one) => one.address === address && one.fromMs <= at && one.toMs >= at - ANSWERED_MS);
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
