/**
 * Kernel counters: is the received count moving or stalled? Link-local group frames prove nothing beyond the next switch.
 *
 * Some cards update what they show by a timer of their own, Broadcom's tg3 once a second: a count that stands still between is not
 * stalled. How often a card does shows while frames are heard on it that are counted later.
 */
import type { Counters, Ms } from '../input.js';
import type { NicState } from './nic-state.js';
import type { Moment } from './state.js';

/** Cards with a longer pause are not known; a count that comes later than that was held up by something else. */
const PAUSE_MAX_MS: Ms = 5000;
/** Readings may come late by so much of a poll. */
const LATE_PART = 0.25;

export function readCounters({ state, now }: Moment, counters: Counters[], pollMs: Ms): void {
  for (const read of counters) {
    const nic = state.nics[read.nic];
    if (nic === undefined) continue;
    const moved = read.rxPackets - nic.rxPackets - (read.rxLinkLocal - nic.rxLinkLocal);
    // A count that fell belongs to a new card.
    if (moved < 0) forgetPause(nic);
    if (nic.rxPackets >= 0) {
      learnPause(nic, moved > 0, pollMs, now);
      if (moved > 0) nic.movedAt = now;
    }
    nic.rxPackets = read.rxPackets;
    nic.txPackets = read.txPackets;
    nic.rxLinkLocal = read.rxLinkLocal;
  }
}

function learnPause(nic: NicState, moved: boolean, pollMs: Ms, now: Ms): void {
  if (!moved) {
    if (nic.heardAnyAt > now - pollMs) nic.uncountedSince ??= now - pollMs;
    return;
  }
  const pauseMs = now - (nic.uncountedSince ?? now);
  delete nic.uncountedSince;
  // One reading in between says nothing: a frame may have come as that was taken.
  if (pauseMs > pollMs * (1 + LATE_PART) && pauseMs <= PAUSE_MAX_MS) nic.countPauseMs = pauseMs;
  else if (now - nic.movedAt < pauseOf(nic) / 2) forgetPause(nic);
}

function forgetPause(nic: NicState): void {
  delete nic.countPauseMs;
  delete nic.uncountedSince;
}

function pauseOf({ countPauseMs }: NicState): Ms {
  return countPauseMs ?? 0;
}

/** Was a received frame counted within that time, as far as its card tells yet? */
export function hasCounted(nic: NicState, withinMs: Ms, now: Ms): boolean {
  return now - nic.movedAt <= withinMs + pauseOf(nic);
}

/** No received frame was counted in the last reading that could tell of one. */
export function isStalled(nic: NicState, pollMs: Ms, now: Ms): boolean {
  return !hasCounted(nic, pollMs * (1 + LATE_PART), now);
}

/** What moved its count last may all have come before it fell silent: only the card's next update will tell. */
export function awaitsCount(nic: NicState, pollMs: Ms, now: Ms): boolean {
  const pauseMs = pauseOf(nic);
  const mayBeOld = nic.movedAt <= nic.heardAnyAt + pauseMs + pollMs * (1 + LATE_PART);
  return pauseMs > 0 && mayBeOld && !isStalled(nic, pollMs, now);
}
