/** Counts the requests that a ping target has answered or missed, whether they were pings or ARP and NDP requests. */

import { NEVER, type Ms } from '../../../base/time.js';
import type { NodeEnvironment } from '../../environment.js';
import type { NicState } from '../interfaces/nic-state.js';
import { updateLossEstimate } from '../poller/loss-estimate.js';
import type { PingTargetTracker, TargetContact } from './target-state.js';

/**
 * The time that address resolution may take. The kernel sends three solicitations one second apart, and holds back the
 * echo request until it has a reply (MAX_MULTICAST_SOLICIT, RFC 4861 section 10).
 */
export const RESOLVED_WITHIN: Ms = 3000;
/** More consecutive unanswered requests than this count as an outage, not as random loss. */
const LOST_MAX = 20;

/**
 * Returns whether a ping target is answering. With `now`, the last reply must also be recent: a target that was not
 * asked lately, during a stall or without carrier, has few misses but may be dead.
 */
export function isTargetAnswering(env: NodeEnvironment, target: PingTargetTracker, now?: Ms): boolean {
  const { pollMs, pollMisses } = env.cluster.timing;
  const { answeredAt, phase, missed } = target.contact;
  if (answeredAt === NEVER || phase !== 'current') return false;
  const isRecent = now === undefined || now - lastKnownAnswerAt(target) <= (pollMisses + 1) * pollMs;
  return missed < pollMisses && isRecent;
}

/** Returns the last time at which the target answered, or was not asked because its previous answer sufficed. */
export function lastKnownAnswerAt({ contact }: PingTargetTracker): Ms {
  return Math.max(contact.answeredAt, contact.presumedAt ?? NEVER);
}

export function isDormant({ contact }: PingTargetTracker): boolean {
  return contact.phase === 'dormant';
}

export function recordRequest(contact: TargetContact, now: Ms): void {
  contact.askedAt = now;
}

/** Returns whether the reply ends a silence that was long enough to affect a verdict. */
export function recordReply(env: NodeEnvironment, contact: TargetContact, now: Ms, missesAreLoss: boolean): boolean {
  const { missed } = contact;
  const isFirst = contact.answeredAt === NEVER || contact.phase === 'dormant';
  if (!isFirst && missesAreLoss) updateLossEstimate(contact, missed, LOST_MAX);
  // After a miss it is unknown which request this reply answers, so the round-trip time cannot be measured.
  if (missed === 0 && contact.askedAt > contact.answeredAt) contact.roundTripMs = now - contact.askedAt;
  contact.answeredAt = now;
  contact.missed = 0;
  contact.phase = 'current';
  return isFirst || missed >= env.cluster.timing.pollMisses;
}

/** Counts the latest request if it is unanswered. Returns whether that is the first miss of an answering target. */
export function countMiss(contact: TargetContact): boolean {
  if (contact.askedAt <= Math.max(contact.answeredAt, contact.missedAt ?? NEVER)) return false;
  contact.missed++;
  contact.missedAt = contact.askedAt;
  return contact.missed === 1 && contact.answeredAt > NEVER && contact.phase !== 'dormant';
}

/** Returns whether the target has been silent for so long that it should be dormant. */
export function isLongSilent(env: NodeEnvironment, target: PingTargetTracker, now: Ms): boolean {
  const silentMs = now - Math.max(target.contact.since, lastKnownAnswerAt(target));
  return target.contact.missed >= env.cluster.timing.pollMisses && silentMs >= RESOLVED_WITHIN;
}

/** Stops counting the last reply. Only a new one returns to the phase `current`. */
export function leaveCurrentPhase(contact: TargetContact, phase: 'outdated' | 'dormant'): void {
  contact.phase = phase;
}

/** An answer does not grow old while baton itself withholds the next request. */
export function presumeAnswerIfUnasked(env: NodeEnvironment, target: PingTargetTracker, now: Ms): void {
  const { contact } = target;
  if (contact.askedAt < now && contact.missed === 0 && isTargetAnswering(env, target, now)) contact.presumedAt = now;
}

export function discardOpenRequest(contact: TargetContact): void {
  contact.askedAt = Math.min(contact.askedAt, contact.answeredAt);
}

export function capMissCount(contact: TargetContact): void {
  contact.missed = Math.min(contact.missed, 1);
}

/** Discounts the silence from before a daemon stall, or from before full polling began. */
export function capPingTargetMissCounts(nic: NicState): void {
  for (const { contact } of Object.values(nic.targets)) capMissCount(contact);
}
