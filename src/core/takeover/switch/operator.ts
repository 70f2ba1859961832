/** Handles an operator's requests about interface failover: a manual switch to another interface, a lock, and an unlock. */

import { hasConfiguredNic, configuredNicNames } from '../../health/interfaces/nic-index.js';
import { describeNicHealth } from '../../health/interfaces/verdict.js';
import { isClusterRequest } from '../../io/request-fields.js';
import type { Cause } from '../../reporting/cause.js';
import { lockSpanText, type OperatorAnswer, type OperatorRequest, type RefusalCode } from '../../request.js';
import { logEvent } from '../alarms.js';
import type { TakeoverContext } from '../context.js';
import { saveRunDirectoryRecord } from '../daemon-run/run-record.js';
import { primaryAndStandbyNics } from '../host/own-nets.js';
import { beginNetChange, planNetChange } from './net-change.js';
import { bestAlternativeNic, reasonNicCannotTakeAddresses, lockedByText, healthWithReason } from './nic-selection.js';
import { isNetBusy } from './progress.js';

/**
 * Handles an operator's request and replies at once. The exception is a switch that has started, whose outcome is sent
 * as the reply later.
 */
export function handleNicOperatorRequest(context: TakeoverContext, id: number, request: OperatorRequest): void {
  if (isClusterRequest(request)) return;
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
    // Other modules handle these requests.
    case 'poll-now':
    case 'package-clear':
    case 'agent-report':
    case 'file-plan':
    case 'file-apply':
    case 'file-keep':
      return;
    default:
      return request satisfies never;
  }
}

function reply({ out }: TakeoverContext, id: number, answer: OperatorAnswer): void {
  out.push({ kind: 'answer-operator', id, answer });
}

function refusal(code: RefusalCode, text: string): OperatorAnswer {
  return { ok: false, code, text };
}

function linkSwitch(
  context: TakeoverContext,
  id: number,
  request: OperatorRequest & { ask: 'link-switch' },
): OperatorAnswer | null {
  const { env, state } = context;
  const own = env.self.nets.find((x) => x.net === request.net);
  const net = state.nets[request.net];
  if (!own || !net) {
    return refusal(
      'unknown-name',
      `this node has no network named ${request.net}. Its networks are: ${env.self.nets.map((x) => x.net).join(', ')}`,
    );
  }
  if (!state.ready) {
    return refusal('busy', 'batond is still reading the state of the interfaces. Try again in a moment');
  }
  if (state.stopping) return refusal('busy', 'batond is stopping');
  if (isNetBusy(net)) {
    return refusal('busy', `the addresses of network ${net.net} are being changed right now. Try again in a moment`);
  }
  if (net.evaluation.unsuitable !== null) {
    return refusal('wrong-state', `baton cannot manage network ${net.net}: ${net.evaluation.unsuitable}`);
  }
  const held = state.locks[net.active];
  if (held) {
    return refusal(
      'locked',
      `${net.active} ${lockedByText(held.owner, held.reason)}. First run: baton link unlock ${net.active}`,
    );
  }
  const { best, why } = bestAlternativeNic(context, own, net.active, 0, (verdict) => verdict.health !== 'down');
  const to = request.to ?? best;
  if (to === null) {
    return refusal('no-destination', `no other interface of network ${net.net} is ready: ${why.join('; ')}`);
  }
  if (!primaryAndStandbyNics(own).includes(to)) {
    return refusal(
      'unknown-name',
      `${to} is not an interface of network ${net.net}. Its interfaces are: ${primaryAndStandbyNics(own).join(', ')}`,
    );
  }
  if (to === net.active) return refusal('wrong-state', `network ${net.net} is already on ${to}`);
  const reason =
    reasonNicCannotTakeAddresses(context, own, to, 0) ??
    (context.verdict(to).health === 'down' ? `is ${describeNicHealth(context.verdict(to))}` : null);
  const target = env.host[to];
  if (reason !== null || !target) return refusal('no-destination', `${to} ${reason ?? 'is missing'}`);
  if (request.dryRun) {
    const { steps } = planNetChange(context, own, target, net.nicConfig);
    return {
      ok: true,
      text: `network ${net.net} would move from ${net.active} to ${to} in ${steps.length} steps`,
      data: { from: net.active, to, steps },
    };
  }
  logEvent(context, { event: 'operator', net: net.net, from: net.active, to, cause: 'link-switch' });
  const evidence = {
    [net.active]: healthWithReason(context.verdict(net.active)),
    [to]: healthWithReason(context.verdict(to)),
  };
  beginNetChange(context, own, net, {
    kind: 'switch',
    to: target,
    cause: 'operator',
    nicConfig: net.nicConfig,
    evidence,
    operator: id,
  });
  return null;
}

function lock(context: TakeoverContext, request: OperatorRequest & { ask: 'link-lock' }): OperatorAnswer {
  const { env, state, now } = context;
  const { nic, owner, reason, forMs } = request;
  if (!hasConfiguredNic(env.self, nic)) {
    return refusal(
      'unknown-name',
      `${nic} is not configured for this node. The configured interfaces are: ${configuredNicNames(env.self).join(', ')}`,
    );
  }
  const held = state.locks[nic];
  if (held && held.owner !== owner) return refusal('locked', `${nic} ${lockedByText(held.owner, held.reason)}`);
  const text = `${nic} ${request.dryRun ? 'would be' : 'is'} excluded from automatic failover ${lockSpanText(forMs)}. Addresses still move away from it if it loses carrier`;
  if (request.dryRun) return { ok: true, text };
  state.locks[nic] = forMs === undefined ? { owner, reason } : { owner, reason, until: now + forMs };
  for (const net of Object.values(state.nets)) net.dirty = true;
  logEvent(context, {
    event: 'link-locked',
    nic,
    cause: 'operator',
    evidence: { owner, reason, ...(forMs === undefined ? {} : { forMs }) },
  });
  saveRunDirectoryRecord(context);
  return { ok: true, text };
}

function unlock(context: TakeoverContext, { nic, dryRun }: OperatorRequest & { ask: 'link-unlock' }): OperatorAnswer {
  const { state } = context;
  const held = state.locks[nic];
  if (!held) return refusal('wrong-state', `${nic} is not locked`);
  if (dryRun) return { ok: true, text: `${nic} ${lockedByText(held.owner, held.reason)} and would be unlocked` };
  releaseLock(context, nic, 'operator');
  saveRunDirectoryRecord(context);
  return { ok: true, text: `${nic} is unlocked` };
}

/** Releases the interface locks that have expired. */
export function expireNicLocks(context: TakeoverContext): void {
  for (const [nic, { until }] of Object.entries(context.state.locks)) {
    if (until === undefined || until > context.now) continue;
    releaseLock(context, nic, 'expired');
    saveRunDirectoryRecord(context);
  }
}

function releaseLock(context: TakeoverContext, nic: string, cause: Cause): void {
  const { state } = context;
  const held = state.locks[nic];
  delete state.locks[nic];
  for (const net of Object.values(state.nets)) net.dirty = true;
  logEvent(context, { event: 'link-unlocked', nic, cause, evidence: { ...held } });
}
