/**
 * The local switch: on this node the addresses of each net lie on one NIC, and it is one that works.
 *
 *   host-observed ──learn──▶ portfolio ─┐
 *   verdicts ──choose──▶ NIC ───────────┴─plan──▶ change-host ──▶ host-changed ──▶ announce
 *                                        ▲
 *            mend what others undo ──────┘
 *
 * A net is looked at after every input that may concern it, and each look compares what should be with what is seen. What is
 * most urgent comes first, and each of these ends the look: finish what a crash cut short, leave a dead NIC, mend, learn.
 */
import type { Cause } from '../../cause.js';
import type { NodeNet } from '../../config/cluster.js';
import type { Verdict } from '../../health/nic-state.js';
import type { Ms } from '../../input.js';
import { clear, journal, raise, record } from '../account.js';
import { QUIET } from '../back-off.js';
import type { Context } from '../context.js';
import { addressKey } from '../identity.js';
import { enslavement } from '../net-nic.js';
import { nicsOf } from '../own-nets.js';
import { begin, CHANGE_LATE, LOOK_LATE, watch } from './change.js';
import { type Choice, choose, homeKnownAt, RETRY_IN_NEED, startGraceMs, words } from './choice.js';
import { configuredAt } from './latecomers.js';
import { dhcpAddressOn, learn, learnOtherLegs, settleAt } from './learning.js';
import { followed, hasStrayMac, litAt, reconsider } from './mac-follow.js';
import { mend } from './mending.js';
import { refusedOn } from './refused-routes.js';
import { linkLost, putBack, putBackAt } from './set-down.js';
import type { NetState } from './state.js';

const FAILURE_TOLD: Ms = 600_000;

/**
 * Nothing about this net is different from the last look: most inputs find most nets so. To look all the same takes a seventh more CPU
 * (`scenario explore`, 12 seeds).
 */
export function isQuiet(now: Ms, own: NodeNet, net: NetState, { health, reason }: Verdict): boolean {
  if (net.dirty || net.change !== null || net.following !== null || net.unseen.length > 0 || net.active !== own.primary)
    return false;
  if (net.lookAt !== null && net.lookAt <= now) return false;
  return health !== 'down' && health === net.health && (reason ?? '') === net.reason;
}

export function lookAtNet(context: Context, own: NodeNet, net: NetState): void {
  watch(context, net);
  reconsider(context, own, net);
  if (net.following) {
    const wish = followed(context, own, net);
    if (wish) begin(context, own, net, wish);
  }
  if (!net.change && !net.following && net.unseen.length === 0) {
    judgeSuitability(context, own, net);
    if (net.dirty) learnOtherLegs(context, own, net);
    const { health, reason } = context.verdict(net.active);
    if (health !== 'down' && context.world.host[net.active]?.carrier) net.wasUp = true;
    if (net.unsuitable === null) act(context, own, net);
    else net.dirty = false;
    net.health = health;
    net.reason = reason ?? '';
  }
  net.lookAt = nextLook(context, own, net);
}

function act(context: Context, own: NodeNet, net: NetState): void {
  const { world, state, now } = context;
  const verdict = context.verdict(net.active);
  // A mending that failed is no reason to stay on a NIC that has died since.
  const hasDied = verdict.health === 'down' && net.health !== 'down';
  if (now < net.retryAt && !hasDied) return;
  // A new card is set up by whoever manages it; until then it takes no routes.
  const isSetDown = net.unfinished === net.active && world.host[net.active]?.admin === false;
  const inGrace = verdict.health === 'down' && now < graceUntil(context, net);
  const choice: Choice = state.stopping || inGrace ? { do: 'stay' } : choose(context, own, net);
  // What the active NIC lacks is no reason to stay on it when it is dead.
  const isLeft = net.unfinished === net.active && verdict.health === 'down' && choice.do === 'switch';
  if (net.unfinished !== null && !isSetDown && !isLeft) return complete(context, own, net, net.unfinished);
  if (inGrace) return;
  if (choice.do === 'switch') return switchTo(context, own, net, choice.to, choice.cause, choice.evidence);
  refuse(context, net, choice);
  const active = world.host[net.active];
  const hasLink = active?.carrier === true && active.admin;
  if (!hasLink) linkLost(context, net);
  if (!hasLink || verdict.health === 'down') {
    net.missingSince = {};
    return;
  }
  if (hasStrayMac(context, own, net)) return complete(context, own, net, net.active);
  if (putBack(context, own, net, active)) return;
  if (mend(context, own, net, active)) return;
  if ((failureToldUntil(context, net) ?? Infinity) <= now) clear(context, `switch-failed ${net.net}`);
  if (verdict.health === 'up') {
    if (net.dirty || (settleAt(net) ?? now) <= now) learn(context, own, net, active);
    net.dirty = false;
  } else {
    net.missingSince = {};
  }
}

