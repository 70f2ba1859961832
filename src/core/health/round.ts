/**
 * Rounds of polling: what is due of each bridged net, its polls and the looks at what came of them.
 *
 *   light: a poll each `poll`; one that fails to come is a doubt
 *   full:  a poll each `poll`/4, half of that later a judgement over the window, until nobody is in doubt
 */
import type { Ms } from '../input.js';
import { netOf } from './bridged.js';
import { reviewCabling } from './cabling.js';
import { overdue, type Miss } from './expectation.js';
import { endHold } from './flap.js';
import { endWaits, judgeNet } from './judgement.js';
import { pollLong } from './long-frame.js';
import { lightPollMs, plan } from './phase.js';
import { doubt, followPoller, leaveFull, pollFully, pollLightly } from './poller.js';
import { reviewReadiness } from './readiness.js';
import { FAR, type Context, type Moment } from './state.js';
import type { NetState, NicState } from './nic-state.js';
import { become } from './verdict.js';
import { reviewWaysOut } from './way-out.js';
import { fullPollMs, graceMs } from './window.js';

/** All that follows from a verdict. */
export function verdictsChanged(context: Context, net: NetState): void {
  const { state } = context;
  followPoller(context, net);
  reviewReadiness(context, net);
  plan(state, net);
}

/** All nets of which something is due. */
export function pollOn(context: Context): void {
  const { state, now } = context;
  if (now < state.dueAt) return;
  state.dueAt = FAR;
  const next = nextLightPoll(context);
  for (const net of Object.values(state.nets)) {
    if (now >= Math.min(net.pollDueAt, net.checkDueAt)) {
      if (net.polling === 'light') wakeLight(context, net, next);
      // Not else: a missed poll starts full polling in the same step.
      if (net.polling === 'full') wakeFull(context, net);
    }
    plan(state, net);
  }
  reviewCabling(context);
  reviewWaysOut(context);
}

/** When the next net is due that is not due now; FAR: none. */
function nextLightPoll({ state, now }: Moment): Ms {
  let next = FAR;
  for (const name in state.nets) {
    const { polling, pollDueAt } = state.nets[name]!;
    if (polling === 'light' && pollDueAt > now && pollDueAt < next) next = pollDueAt;
  }
  return next;
}

/** `next`: when another net is due. This one joins it, early rather than late, so that one wake-up serves all from then on. */
function wakeLight(context: Context, net: NetState, next: Ms): void {
  const { world, now } = context;
  const misses = now >= net.checkDueAt ? overdue(context, net) : [];
  if (misses.length > 0) return missed(context, net, misses);
  if (now < net.pollDueAt) return;
  net.pollDueAt = Math.min(next, nextDue(net.pollDueAt, lightPollMs(world), now));
  if (pollLong(context, net)) verdictsChanged(context, net);
  if (pollLightly(context, net)) {
    doubt(context, net, 'target-missed', {});
    return;
  }
  lookAfter(context, net);
}

/** A poll that was due did not come. Whoever hears nobody any more is suspect until a window of full polls is over. */
function missed(context: Context, net: NetState, misses: Miss[]): void {
  const { world, state, now } = context;
  const evidence = { missed: misses.map(({ nic, of }) => `${nic.key} has not heard ${of}`) };
  doubt(context, net, 'missed', evidence);
  const { pollMs } = world.cluster.timing;
  const hearsNobody = (nic: NicState): boolean => now - nic.heardAnyAt >= pollMs + graceMs(world) / 2;
  for (const { nic, of } of misses) {
    const sibling = Object.values(state.nics).find(({ key }) => key === of);
    // If it hears others, the silence is the other's.
    const accused = hearsNobody(nic) ? nic : sibling;
    if (accused === undefined || accused.link !== 'up' || accused.verdict.health !== 'up') continue;
    const about = { ...evidence, heardAgoMs: now - accused.heardAnyAt };
    become(context, netOf(world, net.name), accused, 'suspect', 'missed', 'missed', about);
  }
}

function wakeFull(context: Context, net: NetState): void {
  const { world, now, out } = context;
  const fullMs = fullPollMs(world);
  if (now >= net.checkDueAt) {
    const before = out.length;
    const restless = judgeNet(context, net);
    if (restless) net.doubtUntil = Math.max(net.doubtUntil, now + (world.cluster.timing.pollMisses + 2) * fullMs);
    if (out.length > before) verdictsChanged(context, net);
    net.checkDueAt = FAR;
  }
  if (now < net.pollDueAt) return;
  if (now >= net.doubtUntil && now >= net.askedUntil) {
    leaveFull(context, net);
    return;
  }
  net.pollDueAt = nextDue(net.pollDueAt, fullMs, now);
  net.checkDueAt = now + fullMs / 2;
  pollFully(context, net);
  if (pollLong(context, net)) verdictsChanged(context, net);
  lookAfter(context, net);
}

/** Up delays and holds, at each poll of a net that has such. */
function lookAfter(context: Context, net: NetState): void {
  const { state } = context;
  for (const name of net.nics) {
    const nic = state.nics[name]!;
    if (nic.downs.length > 0) endHold(context, nic);
  }
  if (net.unsettled && endWaits(context, net)) verdictsChanged(context, net);
}

/** Keeps the phase, unless that moment has passed as well. */
function nextDue(dueAt: Ms, everyMs: Ms, now: Ms): Ms {
  return dueAt + everyMs > now ? dueAt + everyMs : now + everyMs;
}
