/**
 * Aligns light polls with heartbeats. Most of the cost of a wake-up comes from cold caches, so one wake-up for both
 * costs half as much as two. All nodes send heartbeats when the coordinator does, and their polls follow.
 *
 *   heartbeats ─┬───────┬───────┬───────┬──
 *   polls      ───┬──────┬──────┬───────┬──   slightly more than `poll` apart, until a heartbeat comes just before one
 */

import { FAR_FUTURE, type Ms } from '../../../base/time.js';
import type { NodeEnvironment } from '../../environment.js';
import type { NetState } from '../interfaces/nic-state.js';
import type { HealthState, HealthContextWithoutActions } from '../state.js';

/**
 * The number of networks that poll at the same moment. Hundreds of networks are spread over the interval in groups of
 * this size.
 */
export const NETS_POLLED_SIMULTANEOUSLY = 16;
/** A poll is sent early with a heartbeat if it is due within this fraction of the poll interval. */
const EARLY = 1 / 8;
/**
 * The fraction by which the poll interval is lengthened, so that a poll is not sent alone just before its heartbeat.
 * Receivers allow an extra quarter of an interval.
 */
const LATE = 1 / 20;

const alignsWithHeartbeats = ({ self, cluster }: NodeEnvironment): boolean =>
  self.nets.length <= NETS_POLLED_SIMULTANEOUSLY && cluster.nodes.length > 1;

/** Makes the polls that are nearly due go out now. Call this after sending a heartbeat. */
export function alignPollsWithHeartbeat({ env, state, now }: HealthContextWithoutActions): void {
  const earlyMs = env.cluster.timing.pollMs * EARLY;
  if (state.dueAt > now + earlyMs || !alignsWithHeartbeats(env)) return;
  for (const name in state.nets) {
    const net = state.nets[name]!;
    if (net.polling !== 'light' || net.pollDueAt <= now || net.pollDueAt > now + earlyMs) continue;
    net.pollDueAt = now;
    updatePollDeadlineForNet(state, net);
  }
}

/**
 * Returns the interval between two NIC test frames while no fault is suspected (light polling). A heartbeat may bring
 * the next frame forward.
 */
export function lightPollIntervalMs(env: NodeEnvironment): Ms {
  const { pollMs } = env.cluster.timing;
  return alignsWithHeartbeats(env) ? pollMs * (1 + LATE) : pollMs;
}

/** Recomputes the stage's next polling deadline from all of its networks. */
export function recomputeNextPollDeadline(state: HealthState): void {
  state.dueAt = FAR_FUTURE;
  for (const name in state.nets) updatePollDeadlineForNet(state, state.nets[name]!);
}

/** Makes the next polling wake-up earlier if this network is due before it. */
export function updatePollDeadlineForNet(state: HealthState, net: NetState): void {
  state.dueAt = Math.min(state.dueAt, net.pollDueAt, net.checkDueAt, state.quality?.testing[net.name] ?? FAR_FUTURE);
}
