/**
 * Decides from each answer of the provider which command runs next for an address, and when. No answer ever moves a
 * package, because the other nodes depend on the same API.
 *
 *   claim ──accepted──▶ holder ──this node──▶ confirmed: holder, at a slow rate
 *     ▲                   │                        │
 *     └──still elsewhere──┘◀───────taken away──────┘
 */

import { backOffDelayMs, REPAIR_BACK_OFF_RESET_MS, repairBackOff } from '../../../base/back-off.js';
import type { Ms } from '../../../base/time.js';
import type { NodeEnvironment } from '../../environment.js';
import type { ProviderAnswer } from '../../io/provider-command.js';
import { formatStateVersion } from '../../membership/replication/cluster-state.js';
import type { AlarmKey } from '../../reporting/alarm-key.js';
import type { Cause } from '../../reporting/cause.js';
import { clearAlarm, logEvent, raiseAlarm } from '../../reporting/journal.js';
import { saveRunDirectoryRecord } from '../daemon-run/run-record.js';
import { apiPacing, type ProviderContext } from './context.js';
import type { ClaimState, ProviderTarget } from './state.js';

const POLL_FIRST_MS: Ms = 500;
const POLL_LONGEST_MS: Ms = 5000;
const RETRY_FIRST_MS: Ms = 1000;
const RETRY_LONGEST_MS: Ms = 30_000;
/** A longer `retry-after` is cut to this, so that a wrong value cannot prolong an outage by hours. */
export const RETRY_AFTER_MAX_MS: Ms = 600_000;
/** How long and how often an address is verified while a late claim from another node is likely. */
const WATCH_MS: Ms = 120_000;
const WATCH_INTERVAL_MS: Ms = 5000;
/** A single failure raises no alarm, because providers routinely refuse a request while a server is locked. */
export const FAILURES_UNTIL_ALARM = 2;

export const isConfirmed = ({ provider }: ProviderContext, { key }: ProviderTarget): boolean =>
  key in provider.confirmed;

export const failingAlarmKey = (key: string): AlarmKey<'provider-failing'> => `provider-failing ${key}`;

/** Begins to look after an address whose package has started to run on this node. */
export function beginClaim(context: ProviderContext, target: ProviderTarget): ClaimState {
  const { now } = context;
  const isKnown = isConfirmed(context, target);
  if (!isKnown) logProviderEvent(context, target, 'claiming');
  return {
    package: target.package,
    since: now,
    command: isKnown ? 'holder' : 'claim',
    dueAt: now,
    run: null,
    accepted: null,
    failures: 0,
    error: null,
    losses: 0,
    watchUntil: now + WATCH_MS,
    seen: null,
  };
}

/** Verifies a confirmed address soon, and more often for a while. */
export function watchClosely({ now }: ProviderContext, claim: ClaimState): void {
  claim.watchUntil = now + WATCH_MS;
  if (claim.failures === 0) claim.dueAt = Math.min(claim.dueAt, now + WATCH_INTERVAL_MS);
}

export function handleProviderAnswer(
  context: ProviderContext,
  target: ProviderTarget,
  claim: ClaimState,
  answer: ProviderAnswer,
): void {
  const { env, now } = context;
  if (answer.is === 'rate-limited') return pauseApi(context, target, claim, answer);
  if (answer.is === 'failed') return retryLater(context, target, claim, answer.text);
  apiPacing(context, target).pauses = 0;
  if (answer.is === 'accepted') {
    claim.accepted = { at: now, polls: 0 };
    return schedule(claim, 'holder', now);
  }
  claim.seen = { holder: answer.id, at: now };
  if (answer.id === target.entry.ids[env.self.name]) return confirm(context, target, claim);
  if (isConfirmed(context, target)) return claimBack(context, target, claim, answer.id);
  if (claim.accepted === null) return schedule(claim, 'claim', now);
  if (isAwaitingEffect(context, target, claim)) {
    return schedule(claim, 'holder', now + backOffDelayMs(claim.accepted.polls++, POLL_FIRST_MS, POLL_LONGEST_MS));
  }
  const text = `the claim was accepted, but the address still leads to ${describeHolder(target, answer.id)}`;
  retryLater(context, target, claim, text);
}

function schedule(claim: ClaimState, command: ClaimState['command'], dueAt: Ms): void {
  claim.command = command;
  claim.dueAt = dueAt;
}

function isAwaitingEffect({ now }: ProviderContext, { entry }: ProviderTarget, { accepted }: ClaimState): boolean {
  return accepted !== null && now < accepted.at + entry.timeoutMs;
}

