/**
 * Measures the loss and the round-trip time between a NIC and a ping target, from the requests that `target-requests.ts`
 * sends anyway. The result is only reported. No verdict about a NIC depends on it.
 *
 * Routers limit their replies, so a lost request proves nothing. Scattered losses therefore start a test with trains of
 * pings that leave back to back. A rate limit that has refused one ping of a train has nothing left for the following
 * ones, whoever else uses it up, whereas a faulty link loses any of them:
 *
 *   ● ● ○ ○ ○   a rate limit explains this          ● ○ ● ● ●   only loss explains this
 *
 * On a layer 2 network, ARP requests or neighbor solicitations must be lost too, because a busy router may skip any ping.
 */

import { nextBackOffMs } from '../../../base/back-off.js';
import { NEVER, type Ms } from '../../../base/time.js';
import type { Tally } from '../../wire/link-probe.js';
import type { NicState } from '../interfaces/nic-state.js';
import { bridgedNetConfig } from '../poller/bridged.js';
import { loadLevels } from '../quality/load.js';
import { limitsOf } from '../quality/matrix.js';
import { paceOf } from '../quality/pace.js';
import { lossRatio, QUEUE_MS, sumTallies } from '../quality/reception.js';
import type { HealthContext, HealthContextWithoutActions } from '../state.js';
import { isDormant } from './contact.js';
import { recordTargetRoundTrip } from './target-latency.js';
import type { TargetPath } from './target-path.js';
import type { PingTargetTracker, Request, RequestKind, TargetQuality } from './target-state.js';

/** One train is sent in each sample, or in every fourth once the loss is proven. */
const TRAIN = { pings: 5, samplesWhileLossy: 4 };
/** What a train adds to the score if it has a gap, if only its last ping is lost, and if several last pings are lost. */
const TRAIN_SCORE = { gap: 1, last: -0.5, tail: -1.5 };
const SCORE = { proven: 4, refuted: -3 };
/** The following times are in samples. A request is lost if it is not answered within the first. */
const TIMEOUT_SAMPLES = 2;
const SLICE_SAMPLES = 5;
/** Two silences that begin within this time may have a common cause. */
const TOGETHER_SAMPLES = 4;
/** Two separate losses within `quiet` start a test, which ends after that time without a loss, or after `max`. */
const TEST_SAMPLES = { quiet: 20, max: 130 };
const PAUSE_SAMPLES = { min: 20, max: 320 };
/** The loss has ended when as many requests in a row have been answered as would have lost this many. */
const EXPECTED_LOSSES_UNTIL_CLEAN = 10;
const CLEAN_RUN = { min: 50, max: 1000 };
/** Only pings are lost if the same loss would have cost this many ARP or NDP requests, and none is missing. */
const EXPECTED_PROBE_LOSSES = 5;
const PROBES_LOST_MIN = 2;

function qualityOf(target: PingTargetTracker): TargetQuality {
  return (target.quality ??= {
    nextId: 0,
    open: [],
    slices: [],
    total: { sent: 0, lost: 0 },
    lostRun: 0,
    lossesAt: [],
    test: null,
    pause: { until: NEVER, forMs: 0 },
    latency: null,
  });
}

/** Records that a request is being sent, and returns its number. */
export function openTargetRequest(target: PingTargetTracker, kind: RequestKind, now: Ms): number {
  const quality = qualityOf(target);
  quality.open.push({ id: quality.nextId, kind, at: now, isAnswered: false });
  return quality.nextId++;
}

/**
 * Records a reply. One without a number, as in ARP, is taken to answer the latest open request of its kind. Returns
 * whether the reply belongs to a train, which must not influence the NIC's health.
 */
export function measureTargetReply(
  context: HealthContextWithoutActions,
  { nic, target }: Pick<TargetPath, 'nic' | 'target'>,
  kind: 'echo' | 'probe',
  id?: number,
): boolean {
  const { quality } = target;
  const waiting = quality?.open.filter((it) => !it.isAnswered && (id === undefined ? it.kind === kind : it.id === id));
  const request = waiting?.at(-1);
  if (!quality || !request) return false;
  request.isAnswered = true;
  if (request.kind === 'train') return true;
  if (id !== undefined || isOnlyCandidate(context, quality, request)) {
    const address = Object.keys(nic.targets).find((it) => nic.targets[it] === target)!;
    quality.latency = recordTargetRoundTrip(context, nic, address, quality.latency, context.now - request.at);
  }
  return false;
}

/**
 * Returns whether a reply without a number can only answer this request. If a later one has been sent, the reply may be
 * a duplicate. An earlier one is a candidate while it is unanswered, or if it left less than a round trip before.
 */
