/**
 * Checks the service from other nodes, the observers. An observer cannot tell a fault of the service from its own, such
 * as a rule in its firewall, so the active node tries to confirm each failure.
 *
 * For a repeated local check, it runs the original. Its result is `inconclusive` if that fails too, and otherwise `fails`,
 * which `derived-probes.ts` then weighs. It confirms a configured check if attempts arrive at the check's port and no
 * client is answered there or, where clients are not counted, if the check also fails on the active node.
 */

import type { CheckTarget } from '../../base/cluster.js';
import { NEVER, type Ms } from '../../base/time.js';
import type { ServicePort } from '../io/probe-io.js';
import { observersOf } from './active-placement.js';
import {
  announceAgain,
  freshAttempts,
  recordMiss,
  recordSuccess,
  requestRound,
  setResult,
  takeWithinRateLimit,
} from './attempts.js';
import { checksOf, probedPackages, type CheckProbe } from './plan.js';
import { portKey } from './port-state.js';
import { resultOnNode } from './reports.js';
import type { OwnAttempts, ReachabilityContext } from './state.js';

const CONFIRMATION_PAUSE_MS: Ms = 2000;
/** The driver needs one reading to adopt a request, and another to report an attempt. */
const ARRIVAL_LAG_MS: Ms = 2500;
/** The number of failing checks that are repeated ahead of the routine ones. */
const RETRIES_FIRST_MAX = 5;

interface OwnCheck {
  name: string;
  check: CheckProbe;
  own: OwnAttempts;
}

export function runDueOutsideChecks(context: ReachabilityContext): void {
  const { env, state, now } = context;
  const due: OwnCheck[] = [];
  for (const probed of probedPackages(env.cluster)) {
    const { name } = probed.pkg;
    const { active } = state.packages[name]!;
    if (active === null) continue;
    for (const check of probed.probes) {
      if (check.kind !== 'check') continue;
      const probe = state.probes[check.index]!;
      const observers = observersOf(context, probed, active.node);
      const isReportedFailing = (node: string): boolean =>
        resultOnNode(context, probe, node, active)?.result === 'fails';
      const isWanted =
        active.node === env.self.name ? observers.some(isReportedFailing) : observers.includes(env.self.name);
      const { own } = probe;
      const isStarted = own.result !== 'pending' || own.askedAt !== null || own.arrivals !== undefined;
      if (!isWanted && isStarted) probe.own = freshAttempts(now, active.tag);
      if (!isWanted) continue;
      state.isUrgent ||= probe.isVerified && own.misses > 0;
      if (own.askedAt === null && now >= own.dueAt) due.push({ name, check, own });
    }
  }
  const retries = due.filter(({ own }) => own.misses > 0 && own.result !== 'pending').slice(0, RETRIES_FIRST_MAX);
  const routine = due.filter((it) => !retries.includes(it));
  for (const list of [retries, routine]) {
    for (const it of takeWithinRateLimit(context, 'check', list)) begin(context, it);
  }
}

function begin(context: ReachabilityContext, it: OwnCheck): void {
  const { env, state, now } = context;
  const { name, check, own } = it;
  const { active, clients } = state.packages[name]!;
  own.askedAt = now;
  if (active?.node !== env.self.name) return run(context, it, check.target);
  // An idle port is judged too, so that the observers' failure is on record when its next client arrives.
  clients.dueAt = now;
  if (check.control) return run(context, it, check.control);
  if (check.listener === undefined || !state.isCounting) return run(context, it, check.target);
  const view = clients.ports[portKey(check.listener)]?.view;
  if (view?.isServed && !view.asksObservers) return confirm(context, it, true);
  if (view && view.attempts > 0) return confirm(context, it, false);
  confirmByArrivals(context, it);
}

/** Without clients, the failure is this node's only if the observers' attempts arrive here. */
function confirmByArrivals(context: ReachabilityContext, it: OwnCheck): void {
  const { now } = context;
  const { name, check, own } = it;
  if (own.result === 'pending' && own.arrivals === undefined) announceAgain(context, name);
  const arrivals = (own.arrivals ??= { since: now, lastAt: NEVER });
  const withinMs = check.retryMs + check.timeoutMs + ARRIVAL_LAG_MS;
  if (now - arrivals.lastAt < withinMs) confirm(context, it, false);
  else if (now - arrivals.since >= withinMs) confirm(context, it, true);
  else Object.assign(own, { askedAt: null, dueAt: arrivals.since + withinMs });
}

/** Records the ports at which the attempts of other nodes have arrived. */
export function recordArrivals(context: ReachabilityContext, ports: readonly ServicePort[]): void {
  const { env, state, now } = context;
  for (const probed of probedPackages(env.cluster)) {
    for (const { index } of ports.flatMap((port) => checksOf(probed, port))) {
      const { own } = state.probes[index]!;
      if (own.arrivals === undefined) continue;
      own.arrivals.lastAt = now;
      if (own.result === 'fails') continue;
      own.dueAt = now;
      requestRound(context);
    }
  }
}

function run({ state, out }: ReachabilityContext, { name, check, own }: OwnCheck, target: CheckTarget): void {
  own.id = --state.lastId;
  out.push({ kind: 'run-check', id: own.id, package: name, check: target, withinMs: check.timeoutMs });
}

/** Handles the result of a check. `passes` is null if the attempt gave no result. */
export function handleOutsideResult(context: ReachabilityContext, id: number, passes: boolean | null): void {
  const { env, state, now } = context;
  for (const { pkg, probes } of probedPackages(env.cluster)) {
    for (const check of probes) {
      const probe = state.probes[check.index]!;
      const { own } = probe;
      if (own.id !== id || check.kind !== 'check') continue;
      delete own.id;
      if (passes === null) {
        Object.assign(own, { askedAt: null, dueAt: now + check.retryMs });
      } else if (state.packages[pkg.name]!.active?.node === env.self.name) {
        confirm(context, { name: pkg.name, check, own }, passes);
      } else if (passes) {
        recordSuccess(context, probe, check.everyMs);
      } else {
        recordMiss(context, probe, check.retryMs);
        if (probe.isVerified && own.misses >= check.fall) setResult(context, own, 'fails');
      }
      return;
    }
  }
}

function confirm(context: ReachabilityContext, { name, check, own }: OwnCheck, passes: boolean): void {
  if (own.result === 'pending' && own.arrivals === undefined && (passes || !check.control)) {
    announceAgain(context, name);
  }
  Object.assign(own, { askedAt: null, dueAt: context.now + Math.max(CONFIRMATION_PAUSE_MS, check.retryMs) });
  if (check.control) setResult(context, own, passes ? 'fails' : 'inconclusive');
  else setResult(context, own, passes ? 'passes' : 'fails');
}