function confirm(context: ProviderContext, target: ProviderTarget, claim: ClaimState): void {
  const { env, provider, now } = context;
  if (!isConfirmed(context, target)) {
    provider.confirmed[target.key] = runningEpoch(env, target.package)!;
    saveRunDirectoryRecord(context);
    logProviderEvent(context, target, 'confirmed', { tookMs: Math.round(now - claim.since) });
    claim.since = now;
    claim.watchUntil = now + WATCH_MS;
  }
  Object.assign(claim, { accepted: null, failures: 0, error: null });
  delete claim.isFailing;
  clearAlarm(context, failingAlarmKey(target.key));
  const intervalMs = Math.min(target.entry.verifyEveryMs, now < claim.watchUntil ? WATCH_INTERVAL_MS : Infinity);
  schedule(claim, 'holder', now + intervalMs);
}

/** The delay grows if the address keeps being taken away, so that a fight with other software spares the rate limit. */
function claimBack(context: ProviderContext, target: ProviderTarget, claim: ClaimState, holder: string): void {
  const { provider, now } = context;
  delete provider.confirmed[target.key];
  saveRunDirectoryRecord(context);
  logProviderEvent(context, target, 'taken-away', { holder: describeHolder(target, holder) });
  claim.losses = now - claim.since < REPAIR_BACK_OFF_RESET_MS ? claim.losses + 1 : 1;
  claim.since = now;
  schedule(claim, 'claim', repairBackOff(claim.losses, now).holdUntil);
}

/**
 * A claim that failed may still have taken effect, and a provider that cannot be asked may still accept a claim. The
 * two commands therefore take turns until the address is confirmed.
 */
function retryLater(context: ProviderContext, target: ProviderTarget, claim: ClaimState, text: string): void {
  const asks = isConfirmed(context, target) || isAwaitingEffect(context, target, claim) || claim.command === 'claim';
  if (!asks) claim.accepted = null;
  schedule(claim, asks ? 'holder' : 'claim', context.now + retryDelayMs(claim.failures));
  recordFailure(context, target, claim, 'failed', text);
}

function pauseApi(
  context: ProviderContext,
  target: ProviderTarget,
  claim: ClaimState,
  { retryAfterMs, text }: ProviderAnswer & { is: 'rate-limited' },
): void {
  const { now } = context;
  const api = apiPacing(context, target);
  // The commands that were already running when the pause began do not lengthen the back-off.
  const backOffMs = now < api.pausedUntil ? 0 : retryDelayMs(api.pauses++);
  api.pausedUntil = Math.max(api.pausedUntil, now + Math.max(backOffMs, Math.min(retryAfterMs, RETRY_AFTER_MAX_MS)));
  claim.dueAt = api.pausedUntil;
  recordFailure(context, target, claim, 'rate-limited', text);
}

export const retryDelayMs = (failures: number): Ms => backOffDelayMs(failures, RETRY_FIRST_MS, RETRY_LONGEST_MS);

function recordFailure(
  context: ProviderContext,
  target: ProviderTarget,
  claim: ClaimState,
  cause: 'failed' | 'rate-limited',
  text: string,
): void {
  const key = failingAlarmKey(target.key);
  claim.failures++;
  claim.error = text;
  // Once the alarm is raised, it shows the latest error, so that a long API outage does not flood the event log.
  if (!claim.isFailing) {
    logProviderEvent(context, target, cause, { text, retryInMs: Math.round(claim.dueAt - context.now) });
  }
  if (cause === 'failed' && claim.failures < FAILURES_UNTIL_ALARM) return;
  claim.isFailing = true;
  raiseAlarm(context, key, 'provider-failing', { package: target.package, target: target.label, error: text });
}

/** Returns the epoch in which the package runs on this node, or null if it does not run here. */
export function runningEpoch({ jobs }: NodeEnvironment, name: string): string | null {
  const job = jobs[name];
  return job?.state === 'running' && job.epoch !== null ? formatStateVersion(job.epoch) : null;
}

/** Returns the name of the node that has this ID at the provider or, for any other holder, the ID itself. */
export function describeHolder({ entry: { ids } }: ProviderTarget, id: string): string {
  return Object.keys(ids).find((node) => ids[node] === id) ?? (id.slice(0, 100) || 'no server');
}

function logProviderEvent(
  context: ProviderContext,
  target: ProviderTarget,
  cause: Cause,
  evidence?: Record<string, unknown>,
): void {
  const about = { package: target.package, address: target.label };
  logEvent(context, { event: 'provider', ...about, cause, ...(evidence && { evidence }) });
}
