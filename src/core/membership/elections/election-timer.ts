/** Owns `electAt`, the time at which this node next tries to become the coordinator. No other file changes it. */
import type { Ms } from '../../input.js';
import {
  randomBetween,
  minElectionTimeoutMs,
  type MembershipState,
  type MembershipContextWithoutActions,
} from '../state.js';

export function isElectionDue({ state, now }: MembershipContextWithoutActions): boolean {
  return now >= state.electAt;
}

/** Rule E3: restarts the randomized election timeout, after a message from a coordinator or a candidate. */
export function resetElectionTimer({ env, state, now }: MembershipContextWithoutActions): void {
  state.electAt = now + randomBetween(env, 1, 1.5) * minElectionTimeoutMs(env);
}

/** Schedules the next attempt after roughly that delay. It is randomized, so that two candidates do not collide again. */
export function scheduleElectionRetry({ env, state, now }: MembershipContextWithoutActions, delayMs: Ms): void {
  state.electAt = now + randomBetween(env, 0.6, 1.5) * delayMs;
}

export function scheduleElectionAt(state: MembershipState, at: Ms): void {
  state.electAt = at;
}

/** Keeps this node from campaigning before that time. A later deadline stays as it is. */
export function postponeElectionUntil(state: MembershipState, earliest: Ms): void {
  state.electAt = Math.max(state.electAt, earliest);
}

/** Lets this node campaign by that time. An earlier deadline stays as it is. */
export function bringElectionForwardTo(state: MembershipState, latest: Ms): void {
  state.electAt = Math.min(state.electAt, latest);
}
