/**
 * Keeps the provider addresses of each package that runs on this node directed here. It follows the packages' local
 * states and never changes them, so the provider's API never causes a failover.
 */

import type { Ms } from '../../../base/time.js';
import type { HealthState } from '../../health/state.js';
import type { Input } from '../../input.js';
import { parseProviderAnswer } from '../../io/provider-command.js';
import type { AlarmKey } from '../../reporting/alarm-key.js';
import { clearAlarm, raiseAlarm } from '../../reporting/journal.js';
import { saveRunDirectoryRecord } from '../daemon-run/run-record.js';
import { beginClaim, failingAlarmKey, handleProviderAnswer, isConfirmed, runningEpoch, watchClosely } from './claim.js';
import type { ProviderContext } from './context.js';
import { startDueProviderCommands } from './pacing.js';
import { advanceStandbyTests } from './standby-test.js';
import { providerTargets } from './state.js';

const UNCONFIRMED_ALARM_AFTER_MS: Ms = 10_000;

const unconfirmedAlarmKey = (key: string): AlarmKey<'provider-unconfirmed'> => `provider-unconfirmed ${key}`;

/** `leaseEnd` is null if this node has no lease. That includes maintenance mode, in which no command runs. */
export function advanceProviderAddresses(
  context: ProviderContext,
  health: HealthState,
  leaseEnd: Ms | null,
  input: Input,
): void {
  const { provider, now } = context;
  if (input.kind === 'started' || input.kind === 'file-taken') forgetRemovedAddresses(context);
  followPackages(context);
  if (input.kind === 'agent-exited') handleCommandExited(context, input);
  advanceStandbyTests(context, leaseEnd, input);
  if (hasPeerComeOnline(context, health) || input.kind === 'file-taken') {
    for (const claim of Object.values(provider.claims)) watchClosely(context, claim);
  }
  let next = Infinity;
  if (leaseEnd !== null && now < leaseEnd) next = startDueProviderCommands(context, leaseEnd);
  else for (const key in provider.claims) endCommand(context, key);
  next = Math.min(next, updateAlarms(context));
  provider.dueAt = next === Infinity ? null : next;
  publishPackageStates(context);
}

function forgetRemovedAddresses(context: ProviderContext): void {
  const { env, provider } = context;
  const keys = new Set(providerTargets(env.cluster).map(({ key }) => key));
  for (const key in provider.claims) if (!keys.has(key)) abandonClaim(context, key);
  for (const key in provider.confirmed) if (!keys.has(key)) delete provider.confirmed[key];
  for (const job of Object.values(env.jobs)) delete job.provider;
}

function followPackages(context: ProviderContext): void {
  const { env, provider } = context;
  let hasChanged = false;
  for (const target of providerTargets(env.cluster)) {
    const { key } = target;
    const epoch = runningEpoch(env, target.package);
    if (epoch === null) {
      if (key in provider.claims) abandonClaim(context, key);
      continue;
    }
    if ((provider.confirmed[key] ?? epoch) !== epoch) {
      // Another node may have claimed the address between the two epochs, unless the package never stopped here.
      if (key in provider.claims) provider.confirmed[key] = epoch;
      else delete provider.confirmed[key];
      hasChanged = true;
    }
    provider.claims[key] ??= beginClaim(context, target);
  }
  if (hasChanged) saveRunDirectoryRecord(context);
}

function abandonClaim(context: ProviderContext, key: string): void {
  const { claims } = context.provider;
  endCommand(context, key);
  for (const alarm of [failingAlarmKey(key), unconfirmedAlarmKey(key)]) clearAlarm(context, alarm);
  delete claims[key];
}

function endCommand({ provider, out }: ProviderContext, key: string): void {
  const claim = provider.claims[key]!;
  if (claim.run !== null) out.push({ kind: 'end-agent', id: claim.run });
  claim.run = null;
}

function handleCommandExited(context: ProviderContext, input: Input & { kind: 'agent-exited' }): void {
  const { env, provider } = context;
  const target = providerTargets(env.cluster).find(({ key }) => provider.claims[key]?.run === input.id);
  if (target === undefined) return;
  const claim = provider.claims[target.key]!;
  claim.run = null;
  // The driver could not start the command before the lease that it was given ran out. The command is still due.
  if (input.outcome.how === 'ended') return;
  handleProviderAnswer(
    context,
    target,
    claim,
    parseProviderAnswer(context.env.wording, claim.command, input.outcome, input.output),
  );
}

/** A node that was paused or cut off may deliver an old claim to the provider when it returns. */
function hasPeerComeOnline({ provider }: ProviderContext, { peers }: HealthState): boolean {
  const before = provider.online;
  provider.online = Object.keys(peers).filter((node) => ['alive', 'suspect'].includes(peers[node]!.health));
  return provider.online.some((node) => !before.includes(node));
}

/** Returns the time at which the next alarm is due. */
function updateAlarms(context: ProviderContext): Ms {
  const { env, provider, now } = context;
  let next = Infinity;
  for (const target of providerTargets(env.cluster)) {
    const claim = provider.claims[target.key];
    if (claim === undefined) continue;
    const key = unconfirmedAlarmKey(target.key);
    const dueAt = claim.since + UNCONFIRMED_ALARM_AFTER_MS;
    if (isConfirmed(context, target)) clearAlarm(context, key);
    else if (now < dueAt) next = Math.min(next, dueAt);
    else raiseAlarm(context, key, 'provider-unconfirmed', { package: target.package, target: target.label });
  }
  return next;
}

/** Sums up each package's addresses in its local state, which the heartbeats carry to the other nodes. */
function publishPackageStates(context: ProviderContext): void {
  const { env, provider } = context;
  const found = new Map<string, 'waiting' | 'unverified' | undefined>();
  for (const target of providerTargets(env.cluster)) {
    let worst = found.get(target.package);
    if (target.key in provider.claims && !isConfirmed(context, target)) worst = 'waiting';
    else if (provider.claims[target.key]?.isFailing) worst ??= 'unverified';
    found.set(target.package, worst);
  }
  for (const [name, worst] of found) {
    const job = env.jobs[name]!;
    if (worst !== undefined) job.provider = worst;
    else if (job.provider) delete job.provider;
  }
}
