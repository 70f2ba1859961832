/**
 * Checks that the clocks of two nodes run at rates that are safe for leases. Leases depend on the ratio of the rates,
 * so each node measures that ratio for each peer. The age of a peer's timestamp is known to within the round-trip time,
 * and all calculations use those bounds. Jitter or a permanent change in delay therefore makes the measurement less
 * precise but never wrong, and the alarm is raised and cleared only on proof.
 */

import { MAX_CLOCK_RATE_ERROR } from '../../../base/lease-duration.js';
import { NEVER, type Ms } from '../../../base/time.js';
import type { AlarmKey } from '../../reporting/alarm-key.js';
import { clearAlarm, raiseAlarm, recordDecision } from '../../reporting/journal.js';
import { decodeClock, encodeClock } from '../../wire/clock.js';
import type { HeartbeatPart } from '../../wire/part.js';
import type { HealthContext } from '../state.js';
import type { ClockSample, ClockState, PeerState } from './peer-state.js';

/** The interval between clock reports to a peer. */
const REPORT_INTERVAL_MS: Ms = 2000;
/** Within each span of this length, only the sample with the shortest round trip is kept. */
const SPAN_MS: Ms = 8000;
/** The minimum time between the two samples that are compared. */
const MEASUREMENT_MS: Ms = 8 * SPAN_MS;
const SPANS_KEPT = MEASUREMENT_MS / SPAN_MS + 2;
/** A timestamp that the peer held for longer than this before echoing it is too imprecise to use. */
const HELD_MAX_MS: Ms = 20_000;
/** The margin for the rounding of timestamps. */
const ROUNDING_MARGIN_MS: Ms = 0.1;

/** The largest and smallest allowed differences between the rates of two clocks, as fractions. */
export const CLOCK_RATE_DIFFERENCE_MAX = (1 + MAX_CLOCK_RATE_ERROR) / (1 - MAX_CLOCK_RATE_ERROR) - 1;
export const CLOCK_RATE_DIFFERENCE_MIN = (1 - MAX_CLOCK_RATE_ERROR) / (1 + MAX_CLOCK_RATE_ERROR) - 1;

export function initialClockState(): ClockState {
  return { saidAt: NEVER, heard: null, samples: [] };
}

const micros = (span: Ms): number => Math.max(0, Math.round(span * 1000));

/** Builds the clock report for the next heartbeat to the peer. Returns null if none is due yet. */
export function buildClockReportForHeartbeat({ clock }: PeerState, now: Ms): HeartbeatPart | null {
  if (now - clock.saidAt < REPORT_INTERVAL_MS) return null;
  clock.saidAt = now;
  const { heard } = clock;
  const answer = heard === null ? { heard: 0, held: 0 } : { heard: heard.time, held: micros(now - heard.at) };
  return encodeClock({ time: micros(now), ...answer });
}

/**
 * Handles the clock timestamps in an accepted heartbeat. `answersUs` is whether the heartbeat is addressed to the
 * current instance of this daemon, rather than to one from before a restart.
 */
export function handleClockReport(
  context: HealthContext,
  peer: PeerState,
  part: HeartbeatPart,
  answersUs: boolean,
): void {
  const { now } = context;
  const report = decodeClock(part);
  if (report === null) return;
  const { clock } = peer;
  if (clock.heard === null || report.time > clock.heard.time) clock.heard = { time: report.time, at: now };
  const heldMs = report.held / 1000;
  if (!answersUs || report.heard === 0 || heldMs > HELD_MAX_MS) return;
  clock.roundTripMs = Math.max(0, now - report.heard / 1000 - heldMs);
  // Compute the maximum age of the peer's timestamp by the peer's clock, which may run fast.
  const roundTripMs =
    (1 + CLOCK_RATE_DIFFERENCE_MAX) *
      Math.max(0, now - report.heard / 1000 - (1 - CLOCK_RATE_DIFFERENCE_MAX) * heldMs) +
    ROUNDING_MARGIN_MS;
  addSample(clock, { at: now, aheadMs: now - report.time / 1000, roundTripMs });
  updateAlarm(context, peer);
}

function addSample({ samples }: ClockState, sample: ClockSample): void {
  const last = samples.at(-1);
  const span = ({ at }: ClockSample): number => Math.floor(at / SPAN_MS);
  if (last === undefined || span(last) !== span(sample)) samples.push(sample);
  else if (sample.roundTripMs < last.roundTripMs) samples[samples.length - 1] = sample;
  if (samples.length > SPANS_KEPT) samples.shift();
}

/**
 * Returns the lower and upper bounds on how much faster the peer's clock runs than the local one, as fractions. Returns
 * null if there are not enough samples yet.
 */
export function clockRateDifference({ samples }: ClockState): { least: number; most: number; overMs: Ms } | null {
  const last = samples.at(-1);
  const first = samples.findLast(({ at }) => last!.at - at >= MEASUREMENT_MS);
  if (last === undefined || first === undefined) return null;
  const overMs = last.at - first.at;
  const fellMs = first.aheadMs - last.aheadMs;
  return { least: (fellMs - first.roundTripMs) / overMs, most: (fellMs + last.roundTripMs) / overMs, overMs };
}

function updateAlarm(context: HealthContext, peer: PeerState): void {
  const measured = clockRateDifference(peer.clock);
  if (measured === null) return;
  const { least, most, overMs } = measured;
  const { state } = context;
  const key = alarmKey(peer);
  const isKnown = state.alarms[key] !== undefined;
  const evidence = { leastPpm: ppm(least), mostPpm: ppm(most), overMs };
  if (least > CLOCK_RATE_DIFFERENCE_MAX || most < CLOCK_RATE_DIFFERENCE_MIN) {
    raiseAlarm(
      context,
      key,
      'clock-rate',
      { node: peer.node, limitPpm: ppm(CLOCK_RATE_DIFFERENCE_MAX), ...evidence },
      evidence,
    );
    if (!isKnown) recordDecision(context, peer.node, state.alarms[key]!.text, 'clock-rate', evidence);
  } else if (isKnown && least >= CLOCK_RATE_DIFFERENCE_MIN && most <= CLOCK_RATE_DIFFERENCE_MAX) {
    recordDecision(
      context,
      peer.node,
      `the clock of ${peer.node} runs at the correct rate again`,
      'clock-rate',
      evidence,
    );
    clearAlarm(context, key, evidence);
  }
}

/** Clears the clock rate alarm about a peer that is gone. Its clock is measured again when it returns. */
export function clearClockRateAlarm(context: HealthContext, peer: PeerState): void {
  clearAlarm(context, alarmKey(peer));
}

function alarmKey({ node }: PeerState): AlarmKey<'clock-rate'> {
  return `clock-rate ${node}`;
}

function ppm(part: number): number {
  return Math.round(part * 1e6);
}
