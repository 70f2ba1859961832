/**
 * Tracks whether a NIC's kernel receive counter is moving or stalled. Link-local multicast frames are excluded, because
 * they prove nothing beyond the nearest switch.
 *
 * The counter sees all traffic and not only polls, so a moving counter proves that the NIC still receives, and vetoes a
 * verdict. `other-hosts.ts` blames a silent port that has no ping target only if its counter has stopped too. With
 * `failureDetection: inout`, `nic-evaluation.ts` demands the same of every NIC. On a network without a ping target,
 * `targets/reach.ts` takes a moving counter as the sign that the node still reaches its clients.
 *
 * Some NICs update their counters on a timer, such as Broadcom's tg3 once per second, so a counter that does not move
 * between updates is not stalled. The update interval is learned from frames that are received first and counted later.
 */

import type { Ms } from '../../../base/time.js';
import type { NicCounters } from '../../input.js';
import type { HealthContextWithoutActions } from '../state.js';
import type { NicState } from './nic-state.js';
import { recordPacketSample } from './packet-rate.js';

/** The longest counter update interval of any known NIC. A longer delay must have another cause. */
const PAUSE_MAX_MS: Ms = 5000;
/** The fraction of a poll interval by which a counter reading may be late. */
const LATENESS_FRACTION = 0.25;

export function updateCounters({ state, now }: HealthContextWithoutActions, counters: NicCounters[], pollMs: Ms): void {
  for (const read of counters) {
    const nic = state.nics[read.nic];
    if (nic === undefined) continue;
    const moved = read.rxPackets - nic.rxPackets - (read.rxLinkLocal - nic.rxLinkLocal);
    // A counter that decreased belongs to a new device.
    if (moved < 0) resetCounterLag(nic);
    if (nic.rxPackets >= 0) {
      learnCounterLag(nic, moved > 0, pollMs, now);
      if (moved > 0) nic.movedAt = now;
    }
    nic.rxPackets = read.rxPackets;
    nic.txPackets = read.txPackets;
    nic.rxLinkLocal = read.rxLinkLocal;
    nic.packetSamples ??= [];
    recordPacketSample(nic.packetSamples, { at: now, rx: read.rxPackets, tx: read.txPackets }, counterLagMs(nic));
  }
}

function learnCounterLag(nic: NicState, moved: boolean, pollMs: Ms, now: Ms): void {
  if (!moved) {
    if (nic.heardAnyAt > now - pollMs) nic.uncountedSince ??= now - pollMs;
    return;
  }
  const pauseMs = now - (nic.uncountedSince ?? now);
  delete nic.uncountedSince;
  // A single unchanged reading proves nothing, because a frame may have arrived just as the reading was taken.
  if (pauseMs > pollMs * (1 + LATENESS_FRACTION) && pauseMs <= PAUSE_MAX_MS) nic.countPauseMs = pauseMs;
  else if (now - nic.movedAt < counterLagMs(nic) / 2) resetCounterLag(nic);
}

function resetCounterLag(nic: NicState): void {
  delete nic.countPauseMs;
  delete nic.uncountedSince;
}

export function counterLagMs({ countPauseMs }: NicState): Ms {
  return countPauseMs ?? 0;
}

/** Returns whether the receive counter moved within that time, allowing for the NIC's update interval. */
export function hasRxCounterMoved(nic: NicState, withinMs: Ms, now: Ms): boolean {
  return now - nic.movedAt <= withinMs + counterLagMs(nic);
}

/** Returns whether the receive counter proves that a frame arrived after that time, however late it was counted. */
export function hasCountedFrameAfter(nic: NicState, at: Ms, pollMs: Ms): boolean {
  return nic.movedAt - counterLagMs(nic) - pollMs * (1 + LATENESS_FRACTION) > at;
}

/** Returns whether the receive counter stayed unchanged in the latest reading that could have shown a frame. */
export function isRxCounterStalled(nic: NicState, pollMs: Ms, now: Ms): boolean {
  return !hasRxCounterMoved(nic, pollMs * (1 + LATENESS_FRACTION), now);
}

/**
 * Returns whether the counter's last increase may be due only to frames from before the NIC fell silent. Only the next
 * counter update can settle that.
 */
export function isAwaitingRxCounterUpdate(nic: NicState, pollMs: Ms, now: Ms): boolean {
  const pauseMs = counterLagMs(nic);
  const mayBeOld = nic.movedAt <= nic.heardAnyAt + pauseMs + pollMs * (1 + LATENESS_FRACTION);
  return pauseMs > 0 && mayBeOld && !isRxCounterStalled(nic, pollMs, now);
}
