/**
 * Reopens a NIC's verdict when evidence contradicts it, however that evidence has arrived. Verdicts change only during full
 * polling, and a repair often causes no missed frame that would start it. Silence is no evidence, and reopens nothing.
 */

import { isHeld, nextHold } from '../../../base/avoidance.js';
import { NEVER, type Ms } from '../../../base/time.js';
import type { HealthReason } from '../../status.js';
import { lastTimeNodeReceivedFromNic } from '../poller/connectivity.js';
import { enterFullPolling } from '../poller/poller.js';
import { missedFramesThreshold, pollGraceMs, worstRecordedFrameLossRate } from '../poller/window.js';
import { nicsWithCarrier, type HealthContext, type HealthContextWithoutActions } from '../state.js';
import { pingTargetState, targetAnswersElsewhere } from '../targets/target.js';
import { hasCountedFrameAfter } from './counter.js';
import { hasPeerWithNetUp } from './nic-index.js';
import type { NetState, NewEvidence, NicState } from './nic-state.js';

/** If full polling confirms the verdict, the same evidence reopens it at growing intervals. */
const RETRY_FIRST_MS: Ms = 2000;
const RETRY_LONGEST_MS: Ms = 600_000;

/** What a verdict says about the NIC. With `failureDetection: inout`, a NIC can have `failed` and still be up. */
type Claim = 'works' | 'recovers' | 'reaches-some' | 'reaches-nobody' | 'failed';

const CLAIMS: Readonly<Record<HealthReason, Claim>> = {
  lossy: 'works',
  impaired: 'works',
  'small-frames': 'works',
  missed: 'works',
  waiting: 'recovers',
  split: 'reaches-some',
  'one-way': 'reaches-some',
  isolated: 'reaches-nobody',
  unproven: 'reaches-nobody',
  silent: 'failed',
  deaf: 'failed',
  mute: 'failed',
  unreachable: 'failed',
  missing: 'failed',
  admin: 'failed',
  carrier: 'failed',
};

/** Starts full polling if evidence contradicts the verdict of a local NIC. It is called with each light poll. */
export function reopenContradictedVerdicts(context: HealthContext, net: NetState): void {
  const { env, state, now } = context;
  for (const nic of nicsWithCarrier(state, net)) {
    const evidence = findNewEvidence(context, net, nic);
    if (nic.reopened && nic.reopened.by !== evidence) delete nic.reopened;
    if (evidence === null || isHeld(nic.reopened?.hold, now)) continue;
    nic.reopened = { by: evidence, hold: nextHold(nic.reopened?.hold, now, RETRY_FIRST_MS, RETRY_LONGEST_MS) };
    // The window for a peer that does not join in consists of light polls.
    const polls = missedFramesThreshold(env, worstRecordedFrameLossRate(nic)) + 1;
    enterFullPolling(context, net, polls * env.cluster.timing.pollMs, evidence, { nic: nic.key });
  }
}

function findNewEvidence(context: HealthContextWithoutActions, net: NetState, nic: NicState): NewEvidence | null {
  const claim = nic.verdict.reason === undefined ? 'works' : CLAIMS[nic.verdict.reason];
  const targets = pingTargetState(context, net, nic);
  if (targets === 'answers') return claim === 'works' || claim === 'recovers' ? null : 'target-answers';
  if (targets === 'silent' && targetAnswersElsewhere(context, net, nic)) {
    // A port may take long to begin forwarding, which matters only if the node has no other.
    const mayWait =
      claim === 'recovers' && nicsWithCarrier(context.state, net).some((it) => it.verdict.health === 'up');
    return claim === 'failed' || mayWait ? null : 'target-answers-elsewhere';
  }
  if (claim !== 'failed' && claim !== 'reaches-nobody') return null;
  if (exchangesPolls(context, net, nic)) return 'heard-again';
  const wasNotReceiving = nic.verdict.health === 'down' && nic.heardAnyAt < nic.verdict.since;
  return wasNotReceiving && hasSignOfRepair(context, net, nic) ? 'heard-again' : null;
}

/** A NIC that cannot send does not notice its own repair, so this depends on what the other NICs report. */
export function exchangesPolls(
  { env, state, now }: HealthContextWithoutActions,
  net: NetState,
  nic: NicState,
): boolean {
  const after = Math.max(nic.verdict.since, now - 2 * (env.cluster.timing.pollMs + pollGraceMs(env)));
  if (nic.heardAnyAt <= after) return false;
  return (
    net.nics.some((name) => (state.nics[name]!.hears[nic.key]?.at ?? NEVER) > after) ||
    Object.keys(state.peers).some((node) => lastTimeNodeReceivedFromNic(net, node, nic.key) > after)
  );
}

/**
 * Returns whether other traffic speaks for a NIC that is down, while neither polls nor a ping target can prove its repair.
 * A counted frame may come from the NIC's own switch, so it suffices only if nothing else could serve, or polls never passed.
 */
export function hasSignOfRepair({ env, state }: HealthContextWithoutActions, net: NetState, nic: NicState): boolean {
  const { since } = nic.verdict;
  if ((nic.hostHeardAt ?? NEVER) > since) return true;
  if (!hasCountedFrameAfter(nic, since, env.cluster.timing.pollMs)) return false;
  const hasUsableSibling = nicsWithCarrier(state, net).some(({ verdict }) => verdict.health !== 'down');
  return !nic.proven || !(hasUsableSibling || hasPeerWithNetUp(state, net.name));
}
