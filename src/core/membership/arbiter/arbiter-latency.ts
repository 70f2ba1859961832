/**
 * Keeps a survivor's lease unbroken although its arbiter is slow or far away (rules A9 and A10). With the default timing
 * and a round trip of 300 ms, the lease has room for only one request after the election timeout:
 *
 *   last append ──── 400 ms of silence ────▶ one write: vote and first acknowledgment ────▶ elected      old lease ends
 *   0                                        400                                            700          948
 */

import { leaseMs } from '../../../base/lease-duration.js';
import type { Ms } from '../../../base/time.js';
import type { NodeEnvironment } from '../../environment.js';
import { bringElectionForwardTo } from '../elections/campaign.js';
import { minElectionTimeoutMs } from '../elections/timeouts.js';
import { ARBITER_VOTER_NAME } from '../replication/cluster-state.js';
import { selfVoterKey, voterKey, type ArbiterState, type MembershipContextWithoutActions } from '../state.js';
import { isQuorum } from '../voters/quorum.js';
import { policyForSkippingArbiterWrite } from './arbiter-yield.js';

/** The number of round trips in which a node sees a write, sees that no other follows, and obtains the vote. */
const ROUND_TRIPS_TO_WIN = 3;

/** Rule A9: returns how long a request may take. An acknowledgment counts from its send time, so lateness is safe. */
export function arbiterTimeoutMs({ cluster }: NodeEnvironment): Ms {
  return cluster.timing.nodeTimeoutMs;
}

/** Returns whether an acknowledgment would revive an expired lease so briefly that the addresses would flap. */
export function isAckTooLateToServe({ env, state, now }: MembershipContextWithoutActions, sentAt: Ms): boolean {
  const { timing } = env.cluster;
  return now >= state.lease.end && sentAt + leaseMs(timing) - now < timing.heartbeatMs;
}

function slowFromMs({ cluster }: NodeEnvironment): Ms {
  return cluster.timing.heartbeatMs / 2;
}

/** Returns whether the last answer took more than half a heartbeat interval. */
export function wasLastAnswerSlow(env: NodeEnvironment, { tookMs = 0 }: ArbiterState): boolean {
  return tookMs > slowFromMs(env);
}

/** Returns whether the last answer was slow, or the next one will be. */
export function isArbiterSlow({ env, state, now }: MembershipContextWithoutActions): boolean {
  const arbiter = state.arbiter!;
  return wasLastAnswerSlow(env, arbiter) || now - (arbiter.question?.at ?? now) > slowFromMs(env);
}

/** Returns whether the arbiter is slow, and its vote and this node's own are a majority. */
export function isSlowArbiterDecisive(context: MembershipContextWithoutActions): boolean {
  const { arbiter, record } = context.state;
  if (!arbiter?.seen || record.document === null || !isArbiterSlow(context)) return false;
  const both = [
    selfVoterKey(context),
    voterKey({ name: ARBITER_VOTER_NAME, storageId: arbiter.seen.record.storageId }),
  ];
  return isQuorum(record.document.voters, (voter) => both.includes(voter));
}

/**
 * Rule A10: returns whether this node serves packages under a lease that would end during an ordinary election. Only
 * such a node takes shortcuts, because a standby that won a race against a live coordinator would cause a failover.
 */
export function isRacingOwnLease(context: MembershipContextWithoutActions): boolean {
  const { state, now } = context;
  if (state.election.role === 'coordinator' || state.held.length === 0 || now >= state.lease.end) return false;
  return state.arbiter?.reach === 'well' && isSlowArbiterDecisive(context);
}

/** Rule A10: removes the random part of the election timeout, which is needless while no third node can campaign. */
export function hastenElection(context: MembershipContextWithoutActions): void {
  const { env, state, now } = context;
  const earliest = state.contact.silentSince + minElectionTimeoutMs(env);
  if (now < earliest && isRacingOwnLease(context)) bringElectionForwardTo(state.campaign, earliest);
}

/**
 * Adapts the gap of rule A8 to a slow arbiter. A coordinator without links leaves another node the time to win. One that
 * may still have clients writes early enough to keep its lease.
 */
export function writePolicyForLatency(
  env: NodeEnvironment,
  arbiter: ArbiterState,
): ReturnType<typeof policyForSkippingArbiterWrite> {
  const policy = policyForSkippingArbiterWrite(env, arbiter);
  const { tookMs = 0, reach } = arbiter;
  if (policy.counts === 'nodes' || !wasLastAnswerSlow(env, arbiter)) return policy;
  if (reach !== 'doubtful') return { ...policy, freshMs: policy.freshMs + ROUND_TRIPS_TO_WIN * tookMs };
  return { ...policy, freshMs: Math.min(policy.freshMs, leaseMs(env.cluster.timing) - tookMs - slowFromMs(env)) };
}
