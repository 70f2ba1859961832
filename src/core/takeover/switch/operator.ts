/** What an operator asks of the local switch: a switch by hand, a lock, an unlock. */
import type { Cause } from '../../cause.js';
import { hasNic, nicNames } from '../../health/place.js';
import type { Ms } from '../../input.js';
import type { OperatorAnswer, OperatorRequest } from '../../request.js';
import { journal } from '../account.js';
import type { Context } from '../context.js';
import { nicsOf } from '../own-nets.js';
import { persist } from '../run-record.js';
import { begin, planOf } from './change.js';
import { bestOther, hindrance, lockText, words } from './choice.js';

/** Answers at once, but for a switch that begins: its outcome is the answer. */
export function operate(context: Context, id: number, request: OperatorRequest): void {
  switch (request.ask) {
    case 'link-switch': {
      const answer = linkSwitch(context, id, request);
      if (answer) reply(context, id, answer);
      return;
    }
    case 'link-lock':
      return reply(context, id, lock(context, request));
    case 'link-unlock':
      return reply(context, id, unlock(context, request));
    // The health stage's, and the package stage's.
    default:
      return;
  }
}

function reply({ out }: Context, id: number, answer: OperatorAnswer): void {
  out.push({ kind: 'answer-operator', id, answer });
}

function no(text: string): OperatorAnswer {
  return { ok: false, text };
}

function linkSwitch(
  context: Context,
  id: number,
  request: OperatorRequest & { ask: 'link-switch' },
): OperatorAnswer | null {
  const { world, state } = context;
  const own = world.self.nets.find((x) => x.net === request.net);
  const net = state.nets[request.net];
  if (!own || !net)
    return no(`this node has no net ${request.net}; it has ${world.self.nets.map((x) => x.net).join(', ')}`);
  if (!state.ready) return no('the NICs were not looked at yet; try again in a moment');
  if (state.stopping) return no('the daemon is stopping');
  if (net.change || net.following || net.unseen.length > 0)
    return no(`${net.net} is being changed right now; try again in a moment`);
  if (net.unsuitable !== null) return no(`${net.net} is not served: ${net.unsuitable}`);
  const held = state.locks[net.active];
  if (held) return no(`${net.active} ${lockText(held.owner, held.reason)}; first: baton link unlock ${net.active}`);
  const { best, why } = bestOther(context, own, net.active, 0, (verdict) => verdict.health !== 'down');
  const to = request.to ?? best;
  if (to === null) return no(`no other NIC of ${net.net} is fit: ${why.join('; ')}`);
  if (!nicsOf(own).includes(to)) return no(`${to} is not a NIC of ${net.net}; it has ${nicsOf(own).join(', ')}`);
  if (to === net.active) return no(`${net.net} is on ${to} already`);
  const reason =
    hindrance(context, own, to, 0) ??
    (context.verdict(to).health === 'down' ? `is ${words(context.verdict(to))}` : null);
  const target = world.host[to];
  if (reason !== null || !target) return no(`${to} ${reason ?? 'is missing'}`);
  if (request.dryRun) {
    const { steps } = planOf(context, own, target, net.portfolio);
    return {
      ok: true,
      text: `${net.net} goes from ${net.active} to ${to} in ${steps.length} steps`,
      data: { from: net.active, to, steps },
    };
  }
  journal(context, { event: 'operator', net: net.net, from: net.active, to, cause: 'link-switch' });
  const evidence = { [net.active]: words(context.verdict(net.active)), [to]: words(context.verdict(to)) };
  begin(context, own, net, {
    kind: 'switch',
    to: target,
    cause: 'operator',
    portfolio: net.portfolio,
    evidence,
    operator: id,
  });
  return null;
}

function lock(context: Context, request: OperatorRequest & { ask: 'link-lock' }): OperatorAnswer {
  const { world, state, now } = context;
  const { nic, owner, reason, forMs } = request;
  if (!hasNic(world.self, nic))
    return no(`${nic} is not a NIC of the cluster file on this node; those are ${nicNames(world.self).join(', ')}`);
  const held = state.locks[nic];
  if (held && held.owner !== owner) return no(`${nic} ${lockText(held.owner, held.reason)}`);
  const span = forMs === undefined ? 'until it is unlocked' : `for ${seconds(forMs)}`;
  const text = `no switch to ${nic} by itself, nor from it while it has a carrier, ${span}`;
  if (request.dryRun) return { ok: true, text };
  state.locks[nic] = forMs === undefined ? { owner, reason } : { owner, reason, until: now + forMs };
  for (const net of Object.values(state.nets)) net.dirty = true;
  journal(context, {
    event: 'link-locked',
    nic,
    cause: 'operator',
    evidence: { owner, reason, ...(forMs === undefined ? {} : { forMs }) },
  });
  persist(context);
  return { ok: true, text };
}

function unlock(context: Context, { nic, dryRun }: OperatorRequest & { ask: 'link-unlock' }): OperatorAnswer {
  const { state } = context;
  const held = state.locks[nic];
  if (!held) return no(`${nic} is not locked`);
  if (dryRun) return { ok: true, text: `${nic} ${lockText(held.owner, held.reason)}; it would be unlocked` };
  release(context, nic, 'operator');
  persist(context);
  return { ok: true, text: `${nic} is unlocked` };
}

/** Locks whose time is over. */
export function expireLocks(context: Context): void {
  for (const [nic, { until }] of Object.entries(context.state.locks)) {
    if (until === undefined || until > context.now) continue;
    release(context, nic, 'expired');
    persist(context);
  }
}

function release(context: Context, nic: string, cause: Cause): void {
  const { state } = context;
  const held = state.locks[nic];
  delete state.locks[nic];
  for (const net of Object.values(state.nets)) net.dirty = true;
  journal(context, { event: 'link-unlocked', nic, cause, evidence: { ...held } });
}

function seconds(ms: Ms): string {
  return ms % 60_000 === 0 ? `${ms / 60_000}m` : `${ms / 1000}s`;
}
