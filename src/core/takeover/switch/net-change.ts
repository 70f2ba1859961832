/**
 * One change of the kernel for one net, from the wish to the outcome.
 *
 *   begin ──change-host──▶ hands ──host-changed──▶ finish ──▶ look again at the NICs touched, then decide anew
 *
 * While it is under way nothing else is decided for that net; until its NICs were looked at again, nothing either.
 */
import type { Step } from '../../action.js';
import type { NodeNet } from '../../config/cluster.js';
import type { Ms, NicObservation, SwitchFailure } from '../../input.js';
import { clear, journal, raise, record } from '../account.js';
import { isAdvertised, isCopy } from '../advertised.js';
import { announce, withdraw } from '../announce/announce.js';
import { pauseAfter } from '../back-off.js';
import type { Context } from '../context.js';
import { keepSecondaries } from '../heirs.js';
import { neighbourKey } from '../identity.js';
import { booked, type Ledger } from '../ledger.js';
import { homesOf, netsOfNic, nicsOf, othersOf } from '../own-nets.js';
import { askKernel } from '../pending-changes.js';
import { aged, type Portfolio } from '../portfolio.js';
import { persist, runRecord } from '../run-record.js';
import { drop } from '../state.js';
import { asksAgain, duplicatesOf } from './duplicate.js';
import { fitting } from './fitting.js';
import { residentsOf } from './learning.js';
import { mustTry, withMacs } from './mac-follow.js';
import type { Plan } from './plan-draft.js';
import { planMove } from './plan.js';
import { forgetTaken, refuseRoute, withoutRefused } from './refused-routes.js';
import { type Change, type NetState, NO_RESIDENTS, type Wish } from './state.js';

/** The hands answer within milliseconds, within a quarter of a second while the kernel holds its lock. */
export const CHANGE_LATE: Ms = 5000;
/** A look that was promised and does not come is asked for. */
export const LOOK_LATE: Ms = 1000;
const UNFIT_FIRST: Ms = 30_000;
const UNFIT_LONGEST: Ms = 3_600_000;
const RETRY_FIRST: Ms = 50;
const RETRY_LONGEST: Ms = 10_000;
/** For two minutes a new card is to get all that the old one had; after that, what is defended. */
const WHOLE_TRIES = 20;

export function planOf(context: Context, own: NodeNet, to: NicObservation, portfolio: Portfolio): Plan {
  const { world, state, now } = context;
  const net = state.nets[own.net];
  const active = net?.active;
  const mine = nicsOf(own);
  const taken = net ? withoutRefused(portfolio, own, net, to.nic, now) : portfolio;
  return planMove({
    portfolio: fitting(aged(taken, now), to),
    home: own.primary,
    target: to,
    others: othersOf(world, own, to.nic),
    gone: active === undefined || active in world.host || active === to.nic ? [] : [active],
    beside: Object.values(world.host).filter((seen) => !mine.includes(seen.nic)),
    ledger: ledgerOf(context, own),
    asksAgain: asksAgain(context, net),
  });
}

/** The ledger without what another net needs on a standby that it shares with this one. */
function ledgerOf({ state }: Context, own: NodeNet): Ledger {
  const needed = (nic: string): Portfolio[] =>
    Object.values(state.nets).flatMap((net) => (net.net !== own.net && net.active === nic ? net.portfolio : []));
  const { ledger } = state;
  return {
    ...ledger,
    routes: ledger.routes.filter(
      (route) => !isCopy(route) || !needed(route.nic).some((x) => x.routes.some(isAdvertised)),
    ),
    groups: ledger.groups.filter(({ nic, group }) => !needed(nic).some((x) => x.groups.includes(group))),
    neighbours: ledger.neighbours.filter(
      ({ nic, neighbour }) =>
        !needed(nic).some((x) => x.neighbours.some((y) => neighbourKey(y) === neighbourKey(neighbour))),
    ),
  };
}