function switchTo(
  context: Context,
  own: NodeNet,
  net: NetState,
  to: string,
  cause: Cause,
  evidence: Record<string, unknown>,
): void {
  const target = context.world.host[to];
  if (!target) return;
  clear(context, `refused ${net.net}`);
  begin(context, own, net, { kind: 'switch', to: target, cause, portfolio: net.portfolio, evidence, operator: null });
}

/** The whole portfolio, foreign addresses too: they were taken off by our own doing or with the card. */
function complete(context: Context, own: NodeNet, net: NetState, to: string): void {
  const target = context.world.host[to];
  if (!target) {
    net.unfinished = null;
    net.dirty = true;
    return;
  }
  const kind = to === net.active ? 'mend' : 'switch';
  // Refused as a whole: what is defended goes first.
  const isAlive = target.carrier && context.verdict(to).health !== 'down';
  if (kind === 'mend' && net.retries > 0 && isAlive && mend(context, own, net, target)) return;
  const wish = {
    kind,
    to: target,
    cause: 'unfinished',
    portfolio: net.portfolio,
    evidence: {},
    operator: null,
  } as const;
  if (!begin(context, own, net, wish)) net.unfinished = null;
}

function refuse(context: Context, net: NetState, choice: Choice): void {
  if (choice.do !== 'refuse') {
    net.refused = null;
    clear(context, `refused ${net.net}`);
    return;
  }
  const text = `${net.net} stays on ${net.active}: ${choice.why.join('; ')}`;
  raise(context, `refused ${net.net}`, choice.cause === 'locked' ? 'locked' : 'standby-unfit', text);
  if (net.refused === choice.cause) return;
  net.refused = choice.cause;
  const evidence = { health: words(context.verdict(net.active)), why: choice.why };
  journal(context, { event: 'switch-refused', net: net.net, nic: net.active, cause: choice.cause, evidence });
  record(context, net.net, `stays on ${net.active}`, choice.cause, evidence);
}

function judgeSuitability(context: Context, own: NodeNet, net: NetState): void {
  const { world, state } = context;
  const reasons = nicsOf(own).flatMap((nic) => {
    const seen = world.host[nic];
    if (!seen || (nic !== own.primary && nic !== net.active)) return [];
    const slave = enslavement(seen);
    if (slave !== null) return [`${nic} ${slave}`];
    // Where nothing can move the client may do as it likes.
    const lease = own.standby.length > 0 ? dhcpAddressOn(context, seen) : undefined;
    const ours =
      lease && state.ledger.addresses.some((x) => x.nic === nic && addressKey(x.address) === addressKey(lease));
    return lease && !ours ? [`${lease.local} on ${nic} has a DHCP lifetime`] : [];
  });
  const unsuitable = reasons.length > 0 ? reasons.join('; ') : null;
  if (unsuitable === net.unsuitable) return;
  net.unsuitable = unsuitable;
  net.dirty = true;
  if (unsuitable === null) return clear(context, `unsuitable ${net.net}`);
  raise(context, `unsuitable ${net.net}`, 'unsuitable', `${net.net} is not served: ${unsuitable}`);
  journal(context, {
    event: 'switch-refused',
    net: net.net,
    nic: net.active,
    cause: 'unsuitable',
    evidence: { why: reasons },
  });
}

/** An active NIC that was down from the start may only be slow to come up; one that was up is known to have failed. */
function graceUntil({ world, state }: Context, net: NetState): Ms {
  return net.wasUp || state.run?.nets[net.net] ? 0 : state.startedAt + startGraceMs(world);
}

/** All is well where it is, but the next switch may fail as the last one did: the alarm is left for somebody to read. */
function failureToldUntil({ state }: Context, net: NetState): Ms | null {
  const alarm = state.alarms[`switch-failed ${net.net}`];
  return alarm === undefined || refusedOn(net, net.active).length > 0 ? null : alarm.since + FAILURE_TOLD;
}

/** The next moment at which time alone may change something. */
function nextLook(context: Context, own: NodeNet, net: NetState): Ms | null {
  const { state, now, verdict } = context;
  const { change, mending } = net;
  const times = [
    change && !change.late ? change.at + CHANGE_LATE : null,
    !change && net.unseen.length > 0 ? net.unseenSince + LOOK_LATE : null,
    litAt(net),
    settleAt(net),
    putBackAt(net),
    configuredAt(net),
    net.retryAt,
    net.askAgainAt,
    graceUntil(context, net),
    failureToldUntil(context, net),
    ...refusedOn(net, net.active).map(({ until }) => until),
    ...(mending.times > 0 ? [mending.holdUntil, mending.holdUntil + QUIET] : []),
    ...nicsOf(own).flatMap((nic) => {
      const unfit = state.unfit[nic];
      return unfit ? [unfit.since + RETRY_IN_NEED, unfit.until] : [];
    }),
    ...(net.active === own.primary ? [] : [verdict(own.primary).holdUntil, homeKnownAt(context, own)]),
  ];
  const ahead = times.filter((at): at is Ms => at !== null && at > now);
  return ahead.length === 0 ? null : Math.min(...ahead);
}
