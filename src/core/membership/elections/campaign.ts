/** Owns the election timer, and what this node remembers of its attempts to become the coordinator. */

import { FAR_FUTURE, NEVER, type Ms } from '../../../base/time.js';
import type { NodeEnvironment } from '../../environment.js';
import { minElectionTimeoutMs, randomBetween } from './timeouts.js';

export interface CampaignState {
  /** The time at which this node next campaigns. */
  electAt: Ms;
  /** The number of election attempts since this node last knew of a coordinator. */
  tries: number;
  /** Rule E10: until this time, the node does not campaign if it would need the arbiter's vote. */
  startWaitEndsAt: Ms;
  /** The time at which the first cluster state is next sent to voters without state. */
  resendFoundingAt: Ms;
  /** When a voter that refused a pre-vote last answered a coordinator that this node no longer hears. */
  peerAnsweredCoordinatorAt?: Ms;
  /** The time at which this node met another coordinator. */
  rivalSince?: Ms;
  /** Set once this daemon has won an election. */
  wasElected?: true;
}

interface TimerContext {
  readonly env: NodeEnvironment;
  readonly state: { readonly campaign: CampaignState };
  readonly now: Ms;
}

export function initialCampaign(): CampaignState {
  return { electAt: FAR_FUTURE, tries: 0, startWaitEndsAt: NEVER, resendFoundingAt: NEVER };
}

export function isElectionDue({ state, now }: TimerContext): boolean {
  return now >= state.campaign.electAt;
}

/** Rule E3: restarts the randomized election timeout, after a message from a coordinator or a candidate. */
export function resetElectionTimer({ env, state, now }: TimerContext): void {
  state.campaign.electAt = now + randomBetween(env, 1, 1.5) * minElectionTimeoutMs(env);
}

/** Schedules the next attempt after roughly that delay. It is randomized, so that two candidates do not collide again. */
export function scheduleElectionRetry({ env, state, now }: TimerContext, delayMs: Ms): void {
  state.campaign.electAt = now + randomBetween(env, 0.6, 1.5) * delayMs;
}

export function scheduleElectionAt(campaign: CampaignState, at: Ms): void {
  campaign.electAt = at;
}

/** Keeps this node from campaigning before that time. A later deadline stays as it is. */
export function postponeElectionUntil(campaign: CampaignState, earliest: Ms): void {
  campaign.electAt = Math.max(campaign.electAt, earliest);
}

/** Lets this node campaign by that time. An earlier deadline stays as it is. */
export function bringElectionForwardTo(campaign: CampaignState, latest: Ms): void {
  campaign.electAt = Math.min(campaign.electAt, latest);
}

export function beginStartWait(campaign: CampaignState, bootedAt: Ms, waitMs: Ms): void {
  campaign.startWaitEndsAt = bootedAt + waitMs;
}

export function endStartWait(campaign: CampaignState, now: Ms): void {
  campaign.startWaitEndsAt = now;
}

export function beganAttempt(campaign: CampaignState): void {
  campaign.tries++;
}

/** The cluster has a coordinator, which may be this node, so the next campaign begins with the shortest delay. */
export function coordinatorEmerged(campaign: CampaignState): void {
  campaign.tries = 0;
}

export function wonElection(campaign: CampaignState): void {
  campaign.wasElected = true;
}

export function refusedByFollowerOfUnheardCoordinator(campaign: CampaignState, answeredAt: Ms): void {
  campaign.peerAnsweredCoordinatorAt = answeredAt;
}

export function sentFoundingState(campaign: CampaignState, intervalMs: Ms, now: Ms): void {
  campaign.resendFoundingAt = now + intervalMs;
}

/** Returns the time at which the conflict began. */
export function metRival(campaign: CampaignState, now: Ms): Ms {
  return (campaign.rivalSince ??= now);
}

export function rivalryEnded(campaign: CampaignState): void {
  if (campaign.rivalSince !== undefined) delete campaign.rivalSince;
}