/** False: nothing is to do. A switch is a change of its own even without a step, for another NIC becomes the active one. */
export function begin(context: Context, own: NodeNet, net: NetState, wish: Wish): boolean {
  const { state, now } = context;
  if (mustTry(context, own, net, wish)) return true;
  const plan = planOf(context, own, wish.to, wish.portfolio);
  withMacs(context, own, net, wish, plan);
  if (wish.kind === 'mend' && plan.steps.length === 0) return false;
  const { kind, cause, operator } = wish;
  const from = net.active;
  const to = wish.to.nic;
  // While another NIC had it, too, somebody may have learnt that it lives there.
  const added = [...addedTo(to, plan.steps), ...takenFromOthers(to, plan.steps)];
  const duplicate = duplicatesOf(context, own);
  const all = kind === 'switch' ? fitting(wish.portfolio, wish.to).addresses.map((x) => x.local) : added;
  const addresses = all.filter((local) => !duplicate.includes(local));
  const residents = kind === 'switch' && to !== own.primary ? residentsOf(context, own, net, wish.to) : NO_RESIDENTS;
  const { steps, undo } = plan;
  // On a standby that nets share the kernel would take the other's addresses along, if both are of one subnet.
  for (const step of steps)
    if (step.do === 'delete-address' && netsOfNic(context.world.self, step.nic).length > 1)
      keepSecondaries(context, step.nic, step.address);
  net.change = {
    ...{ kind, from, to, cause, at: now, steps, residents, operator, late: false },
    addresses: [...new Set(addresses)],
  };
  net.missingSince = {};
  if (kind === 'switch') {
    for (const { local } of net.portfolio.addresses) withdraw(state.announcer, net.net, local);
    const evidence = { ...wish.evidence, addresses: net.change.addresses, steps: steps.length };
    journal(context, { event: 'switch-started', net: net.net, from, to, cause, evidence });
    record(context, net.net, `switch from ${from} to ${to}`, cause, evidence);
  }
  askKernel(context, { for: 'net', net: net.net }, { steps, undo, record: runRecord(context) });
  return true;
}

/** The kernel has answered. */
export function finish(
  context: Context,
  own: NodeNet,
  net: NetState,
  failed: SwitchFailure | undefined,
  undone: boolean,
): void {
  const { world, now } = context;
  const { change } = net;
  if (change === null) return;
  net.change = null;
  if (failed) net.macSet = null;
  net.unseen = touched(change.steps).filter((nic) => nicsOf(own).includes(nic) && nic in world.host);
  net.unseenSince = now;
  if (failed) fail(context, net, change, failed, undone);
  else succeed(context, own, net, change);
  clear(context, `late ${net.net}`);
  persist(context);
}

function succeed(context: Context, own: NodeNet, net: NetState, change: Change): void {
  const { world, state, now, out } = context;
  const { from, to, cause } = change;
  state.ledger = booked(state.ledger, change.steps, homesOf(world.self));
  net.active = to;
  net.leftOn = null;
  // What is defended alone is not the whole.
  if (change.kind === 'switch' || cause === 'unfinished' || cause === 'lost-with-link') net.unfinished = null;
  net.dirty = true;
  net.retries = 0;
  delete state.unfit[to];
  forgetTaken(context, own, net, to, change.at);
  const evidence = { addresses: change.addresses, steps: change.steps.length, tookMs: round(now - change.at) };
  if (change.kind === 'switch') {
    net.residents = change.residents;
    net.linkLost = null;
    net.configuredFrom = null;
    net.switches++;
    net.manual = cause === 'operator' && to !== own.primary;
    net.refused = null;
    journal(context, { event: 'switch-done', net: net.net, from, to, cause, evidence });
  } else {
    const what = change.steps.map(({ do: verb }) => verb);
    journal(context, {
      event: 'mended',
      net: net.net,
      nic: to,
      cause,
      evidence: { ...evidence, what: [...new Set(what)] },
    });
  }
  for (const address of change.addresses) announce(state.announcer, now, { net: net.net, nic: to, address, cause });
  if (change.operator !== null) {
    const kept = net.manual ? '; it stays there until you switch it back or the NIC fails' : '';
    const text = `${net.net} is on ${to} now: ${change.addresses.join(', ') || 'no addresses'}${kept}`;
    out.push({ kind: 'answer-operator', id: change.operator, answer: { ok: true, text, data: evidence } });
  }
}

