/**
 * Checks the service from other nodes, the observers. An observer cannot tell a fault of the service from its own, such
 * as a rule in its firewall, so the active node tries to confirm each failure:
 *
 *   local check passes ─▶ connection requests arrive, and none is accepted ─▶ local check still passes
 *
 * For a check that does not connect to a virtual IP, the middle step is to run the check itself. The active node's
 * result is `fails` if it confirms the failure, `passes` if it does not, and `inconclusive` if the local check fails.
 */
import type { CheckTarget } from '../../config/cluster.js';
import type { Ms } from '../input.js';
import { observersOf } from './active-placement.js';
import { announceAgain, freshAttempts, recordMiss, recordSuccess, setResult, takeWithinRateLimit } from './attempts.js';
import { probedPackages, type CheckProbe } from './plan.js';
import { resultOnNode } from './reports.js';
import type { OwnAttempts, ReachabilityContext } from './state.js';

/** A watch lasts this much longer than the observers' interval, so that it includes one of their attempts. */
const WATCH_MARGIN_MS: Ms = 500;
const CONFIRMATION_PAUSE_MS: Ms = 2000;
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
      if (!isWanted && (own.result !== 'pending' || own.askedAt !== null)) probe.own = freshAttempts(now, active.tag);
      if (!isWanted) continue;
      state.isUrgent ||= probe.isVerified && own.misses > 0;
      if (own.askedAt === null && now >= own.dueAt) due.push({ name, check, own });
    }
  }
  const retries = due.filter(({ own }) => own.misses > 0 && own.result !== 'pending').slice(0, RETRIES_FIRST_MAX);
  const routine = due.filter((it) => !retries.includes(it));
  for (const list of [retries, routine])
    for (const it of takeWithinRateLimit(context, 'check', list)) begin(context, it);
}

function begin(context: ReachabilityContext, it: OwnCheck): void {
  const { env, state, now } = context;
  const { name, check, own } = it;
  own.askedAt = now;
  if (state.packages[name]!.active?.node !== env.self.name) return run(context, it, check.target);
  own.confirmation = { step: 'control-before', isConfirmed: false };
  if (check.control) run(context, it, check.control);
  else advanceConfirmation(context, it, true);
}

function run({ state, out }: ReachabilityContext, { name, check, own }: OwnCheck, target: CheckTarget): void {
  own.id = --state.lastId;
  out.push({ kind: 'run-check', id: own.id, package: name, check: target, withinMs: check.timeoutMs });
}

/** Handles the result of a check or of a handshake watch. `passes` is null if the attempt gave no result. */
export function handleOutsideResult(context: ReachabilityContext, id: number, passes: boolean | null): void {
  const { env, state, now } = context;
  for (const { pkg, probes } of probedPackages(env.cluster))
    for (const check of probes) {
      const probe = state.probes[check.index]!;
      const { own } = probe;
      if (own.id !== id || check.kind !== 'check') continue;
      delete own.id;
      if (passes === null) Object.assign(own, { askedAt: null, dueAt: now + check.retryMs });
      else if (own.confirmation) advanceConfirmation(context, { name: pkg.name, check, own }, passes);
      else if (passes) recordSuccess(context, probe, check.everyMs);
      else {
        recordMiss(context, probe, check.retryMs);
        if (probe.isVerified && own.misses >= check.fall) setResult(context, own, 'fails');
      }
      return;
    }
}

function advanceConfirmation(context: ReachabilityContext, it: OwnCheck, passes: boolean): void {
  const { state, now, out } = context;
  const { name, check, own } = it;
  const confirmation = own.confirmation!;
  const { step } = confirmation;
  if (step === 'control-before' && passes) {
    confirmation.step = 'test';
    if (own.result === 'pending') announceAgain(context, name);
    if (check.listener === undefined) return run(context, it, check.target);
    own.id = --state.lastId;
    const forMs = Math.max(check.retryMs, check.timeoutMs) + WATCH_MARGIN_MS;
    return void out.push({ kind: 'watch-handshakes', id: own.id, ...check.listener, forMs });
  }
  if (step === 'test') {
    own.confirmation = { step: 'control-after', isConfirmed: !passes };
    return check.control ? run(context, it, check.control) : advanceConfirmation(context, it, true);
  }
  Object.assign(own, { askedAt: null, dueAt: now + Math.max(CONFIRMATION_PAUSE_MS, check.retryMs) });
  setResult(context, own, !passes ? 'inconclusive' : confirmation.isConfirmed ? 'fails' : 'passes');
}
