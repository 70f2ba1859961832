/**
 * Implements the two orderly ways for the daemon to exit. On a restart, and in maintenance mode, everything stays in
 * place for the next daemon to adopt. On a stop, addresses return to a healthy primary, whatever baton added elsewhere
 * is removed, and sysctls are restored. A network without a healthy primary stays on its standby with the settings that
 * it needs. Configured stationary addresses are never removed from a server.
 *
 *   leaving ──packages moved, or no node takes them──▶ surrendering ──gate closed, addresses removed──▶ failing-back
 *   failing-back ──each network failed back or refused──▶ cleaning ──host-changed──▶ announcing ──second round sent──▶ done
 */

import type { NodeNet } from '../../../base/cluster.js';
import type { Ms } from '../../../base/time.js';
import type { KernelNetworkChange } from '../../action.js';
import { hasConfiguredNic, configuredNicNames } from '../../health/interfaces/nic-index.js';
import { shutdownLimitsCountFrom } from '../../placement/programs.js';
import { logEvent } from '../alarms.js';
import type { TakeoverContext } from '../context.js';
import { hasReleasedAllPackages } from '../floating/floating.js';
import { sysctlsToRestore } from '../host/apply-sysctls.js';
import { primaryNicNames, primaryAndStandbyNics } from '../host/own-nets.js';
import { forgetSysctlChanges, recordKernelSteps } from '../host/owned-resources.js';
import { requestKernelChange, hasPendingChange } from '../host/pending-changes.js';
import { type SysctlChange, sysctlStep } from '../host/settings.js';
import { macvlanDeletionSteps } from '../mac/macvlan.js';
import { addressKey } from '../nic-config/identity.js';
import { disarmWatchdogOnExit } from '../program/watchdog.js';
import { isRelayDelayingStop } from '../relay/relay.js';
import type { DaemonShutdownCleanup, DaemonShutdownProgress } from '../state.js';
import { beginNetChange } from '../switch/net-change.js';
import { isPrimaryFitForFailback } from '../switch/nic-selection.js';
import { isNetBusy } from '../switch/progress.js';
import type { NetState } from '../switch/state.js';
import { saveRunDirectoryRecord } from './run-record.js';
import { handoverTimeoutMs, stopTimeoutMs } from './stop-limits.js';

/** The time to wait for two rounds of announcements, of which the second is sent after 200 ms. */
const FINAL_ANNOUNCEMENTS_MS: Ms = 250;

export function handleStopRequest(context: TakeoverContext, how: 'stop' | 'restart'): void {
  const { state, now } = context;
  if (state.stopping) return;
  if (how === 'restart' && context.servingPermission.restart !== undefined) {
    state.restartBy ??= now + context.env.cluster.timing.nodeTimeoutMs;
    return;
  }
  beginStop(context, how);
}

/**
 * Restarts the daemon once its nftables rules have been extended to cover the restart's grace period (rule U1), or once
 * it has waited long enough for that.
 */
function restartIfDue(context: TakeoverContext): void {
  const { state, now, servingPermission } = context;
  const { known, pending } = state.floating.gate;
  const until = servingPermission.restart?.until ?? null;
  const isWritten = until !== null && pending.length === 0 && known !== null && (known.leaseEnd ?? until) >= until;
  if (isWritten || now >= state.restartBy!) beginStop(context, 'restart');
}

function beginStop(context: TakeoverContext, how: 'stop' | 'restart'): void {
  const { state, now } = context;
  delete state.restartBy;
  state.stopping = { since: now, phase: 'leaving', asked: [], exitAt: now };
  logEvent(context, { event: 'node-stopping', cause: how });
  if (how === 'restart' || context.servingPermission.isKept) exitDaemon(context, state.stopping, 0);
}

/**
 * Ends the shutdown phase in which other nodes take over the packages, if nothing is left to wait for. No package is
 * served after that. Call it before the virtual IPs are evaluated.
 */
export function endHandoverIfDue({ env, state, now, servingPermission }: TakeoverContext): void {
  const { stopping } = state;
  if (stopping?.phase !== 'leaving') return;
  const mayGo = servingPermission.mayGo && !isRelayDelayingStop(state, now);
  const isLate = now - shutdownLimitsCountFrom(env, stopping.since) >= handoverTimeoutMs(env.cluster);
  if (mayGo || isLate) stopping.phase = 'surrendering';
}

/** Advances an orderly stop or restart to its next phase, if it is ready. */
export function advanceDaemonShutdown(context: TakeoverContext): void {
  const { env, state, now } = context;
  if (state.restartBy !== undefined) restartIfDue(context);
  const { stopping } = state;
  if (stopping === null || stopping.phase === 'done') return;
  const isOverdue = now - shutdownLimitsCountFrom(env, stopping.since) >= stopTimeoutMs(env.cluster);
  if (isOverdue) return exitDaemon(context, stopping, 1);
  if (stopping.phase === 'surrendering' && hasReleasedAllPackages(context)) stopping.phase = 'failing-back';
  if (stopping.phase === 'failing-back') failBackToPrimaries(context, stopping);
  if (stopping.phase === 'announcing' && now >= stopping.exitAt) exitDaemon(context, stopping, 0);
}

