/** Implements an anti-replay window over the last 64 sequence numbers (RFC 4303 section 3.4.3). */

import type { ReplayWindow } from '../heartbeats/peer-state.js';

export function emptyReplayWindow(): ReplayWindow {
  return { highest: 0, low: 0, high: 0 };
}

/** Returns whether the sequence number was already received or is too old for the window. Sequence numbers start at 1. */
export function isReplayed(replayWindow: ReplayWindow, sequence: number): boolean {
  if (sequence > replayWindow.highest) return false;
  const behind = replayWindow.highest - sequence;
  if (behind >= 64 || sequence < 1) return true;
  return (((behind < 32 ? replayWindow.low : replayWindow.high) >>> (behind & 31)) & 1) === 1;
}

/**
 * Marks a sequence number as received. All numbers before the first one count as received too, because they may have
 * been sent to an earlier run of this daemon.
 */
export function markReceived(replayWindow: ReplayWindow, sequence: number): void {
  if (replayWindow.highest === 0) {
    replayWindow.highest = sequence;
    replayWindow.low = replayWindow.high = 0xffffffff;
    return;
  }
  const ahead = sequence - replayWindow.highest;
  if (ahead <= 0) {
    const behind = -ahead;
    if (behind < 32) replayWindow.low = (replayWindow.low | (1 << behind)) >>> 0;
    else if (behind < 64) replayWindow.high = (replayWindow.high | (1 << (behind - 32))) >>> 0;
    return;
  }
  replayWindow.highest = sequence;
  if (ahead >= 64) {
    replayWindow.high = 0;
    replayWindow.low = 1;
  } else if (ahead >= 32) {
    replayWindow.high = (replayWindow.low << (ahead - 32)) >>> 0;
    replayWindow.low = 1;
  } else {
    replayWindow.high = ((replayWindow.high << ahead) | (replayWindow.low >>> (32 - ahead))) >>> 0;
    replayWindow.low = ((replayWindow.low << ahead) | 1) >>> 0;
  }
}
