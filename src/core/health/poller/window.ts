/**
 * Computes how long silence must last before it proves a failure.
 *
 * A loss-free network needs `pollMisses` full polls. On a lossy network three consecutive frames can be lost by chance,
 * so the window grows until chance no longer explains the gap. With a loss rate p, n frames are lost with probability
 * p^n, and n is chosen so that this is below `FALSE_ALARM`. The rate is the worst that any pair of NICs on the network
 * shows in either direction, because one bad cable affects every pair that includes it.
 */

import type { Ms } from '../../../base/time.js';
import type { NodeEnvironment } from '../../environment.js';
import type { NetState, NicState, PollReceptionFromSender } from '../interfaces/nic-state.js';
import type { HealthContextWithoutActions } from '../state.js';
import { lossRateAfter } from './loss-estimate.js';

const FALSE_ALARM = 1e-9;
/** The loss rate below which three misses are enough, because 0.0009^3 < 1e-9. */
const LOSS_MIN = 9e-4;
const LOSS_MAX = 0.9;

/**
 * Returns the interval between test frames while a fault is suspected (full polling), when they are sent at four times
 * the normal rate.
 */
export function fullPollIntervalMs(env: NodeEnvironment): Ms {
  return env.cluster.timing.pollMs / 4;
}

/** Returns how late a test frame may be during normal, slow polling before it counts as missed. */
export function pollGraceMs(env: NodeEnvironment): Ms {
  return fullPollIntervalMs(env);
}

/** Returns how many consecutive frames must be missing to prove a failure at that loss rate. */
export function missedFramesThreshold(env: NodeEnvironment, loss: number): number {
  const p = Math.min(LOSS_MAX, Math.max(LOSS_MIN, loss));
  return Math.max(env.cluster.timing.pollMisses, Math.ceil(Math.log(FALSE_ALARM) / Math.log(p)));
}

/**
 * Returns the rate at which frames from one sender are lost, counting the frames that are overdue now. Overdue frames
 * are not counted if there are so many that the sender is gone, or if the sender has been silent since fast polling
 * began and may be the faulty NIC.
 */
function pairLoss(
  { env, now }: HealthContextWithoutActions,
  nic: NicState,
  reception: PollReceptionFromSender,
): number {
  if (reception.at < nic.windowFrom) return reception.lossHeld;
  const fullMs = fullPollIntervalMs(env);
  const missing = Math.floor((now - reception.at - fullMs / 2) / fullMs);
  if (missing < 1 || missing >= env.cluster.timing.pollMisses) return reception.lossHeld;
  return lossRateAfter(reception, missing);
}

/**
 * Returns the worst frame loss rate that the NIC sees from any one sender. Use it while all NICs send test frames at
 * the fast rate (full polling).
 */
export function worstNicFrameLossRate(context: HealthContextWithoutActions, nic: NicState): number {
  let worst = 0;
  for (const key in nic.hears) worst = Math.max(worst, pairLoss(context, nic, nic.hears[key]!));
  return worst;
}

/**
 * Returns the worst recorded frame loss rate that the NIC sees from any one sender. Use it during normal, slow polling,
 * when no frames are expected at the fast rate.
 */
export function worstRecordedFrameLossRate(nic: NicState): number {
  let worst = 0;
  for (const key in nic.hears) worst = Math.max(worst, nic.hears[key]!.lossHeld);
  return worst;
}

/**
 * Returns the worst frame loss rate on the network, as far as this node knows. Use it while all NICs send test frames
 * at the fast rate (full polling).
 */
export function worstNetFrameLossRate(context: HealthContextWithoutActions, net: NetState): number {
  const { env, state, now } = context;
  let worst = 0;
  for (const name of net.nics) {
    const nic = state.nics[name]!;
    if (nic.link === 'up') worst = Math.max(worst, worstNicFrameLossRate(context, nic));
  }
  const freshAfter = now - 10 * env.cluster.timing.pollMs;
  for (const report of Object.values(net.reports)) {
    if (report.at > freshAfter) worst = Math.max(worst, report.lossPermille / 1000);
  }
  return worst;
}

/** Begins a new evidence window, because the NIC's silence until now proves nothing. */
export function restartWindow(nic: NicState, now: Ms): void {
  nic.windowFrom = now;
}
