/** Keeps the record of this node's attempts, which pings and checks have in common. */

import { batchIntervalMs } from '../../base/batching.js';
import type { Ms } from '../../base/time.js';
import type { ProbeResult } from '../wire/reachability-report.js';
import type { NodeResult, OwnAttempts, ProbeState, ReachabilityContext } from './state.js';

/** The longest interval of a probe that has never succeeded, and that the network therefore probably filters. */
const UNVERIFIED_INTERVAL_MAX_MS: Ms = 10_000;
/** This pause keeps two nodes that serve one address in a split brain from taking it from each other continually. */
const ANNOUNCE_PAUSE_MS: Ms = 10_000;

export function freshAttempts(now: Ms, tag: number): OwnAttempts {
  const times = { since: now, changedAt: now, dueAt: now, missedSince: now, askedAt: null, passedAt: null };
  return { result: 'pending', tag, misses: 0, controlled: 0, ...times };
}

/** Brings the next round forward, because something has changed. */
export function requestRound({ env, state, now }: ReachabilityContext): void {
  state.dueAt = Math.min(state.dueAt, Math.max(now, state.roundAt + batchIntervalMs(env.cluster)));
  state.isUrgent = true;
}

export function setResult(context: ReachabilityContext, own: OwnAttempts, result: ProbeResult): void {
  if (own.result === result) return;
  const { now } = context;
  delete own.weighed;
  Object.assign(own, { result, since: result === 'fails' ? own.missedSince : now, changedAt: now });
  requestRound(context);
}

/** Returns the result as the other nodes learn it. */
export function reportedResult(own: OwnAttempts): NodeResult {
  return own.weighed === undefined ? own : { result: own.weighed, since: own.since, tag: own.tag };
}

export function recordSuccess(context: ReachabilityContext, probe: ProbeState, everyMs: Ms): void {
  const { now } = context;
  probe.isVerified = true;
  Object.assign(probe.own, { askedAt: null, passedAt: now, misses: 0, controlled: 0, dueAt: now + everyMs });
  setResult(context, probe.own, 'passes');
}

/** Records that the attempt in progress has failed, and schedules the next one for `retryMs` after its start. */
export function recordMiss(context: ReachabilityContext, { own, isVerified }: ProbeState, retryMs: Ms): void {
  const askedAt = own.askedAt ?? context.now;
  // The fault began somewhere between the last success and this attempt.
  if (own.misses++ === 0 && own.passedAt !== null) own.missedSince = (own.passedAt + askedAt) / 2;
  own.askedAt = null;
  own.dueAt = askedAt + Math.max(retryMs, isVerified ? 0 : Math.min(own.misses * 1000, UNVERIFIED_INTERVAL_MAX_MS));
  if (isVerified && own.result === 'pending') setResult(context, own, 'suspect');
}

export function announceAgain({ state, now }: ReachabilityContext, name: string): void {
  const known = state.packages[name]!;
  if (now - known.announcedAt < ANNOUNCE_PAUSE_MS) return;
  state.announcedAt = known.announcedAt = now;
}

/** Returns as many of the due probes as the rate limit allows, the longest-waiting first. */
export function takeWithinRateLimit<Due extends { own: OwnAttempts }>(
  { state: { credit } }: ReachabilityContext,
  kind: 'ping' | 'check',
  due: Due[],
): Due[] {
  const taken = due.sort((a, b) => a.own.dueAt - b.own.dueAt).slice(0, Math.floor(credit[kind]));
  credit[kind] -= taken.length;
  return taken;
}
