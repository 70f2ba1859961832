/**
 * Defines the timing profiles and the rules that timing settings must satisfy. A lease must have certainly expired
 * before another node stops waiting for it, and a NIC must be polled more than once before it is marked down.
 */

import type { Timing } from '../base/cluster.js';
import { leaseMs, safeWaitForLeaseExpiryMs } from '../base/lease-duration.js';
import type { Ms } from '../base/time.js';
import { formatConfigDuration } from './values/duration.js';

export type TimingProfile = 'default' | 'fast' | 'calm';

export const TIMING_PROFILES: Readonly<Record<TimingProfile, Timing>> = {
  default: {
    pollMs: 200,
    pollMisses: 3,
    carrierPollMs: 20,
    heartbeatMs: 200,
    nodeTimeoutMs: 1000,
    marginMs: 50,
    renewLateMaxMs: 20,
  },
  fast: {
    pollMs: 20,
    pollMisses: 3,
    carrierPollMs: 10,
    heartbeatMs: 20,
    nodeTimeoutMs: 200,
    marginMs: 40,
    renewLateMaxMs: 10,
  },
  calm: {
    pollMs: 500,
    pollMisses: 4,
    carrierPollMs: 50,
    heartbeatMs: 500,
    nodeTimeoutMs: 5000,
    marginMs: 250,
    renewLateMaxMs: 50,
  },
};

export const LEASE_SAFETY_MARGIN_MIN_MS = 15;

export interface TimingViolation {
  /** The configuration key at which the violation is reported. */
  key: 'poll' | 'pollMisses' | 'carrierPoll' | 'heartbeat' | 'nodeTimeout' | 'margin' | 'renewLateMax';
  text: string;
}

/** Returns every rule that the timing settings violate, with the values involved. */
export function findTimingViolations(timing: Timing): TimingViolation[] {
  const { pollMs, pollMisses, carrierPollMs, heartbeatMs, nodeTimeoutMs, marginMs, renewLateMaxMs } = timing;
  const longestMs = leaseMs(timing);
  const show = formatConfigDuration;
  const broken: TimingViolation[] = [];
  const refuse = (key: TimingViolation['key'], text: string): void => void broken.push({ key, text });

  if (pollMs < 5) {
    refuse(
      'poll',
      `the polling interval (poll) is ${show(pollMs)}; use at least 5ms, because ordinary kernel delays can be almost 5ms`,
    );
  }
  if (pollMisses < 2) {
    refuse(
      'pollMisses',
      `pollMisses is ${pollMisses}; use at least 2, so that one lost frame does not mark an interface as down`,
    );
  }
  if (carrierPollMs < 1) refuse('carrierPoll', `carrierPoll is ${show(carrierPollMs)}; use at least 1ms`);
  if (carrierPollMs > pollMs) {
    refuse(
      'carrierPoll',
      `carrierPoll is ${show(carrierPollMs)}, which is longer than poll (${show(pollMs)}); use at most ${show(pollMs)}`,
    );
  }
  if (heartbeatMs < 1) refuse('heartbeat', `heartbeat is ${show(heartbeatMs)}; use at least 1ms`);
  if (marginMs < LEASE_SAFETY_MARGIN_MIN_MS) {
    refuse(
      'margin',
      `the safety margin between lease expiry and failover (margin) is ${show(marginMs)}; use at least ${show(LEASE_SAFETY_MARGIN_MIN_MS)}, because the kernel can take that long to block a virtual IP after its lease expires`,
    );
  }
  if (longestMs <= 0) {
    refuse(
      'nodeTimeout',
      `nodeTimeout is ${show(nodeTimeoutMs)}, which leaves no time for a lease; it must be longer than ${show(safeWaitForLeaseExpiryMs(0, timing))}, which is margin (${show(marginMs)}) plus an allowance for clock drift`,
    );
    return broken;
  }
  const lease = `the lease (${show(longestMs)}, derived from nodeTimeout ${show(nodeTimeoutMs)} and margin ${show(marginMs)})`;
  if (heartbeatMs > longestMs / 4) {
    refuse(
      'heartbeat',
      `heartbeat is ${show(heartbeatMs)}, which is more than a quarter of ${lease}; use at most ${show(floor(longestMs / 4))}`,
    );
  }
  if (renewLateMaxMs > longestMs / 10) {
    refuse(
      'renewLateMax',
      `renewLateMax is ${show(renewLateMaxMs)}, which is more than a tenth of ${lease}; use at most ${show(floor(longestMs / 10))}`,
    );
  }
  return broken;
}

function floor(ms: Ms): Ms {
  return Math.floor(ms * 10) / 10;
}

/**
 * Fills in the missing timing settings from the default profile. The default `renewLateMax` is lowered if the resulting
 * lease would not allow it.
 */
export function withDefaultTimingSettings(given: Partial<Timing>): Timing {
  const timing = { ...TIMING_PROFILES.default, ...given };
  if (given.renewLateMaxMs === undefined) {
    const tenth = floor(leaseMs(timing) / 10);
    if (tenth > 0) timing.renewLateMaxMs = Math.min(timing.renewLateMaxMs, tenth);
  }
  return timing;
}
