/** Estimates the random loss of frames from one sender. */

/** The weight of one frame in the moving average `lossNow`, which thus covers about sixteen frames. */
const GAIN = 1 / 16;
/** The decay factor per frame, with which `lossHeld` halves in 500 frames. */
const FORGET = 0.5 ** (1 / 500);

/** The rate over recent frames, and the worst rate, which decays slowly. */
export interface LossEstimate {
  lossNow: number;
  lossHeld: number;
}

/**
 * Updates a loss estimate when a frame arrives after `lost` missing ones. More than `lostMax` count as an outage, not
 * as random loss.
 */
export function updateLossEstimate(loss: LossEstimate, lost: number, lostMax: number): void {
  if (lost > lostMax) return;
  for (let i = 0; i < lost; i++) loss.lossNow += (1 - loss.lossNow) * GAIN;
  loss.lossHeld = Math.max(loss.lossNow, loss.lossHeld * FORGET);
  loss.lossNow -= loss.lossNow * GAIN;
}

/** Returns the rate that applies if `missing` more frames are lost. */
export function lossRateAfter(loss: LossEstimate, missing: number): number {
  return Math.max(loss.lossHeld, 1 - (1 - loss.lossNow) * (1 - GAIN) ** missing);
}