function isOnlyCandidate(
  { env, now }: HealthContextWithoutActions,
  { open, latency }: TargetQuality,
  { id, kind, at }: Request,
): boolean {
  // An old round trip must not keep every later one from being measured.
  const roundTripMs = latency !== null && now - latency.at < paceOf(env.cluster).outageMs ? latency.lastMs : 0;
  return open.every((it) => it.kind !== kind || it.id === id || (it.isAnswered && at - it.at > roundTripMs));
}

/**
 * Discards the lost requests of the targets that fell silent at about that time, together with a NIC that has now returned.
 * They are asked rarely, and would otherwise appear to be the only thing that is still dead.
 */
export function discardSilenceSince({ env, now }: HealthContextWithoutActions, nic: NicState, at: Ms): void {
  const togetherMs = TOGETHER_SAMPLES * paceOf(env.cluster).sampleMs;
  for (const {
    quality,
    contact: { answeredAt },
  } of Object.values(nic.targets)) {
    if (quality && now - answeredAt > togetherMs && Math.abs(answeredAt - at) < togetherMs) {
      Object.assign(quality, { open: [], lostRun: 0 });
    }
  }
}

export function discardOpenMeasurements({ quality }: PingTargetTracker): void {
  if (quality) quality.open = [];
}

/** Returns whether the measurement needs ARP or NDP requests beside the pings, to compare the two. */
export function needsTargetProbes({ env, now }: HealthContextWithoutActions, { quality }: PingTargetTracker): boolean {
  if (quality === undefined) return false;
  if (quality.test !== null) return true;
  // A long round trip can be timed only with one request at a time.
  const isSlow = now - (quality.latency?.slowSince ?? now) > 2 * paceOf(env.cluster).sampleMs;
  return isSlow && !quality.open.some(({ kind }) => kind === 'probe');
}

/** Evaluates the requests whose time has passed, and sends a train if one is due. Call it after each round's requests. */
export function advanceTargetMeasurement(context: HealthContext, path: TargetPath): void {
  const { env, state, now, out } = context;
  const { nic, address, target } = path;
  const { quality } = target;
  if (quality === undefined) return;
  const { sampleMs } = paceOf(env.cluster);
  // A stalled daemon may not have read its replies yet.
  if (now < (state.quality?.unsteadyUntil ?? NEVER)) return void (quality.open = []);
  while (quality.open.length > 0 && now - quality.open[0]!.at >= TIMEOUT_SAMPLES * sampleMs) {
    const requests = quality.open.splice(0, quality.open[0]!.kind === 'train' ? TRAIN.pings : 1);
    for (const request of requests) countRequest(context, path, quality, request);
    if (requests.length > 1 && quality.test && !isCongested(context, nic)) {
      quality.test.score = Math.min(SCORE.proven, quality.test.score + scoreTrain(requests));
    }
  }
  if (quality.test === null) startTestIfDue(context, path, quality);
  else judgeTest(context, path, quality);
  const { test } = quality;
  if (test === null || now < test.trainDueAt || target.contact.missed > 0) return;
  test.trainDueAt =
    Math.max(test.trainDueAt, now - sampleMs / 2) + sampleMs * (test.lossy ? TRAIN.samplesWhileLossy : 1);
  for (let i = 0; i < TRAIN.pings; i++) {
    out.push({ kind: 'send-echo', nic: nic.nic, target: address, id: openTargetRequest(target, 'train', now) });
  }
}

function countRequest(
  { env }: HealthContextWithoutActions,
  { nic, target }: TargetPath,
  quality: TargetQuality,
  { kind, at, isAnswered }: Request,
): void {
  const { sampleMs, windowMs } = paceOf(env.cluster);
  if (at - (quality.slices.at(-1)?.at ?? NEVER) >= SLICE_SAMPLES * sampleMs) {
    const slice = { at, echo: { sent: 0, lost: 0 }, probe: { sent: 0, lost: 0 } };
    quality.slices = [...quality.slices.filter((it) => at - it.at < windowMs), slice];
  }
  const tally = quality.slices.at(-1)![kind === 'probe' ? 'probe' : 'echo'];
  const lossy = quality.test?.lossy;
  tally.sent++;
  quality.total.sent++;
  if (isAnswered) {
    quality.lostRun = 0;
    if (lossy) lossy.cleanRun++;
    return;
  }
  tally.lost++;
  if (quality.lostRun++ === 0) quality.lossesAt = [...quality.lossesAt.slice(-1), at];
  if (lossy || isDormant(target)) quality.total.lost++;
  if (lossy && (kind === 'probe' || bridgedNetConfig(env, nic.net).routed)) {
    Object.assign(lossy, { lostAt: at, cleanRun: 0 });
  }
}

function scoreTrain(train: readonly Request[]): number {
  const firstLost = train.findIndex(({ isAnswered }) => !isAnswered);
  if (firstLost < 0) return 0;
  if (train.slice(firstLost).some(({ isAnswered }) => isAnswered)) return TRAIN_SCORE.gap;
  return firstLost === train.length - 1 ? TRAIN_SCORE.last : TRAIN_SCORE.tail;
}

