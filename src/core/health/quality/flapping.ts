/**
 * Treats a link as lossy if it keeps going down, each time too briefly for a failover. The probes cannot measure that loss,
 * because none is sent without a carrier, so the node adds up its outages. Another node is cleaner only if it reports that
 * it has worked since before those outages (`steadiness.ts`), and if the probes between the outages have passed in both directions.
 */

import type { Ms } from '../../../base/time.js';
import type { Tally } from '../../wire/link-probe.js';
import type { NetState, NicState } from '../interfaces/nic-state.js';
import { bridgedNetConfig } from '../poller/bridged.js';
import { nodeOf, type HealthContextWithoutActions, type HealthState } from '../state.js';
import { netQualityOf } from './access.js';
import { limitsOf } from './matrix.js';
import { paceOf } from './pace.js';
import { extendTest, startTest } from './rate.js';
import { lossRatio, sumTallies } from './reception.js';
import type { Direction, LossyNet, NetQuality, Outage } from './state.js';

interface Threshold {
  outages: number;
  costMs: Ms;
}

export const FLAPPING_WINDOW_MS: Ms = 30_000;
/** The other nodes are measured from the first threshold on, so that the result is ready at the second. */
const SUSPECTED: Threshold = { outages: 2, costMs: 500 };
const FLAPPING: Threshold = { outages: 3, costMs: 2000 };
/** One outage counts for no more than this, so that a pulled cable whose plug then bounces is not flapping. */
const OUTAGE_COST_MAX_MS: Ms = 1000;
/** The flapping has ended once the link has stayed up for twice its longest pause, and at least this long. */
const QUIET_MIN_MS: Ms = 5000;
/** A destination is not measured before this many probes have been sent in each direction. */
const PROBES_MIN = 100;

/** Records the start or the end of an outage. It must be called whenever the verdict of one of the network's NICs changes. */
export function trackOutages({ state, now }: HealthContextWithoutActions, net: NetState): void {
  const nics = net.nics.map((name) => state.nics[name]!);
  const isOut = nics.every(({ verdict }) => verdict.health === 'down') && nics.some(({ link }) => link !== 'up');
  const latest = state.quality?.nets[net.name]?.flapping?.outages.at(-1);
  if (latest?.until === null) {
    if (!isOut) latest.until = now;
  } else if (isOut) {
    const quality = netQualityOf(state, net.name);
    const totals = Object.fromEntries(Object.keys(quality.rows).map((key) => [key, probeTotals(nics, quality, key)]));
    quality.flapping ??= { outages: [], suspectedAt: null, isProven: false };
    quality.flapping.outages.push({ from: now, until: null, totals });
  }
}

/** Returns whether one of this node's networks has had more than one outage within `FLAPPING_WINDOW_MS`. */
export function hasRepeatedOutage(state: HealthState): boolean {
  const nets = Object.values(state.quality?.nets ?? {});
  return nets.some(({ flapping }) => flapping !== undefined && flapping.outages.length > 1);
}

/** Returns the counts of all probes that the local NICs have exchanged with the NIC of another node. */
function probeTotals(nics: readonly NicState[], quality: NetQuality, other: string): Record<Direction, Tally> {
  return {
    sends: sumTallies(nics.flatMap(({ key }) => quality.rows[other]?.senders?.[key]?.total ?? [])),
    receives: sumTallies(nics.flatMap(({ nic }) => quality.nics[nic]?.pairs[other]?.reception?.total ?? [])),
  };
}

function reaches(threshold: Threshold, outages: readonly Outage[], now: Ms): boolean {
  const costMs = outages.reduce((sum, { from, until }) => sum + Math.min(OUTAGE_COST_MAX_MS, (until ?? now) - from), 0);
  return outages.length >= threshold.outages && costMs >= threshold.costMs;
}

function hasEnded(outages: readonly Outage[], now: Ms): boolean {
  const pausesMs = outages.slice(1).map(({ from }, i) => from - outages[i]!.until!);
  return now - (outages.at(-1)!.until ?? now) >= Math.max(QUIET_MIN_MS, 2 * Math.max(...pausesMs));
}

/** Forgets old outages, judges the others, and has the network probed while they go on. */
export function reviewOutages(context: HealthContextWithoutActions, net: NetState, quality: NetQuality): void {
  const { env, now } = context;
  const flapping = quality.flapping!;
  const outages = flapping.outages.filter(({ until }) => now - (until ?? now) < FLAPPING_WINDOW_MS);
  if (outages.length === 0) return void delete quality.flapping;
  flapping.outages = outages;
  flapping.isProven ||= reaches(FLAPPING, outages, now);
  if (!reaches(SUSPECTED, outages, now) || hasEnded(outages, now)) {
    flapping.suspectedAt = null;
    return;
  }
  flapping.suspectedAt ??= now;
  quality.wanted.watch = Math.max(quality.wanted.watch, now + paceOf(env.cluster).sampleMs);
  // Only a node with packages needs a destination. If it finds none at first, its tests become rarer.
  if (latestPackageStart(context) === null) return;
  const isNew = now - flapping.suspectedAt < FLAPPING_WINDOW_MS / 2;
  startTest(context, net.name, isNew);
  if (isNew) extendTest(context, quality);
}

function latestPackageStart({ env }: HealthContextWithoutActions): Ms | null {
  const starts = Object.values(env.jobs).flatMap(({ state, since }) => (state === 'running' ? since : []));
  return starts.length === 0 ? null : Math.max(...starts);
}

/** Returns null unless the link flaps, or is held because it has not yet stayed up for a whole window since. */
export function lossByFlapping(
  context: HealthContextWithoutActions,
  net: NetState,
  quality: NetQuality,
): LossyNet | null {
  const { env, now } = context;
  if (!quality.flapping?.isProven) return null;
  const { outages } = quality.flapping;
  const isReportOnly = bridgedNetConfig(env, net.name).quality?.reportOnly === true;
  if (!reaches(FLAPPING, outages, now) || hasEnded(outages, now)) {
    return isReportOnly ? null : { isLossy: false, cleaner: [] };
  }
  // An operator may bring a package here after a repair, and only a further outage sends it away again.
  const mayMove = !isReportOnly && (latestPackageStart(context) ?? Infinity) < outages.at(-1)!.from;
  const clean = mayMove
    ? Object.keys(quality.rows).filter((key) => wasCleanThroughout(context, net, quality, key))
    : [];
  return { isLossy: true, isFlapping: true, cleaner: [...new Set(clean.map(nodeOf))].sort() };
}

function wasCleanThroughout(
  { env, state, now }: HealthContextWithoutActions,
  net: NetState,
  quality: NetQuality,
  other: string,
): boolean {
  const { outages } = quality.flapping!;
  const { at, steadyForMs, isAvoided } = quality.rows[other]!;
  // Only a report from after the latest outage can show that the other NIC did not share it.
  if (steadyForMs === undefined || isAvoided || at <= (outages.at(-1)!.until ?? now)) return false;
  const unshared = outages.filter(({ from }) => from > at - steadyForMs);
  if (!reaches(FLAPPING, unshared, now)) return false;
  const nics = net.nics.map((name) => state.nics[name]!);
  const [before, after] = [unshared[0]!.totals[other], probeTotals(nics, quality, other)];
  return (['sends', 'receives'] as const).every((way) => {
    const sent = after[way].sent - (before?.[way].sent ?? 0);
    const lost = after[way].lost - (before?.[way].lost ?? 0);
    return sent >= PROBES_MIN && lossRatio({ sent, lost }) < limitsOf(env, net.name).lossRatio;
  });
}