function fail(context: Context, net: NetState, change: Change, failed: SwitchFailure, undone: boolean): void {
  const { world, state, now, out } = context;
  const { from, to, cause, kind, steps, operator } = change;
  const step = steps[failed.step];
  const text = `${step ? `${step.do} on ${nicOf(step)}: ` : ''}${failed.code} ${failed.text}`.trim();
  const evidence = { step: failed.step, what: step ?? null, code: failed.code, text: failed.text, undone, kind };
  journal(context, { event: 'switch-failed', net: net.net, from, to, cause, evidence });
  raise(context, `switch-failed ${net.net}`, 'switch-failed', `${net.net} to ${to}: ${text}`);
  record(context, net.net, `${kind} to ${to} failed`, failed.code, evidence);
  if (kind === 'switch' || net.retries >= WHOLE_TRIES) net.unfinished = null;
  net.dirty = true;
  // What was not taken back may lie on the target: the next mending takes it off.
  if (!undone) net.leftOn = to;
  if (!undone) state.ledger = booked(state.ledger, steps.slice(0, failed.step), homesOf(world.self));
  // While they were there somebody may have learnt that they live there.
  for (const address of addedTo(to, steps.slice(0, failed.step)))
    announce(state.announcer, now, { net: net.net, nic: from, address, cause: 'rolled-back' });
  // A net that is well where it is stays there with all its routes.
  const isOrdered = operator !== null || state.stopping !== null;
  const mustGo = kind === 'mend' || isOrdered || context.verdict(from).health === 'down';
  const isOfRoute = mustGo && step !== undefined && refuseRoute(context, net, to, step, failed);
  if (isOfRoute) {
    // Planned anew without it as soon as the NICs were looked at.
    if (state.stopping) state.stopping.asked = state.stopping.asked.filter((name) => name !== net.net);
  } else if (kind === 'switch' && step && nicOf(step) === to) {
    const times = (state.unfit[to]?.times ?? 0) + 1;
    state.unfit[to] = { since: now, until: now + pauseAfter(times - 1, UNFIT_FIRST, UNFIT_LONGEST), times };
  } else {
    net.retryAt = now + pauseAfter(net.retries, RETRY_FIRST, RETRY_LONGEST);
    net.retries++;
  }
  if (operator !== null) {
    const hint = isOfRoute ? '; ask again, and it goes without that route' : '';
    const answer = { ok: false, text: `${net.net} stays on ${from}: ${text}${hint}` } as const;
    out.push({ kind: 'answer-operator', id: operator, answer });
  }
}

/** Tells a change that the hands are late with, and asks for a look that did not come. */
export function watch(context: Context, net: NetState): void {
  const { now, out } = context;
  const { change } = net;
  if (change && !change.late && now - change.at >= CHANGE_LATE) {
    change.late = true;
    raise(
      context,
      `late ${net.net}`,
      'switch-failed',
      `${net.net} to ${change.to}: the kernel has not answered for ${CHANGE_LATE / 1000} s`,
    );
  }
  if (!change && net.unseen.length > 0 && now - net.unseenSince >= LOOK_LATE) {
    net.unseenSince = now;
    out.push({ kind: 'observe', nics: net.unseen });
    drop(context.state, 'look-late');
  }
}

function addedTo(nic: string, steps: readonly Step[]): string[] {
  return steps.flatMap((step) => (step.do === 'add-address' && step.nic === nic ? step.address.local : []));
}

function takenFromOthers(nic: string, steps: readonly Step[]): string[] {
  return steps.flatMap((step) => (step.do === 'delete-address' && step.nic !== nic ? step.address.local : []));
}

function touched(steps: readonly Step[]): string[] {
  return [...new Set(steps.map(nicOf))];
}

export function nicOf(step: Step): string {
  return 'route' in step ? step.route.nic : step.nic;
}

function round(ms: Ms): Ms {
  return Math.round(ms * 1000) / 1000;
}