/**
 * Returns whether a full queue may explain the NIC's losses. A router's own round trip varies too much to show a queue,
 * but those to the other NICs show it, in whichever direction it is.
 */
function isCongested(context: HealthContextWithoutActions, nic: NicState): boolean {
  const { env, state, now } = context;
  if (Object.values(loadLevels(context, nic.nic)).includes('full')) return true;
  const pairs = Object.values(state.quality?.nets[nic.net]?.nics[nic.nic]?.pairs ?? {});
  const { outageMs } = paceOf(env.cluster);
  const timed = pairs.flatMap(({ reception: it }) => (it?.latency && now - it.at < outageMs ? it.latency : []));
  const queued = timed.filter(({ lastMs, leastMs }) => lastMs > leastMs + QUEUE_MS);
  return queued.length > 0 && 2 * queued.length >= timed.length;
}

/** Returns the requests since the loss began. */
function talliesSinceOnset({ slices }: TargetQuality): Record<'echo' | 'probe', Tally> {
  const since = slices.slice(
    Math.max(
      0,
      slices.findIndex(({ echo, probe }) => echo.lost + probe.lost > 0),
    ),
  );
  return { echo: sumTallies(since.map(({ echo }) => echo)), probe: sumTallies(since.map(({ probe }) => probe)) };
}

function losesOnlyPings(quality: TargetQuality): boolean {
  const { echo, probe } = talliesSinceOnset(quality);
  return probe.lost === 0 && probe.sent * lossRatio(echo) >= EXPECTED_PROBE_LOSSES;
}

/** Returns whether the target has lost requests twice within that time, apart from pings that it limits. */
export function hasScatteredLoss(quality: TargetQuality, withinMs: Ms, now: Ms): boolean {
  return quality.lossesAt.length > 1 && now - quality.lossesAt[0]! < withinMs && !losesOnlyPings(quality);
}

function startTestIfDue(
  { env, now }: HealthContextWithoutActions,
  { target }: TargetPath,
  quality: TargetQuality,
): void {
  if (isDormant(target)) Object.assign(quality, { slices: [], lossesAt: [] });
  if (now < quality.pause.until || target.probes.role.is !== 'holder' || !target.pings.isResolved) return;
  if (hasScatteredLoss(quality, TEST_SAMPLES.quiet * paceOf(env.cluster).sampleMs, now)) {
    quality.test = { since: now, trainDueAt: now, score: 0, lossy: null };
  }
}

function judgeTest(
  { env, now }: HealthContextWithoutActions,
  { nic, target }: TargetPath,
  quality: TargetQuality,
): void {
  const { sampleMs } = paceOf(env.cluster);
  const test = quality.test!;
  const { echo, probe } = talliesSinceOnset(quality);
  const { routed } = bridgedNetConfig(env, nic.net);
  // A rate limit may add to the loss of the pings.
  const isLimited = !routed && lossRatio(echo) > 3 * lossRatio(probe);
  const ratio = lossRatio(isLimited ? probe : sumTallies([echo, probe]));
  const isAboveThreshold = ratio >= limitsOf(env, nic.net).lossRatio && (routed || probe.lost >= PROBES_LOST_MIN);
  if (test.score >= SCORE.proven && isAboveThreshold) {
    test.lossy ??= { ratio, lostAt: quality.lossesAt.at(-1)!, cleanRun: 0 };
  }
  const { lossy } = test;
  if (lossy?.cleanRun === 0 && isAboveThreshold) lossy.ratio = ratio;
  const hasEnded = lossy
    ? lossy.cleanRun >= Math.max(CLEAN_RUN.min, Math.min(CLEAN_RUN.max, EXPECTED_LOSSES_UNTIL_CLEAN / lossy.ratio)) ||
      ratio < limitsOf(env, nic.net).lossRatio / 2
    : now - quality.lossesAt.at(-1)! > TEST_SAMPLES.quiet * sampleMs ||
      now - test.since > TEST_SAMPLES.max * sampleMs ||
      losesOnlyPings(quality);
  if (!hasEnded && test.score > SCORE.refuted && !isDormant(target) && target.probes.role.is === 'holder') return;
  quality.test = null;
  if (lossy) return void Object.assign(quality, { slices: [], lossesAt: [] });
  const longestMs = PAUSE_SAMPLES.max * sampleMs;
  const previousMs = now - quality.pause.until > 2 * longestMs ? 0 : quality.pause.forMs;
  const forMs = nextBackOffMs(previousMs, PAUSE_SAMPLES.min * sampleMs, longestMs);
  quality.pause = { until: now + forMs, forMs };
}