function failBackToPrimaries(context: TakeoverContext, stopping: DaemonShutdownProgress): void {
  const { env, state, now } = context;
  let waiting = !state.ready || hasPendingChange(state, (requester) => requester.for === 'settings');
  for (const own of env.self.nets) {
    const net = state.nets[own.net];
    if (!net) continue;
    const primary = env.host[own.primary];
    if (isNetBusy(net)) {
      waiting = true;
    } else if (
      net.active !== own.primary &&
      primary &&
      !stopping.asked.includes(net.net) &&
      canFailBack(context, own, net)
    ) {
      stopping.asked.push(net.net);
      const evidence = { [own.primary]: context.verdict(own.primary).health };
      beginNetChange(context, own, net, {
        kind: 'switch',
        to: primary,
        cause: 'stop',
        nicConfig: net.nicConfig,
        evidence,
        operator: null,
      });
      stopping.exitAt = now + FINAL_ANNOUNCEMENTS_MS;
      waiting = true;
    }
  }
  if (!waiting) clean(context, stopping);
}

function canFailBack(context: TakeoverContext, own: NodeNet, net: NetState): boolean {
  const { locks } = context.state;
  return net.evaluation.unsuitable === null && !locks[net.active] && isPrimaryFitForFailback(context, own, net);
}

/** Returns the NICs whose networks are all back on their primaries. The NICs of other networks keep what they need. */
function freeNics({ env, state }: TakeoverContext): string[] {
  const bound = env.self.nets
    .filter((own) => state.nets[own.net]?.active !== own.primary)
    .flatMap(primaryAndStandbyNics);
  return configuredNicNames(env.self).filter((nic) => !bound.includes(nic));
}

function clean(context: TakeoverContext, stopping: DaemonShutdownProgress): void {
  releaseUnnamedNics(context);
  const free = freeNics(context);
  const settings = sysctlsToRestore(context, free);
  const steps = [
    ...macvlanDeletionSteps(context, true),
    ...leftovers(context, free),
    ...settings.map((x) => sysctlStep(x, x.original)),
  ];
  stopping.phase = 'cleaning';
  requestKernelChange(context, { for: 'stop', steps, free, settings }, { steps });
}

/**
 * Restores the one sysctl that baton still owns on NICs that are no longer configured. Each is a separate change,
 * because a NIC may have disappeared.
 */
function releaseUnnamedNics(context: TakeoverContext): void {
  const { env, state } = context;
  const unnamed = state.ownedResources.settings.filter(({ nic }) => !hasConfiguredNic(env.self, nic));
  forgetSysctlChanges(state, (record) => unnamed.includes(record));
  for (const record of unnamed) {
    requestKernelChange(
      context,
      { for: 'leftovers', of: 'unnamed-nics' },
      { steps: [sysctlStep(record, record.original)] },
    );
  }
}

/** Returns the steps that remove the owned resources from the NICs on which baton no longer needs anything. */
function leftovers({ env, state }: TakeoverContext, free: readonly string[]): KernelNetworkChange[] {
  const { addresses, neighbours, groups } = state.ownedResources;
  const homes = primaryNicNames(env.self);
  const steps: KernelNetworkChange[] = [];
  for (const { nic, address } of addresses) {
    const there = env.host[nic]?.addresses.find((x) => addressKey(x) === addressKey(address));
    if (free.includes(nic) && !homes.includes(nic) && there) steps.push({ do: 'delete-address', nic, address: there });
  }
  for (const { nic, neighbour } of neighbours) {
    if (free.includes(nic) && nic in env.host) steps.push({ do: 'delete-neighbour', nic, neighbour });
  }
  for (const { nic, group } of groups) {
    if (free.includes(nic) && nic in env.host) steps.push({ do: 'leave-group', nic, group });
  }
  return steps;
}

/** Handles the kernel's response to the final cleanup. */
export function handleStopCleanupResult(
  context: TakeoverContext,
  { steps, free, settings }: DaemonShutdownCleanup,
  failure: string | null,
): void {
  const { env, state, now } = context;
  const { stopping } = state;
  if (stopping === null) return;
  if (failure !== null) {
    logEvent(context, { event: 'settings', cause: 'not-put-back', evidence: { failure } });
  } else {
    recordKernelSteps(state, steps, primaryNicNames(env.self));
    forgetSysctlChanges(state, ({ nic }) => free.includes(nic));
    if (settings.length > 0) {
      logEvent(context, { event: 'settings', cause: 'put-back', evidence: describeRestored(settings) });
    }
  }
  stopping.phase = 'announcing';
  stopping.exitAt = Math.max(stopping.exitAt, now);
}

function describeRestored(settings: readonly SysctlChange[]): Record<string, string> {
  return Object.fromEntries(settings.map((x) => [x.name.replace('{nic}', x.nic), `${x.value} → ${x.original}`]));
}

function exitDaemon(context: TakeoverContext, stopping: DaemonShutdownProgress, code: number): void {
  // Forget which NICs have been up, so that after a stop, unlike a restart, the next daemon brings up the NICs that are
  // down.
  if (stopping.phase === 'announcing') delete context.state.linksUp;
  stopping.phase = 'done';
  saveRunDirectoryRecord(context);
  disarmWatchdogOnExit(context);
  context.out.push({ kind: 'exit', code });
}

/** Returns the time at which the stop must be advanced next, or Infinity if no stop is in progress. */
export function nextShutdownStepAt(env: TakeoverContext['env'], stopping: DaemonShutdownProgress | null): Ms {
  if (stopping === null || stopping.phase === 'done') return Infinity;
  const since = shutdownLimitsCountFrom(env, stopping.since);
  const latest = since + stopTimeoutMs(env.cluster);
  if (stopping.phase === 'leaving') return since + handoverTimeoutMs(env.cluster);
  return stopping.phase === 'announcing' ? Math.min(stopping.exitAt, latest) : latest;
}
