/**
 * The two orderly ends of the daemon. At a restart, and in maintenance, everything stays, and the next start adopts it. At a stop the addresses go
 * home to a healthy primary, what baton added elsewhere is removed, and settings are put back. A net without a healthy primary
 * stays on its standby, with the settings that it needs. Stationary addresses of the cluster file are never taken off a server.
 *
 *   leaving ──packages are gone, or nobody takes them──▶ surrendering ──gate closed, addresses off──▶ homeward
 *   homeward ──all nets home or refused──▶ cleaning ──host-changed──▶ announcing ──second round out──▶ done
 */
import type { Step } from '../action.js';
import type { NodeNet } from '../config/cluster.js';
import { hasNic, nicNames } from '../health/place.js';
import type { Ms } from '../input.js';
import { leaveLatestMs, stopLatestMs } from './stop-limits.js';
import { journal } from './account.js';
import type { Context } from './context.js';
import { hasSurrendered } from './floating/floating.js';
import { addressKey } from './identity.js';
import { booked } from './ledger.js';
import { superfluous } from './mac/macvlan.js';
import { homesOf, nicsOf } from './own-nets.js';
import { askKernel, isAwaited } from './pending-changes.js';
import { leaveWatchdog } from './program/watchdog.js';
import { persist } from './run-record.js';
import { settingsToPutBack } from './setting-up.js';
import { type SettingRecord, settingStep } from './settings.js';
import type { Cleaning, Stopping } from './state.js';
import { begin } from './switch/change.js';
import { isHomeFit } from './switch/choice.js';
import type { NetState } from './switch/state.js';

/** Two rounds of announcements, the second after 200 ms. */
const LAST_WORDS: Ms = 250;

export function askStop(context: Context, how: 'stop' | 'restart'): void {
  const { state, now } = context;
  if (state.stopping) return;
  if (how === 'restart' && context.mandate.restart !== undefined) {
    state.restartBy ??= now + context.world.cluster.timing.nodeTimeoutMs;
    return;
  }
  beginStop(context, how);
}

/** U1: the daemon goes when its gate has the time that it was given, or when it has waited long enough for that. */
function restartIfDue(context: Context): void {
  const { state, now, mandate } = context;
  const { known, pending } = state.floating.gate;
  const until = mandate.restart?.until ?? null;
  const isWritten = until !== null && pending.length === 0 && known !== null && (known.leaseEnd ?? until) >= until;
  if (isWritten || now >= state.restartBy!) beginStop(context, 'restart');
}

function beginStop(context: Context, how: 'stop' | 'restart'): void {
  const { state, now } = context;
  delete state.restartBy;
  state.stopping = { since: now, phase: 'leaving', asked: [], exitAt: now };
  journal(context, { event: 'node-stopping', cause: how });
  if (how === 'restart' || context.mandate.isKept) leave(context, state.stopping, 0);
}

/** Before floating addresses are looked at: from here on nothing of any package is served. */
export function beginSurrender({ world, state, now, mandate }: Context): void {
  const { stopping } = state;
  if (stopping?.phase !== 'leaving') return;
  if (mandate.mayGo || now - stopping.since >= leaveLatestMs(world.cluster)) stopping.phase = 'surrendering';
}

/** One look at how far the stop is. */
export function goOn(context: Context): void {
  const { state, now } = context;
  if (state.restartBy !== undefined) restartIfDue(context);
  const { stopping } = state;
  if (stopping === null || stopping.phase === 'done') return;
  if (now - stopping.since >= stopLatestMs(context.world.cluster)) return leave(context, stopping, 1);
  if (stopping.phase === 'surrendering' && hasSurrendered(context)) stopping.phase = 'homeward';
  if (stopping.phase === 'homeward') homeward(context, stopping);
  if (stopping.phase === 'announcing' && now >= stopping.exitAt) leave(context, stopping, 0);
}

function homeward(context: Context, stopping: Stopping): void {
  const { world, state, now } = context;
  let waiting = !state.ready || isAwaited(state, (asker) => asker.for === 'settings');
  for (const own of world.self.nets) {
    const net = state.nets[own.net];
    if (!net) continue;
    const home = world.host[own.primary];
    if (net.change || net.following || net.unseen.length > 0) waiting = true;
    else if (net.active !== own.primary && home && !stopping.asked.includes(net.net) && canGoHome(context, own, net)) {
      stopping.asked.push(net.net);
      const evidence = { [own.primary]: context.verdict(own.primary).health };
      begin(context, own, net, {
        kind: 'switch',
        to: home,
        cause: 'stop',
        portfolio: net.portfolio,
        evidence,
        operator: null,
      });
      stopping.exitAt = now + LAST_WORDS;
      waiting = true;
    }
  }
  if (!waiting) clean(context, stopping);
}

function canGoHome(context: Context, own: NodeNet, net: NetState): boolean {
  const { locks } = context.state;
  return net.unsuitable === null && !locks[net.active] && isHomeFit(context, own, net);
}

/** NICs of nets that are home; those of the others keep what they need. */
function freeNics({ world, state }: Context): string[] {
  const bound = world.self.nets.filter((own) => state.nets[own.net]?.active !== own.primary).flatMap(nicsOf);
  return nicNames(world.self).filter((nic) => !bound.includes(nic));
}

function clean(context: Context, stopping: Stopping): void {
  releaseUnnamedNics(context);
  const free = freeNics(context);
  const settings = settingsToPutBack(context, free);
  const steps = [
    ...superfluous(context, true),
    ...leftovers(context, free),
    ...settings.map((x) => settingStep(x, x.original)),
  ];
  stopping.phase = 'cleaning';
  askKernel(context, { for: 'stop', steps, free, settings }, { steps });
}

/** NICs that have left the cluster file still have one setting of baton's. Each by itself, since a card may be gone by now. */
function releaseUnnamedNics(context: Context): void {
  const { world, state } = context;
  const unnamed = state.ledger.settings.filter(({ nic }) => !hasNic(world.self, nic));
  state.ledger = { ...state.ledger, settings: state.ledger.settings.filter((record) => !unnamed.includes(record)) };
  for (const record of unnamed)
    askKernel(context, { for: 'leftovers', of: 'unnamed-nics' }, { steps: [settingStep(record, record.original)] });
}

/** What the ledger still names on NICs that carry nothing of baton's any more. */
function leftovers({ world, state }: Context, free: readonly string[]): Step[] {
  const { addresses, neighbours, groups } = state.ledger;
  const homes = homesOf(world.self);
  const steps: Step[] = [];
  for (const { nic, address } of addresses) {
    const there = world.host[nic]?.addresses.find((x) => addressKey(x) === addressKey(address));
    if (free.includes(nic) && !homes.includes(nic) && there) steps.push({ do: 'delete-address', nic, address: there });
  }
  for (const { nic, neighbour } of neighbours) {
    if (free.includes(nic) && nic in world.host) steps.push({ do: 'delete-neighbour', nic, neighbour });
  }
  for (const { nic, group } of groups) {
    if (free.includes(nic) && nic in world.host) steps.push({ do: 'leave-group', nic, group });
  }
  return steps;
}

/** The kernel has answered. */
export function cleaned(context: Context, { steps, free, settings }: Cleaning, failure: string | null): void {
  const { world, state, now } = context;
  const { stopping } = state;
  if (stopping === null) return;
  if (failure !== null) journal(context, { event: 'settings', cause: 'not-put-back', evidence: { failure } });
  else {
    const kept = booked(state.ledger, steps, homesOf(world.self));
    state.ledger = { ...kept, settings: kept.settings.filter((x) => !free.includes(x.nic)) };
    if (settings.length > 0) journal(context, { event: 'settings', cause: 'put-back', evidence: told(settings) });
  }
  stopping.phase = 'announcing';
  stopping.exitAt = Math.max(stopping.exitAt, now);
}

function told(settings: readonly SettingRecord[]): Record<string, string> {
  return Object.fromEntries(settings.map((x) => [x.name.replace('{nic}', x.nic), `${x.value} → ${x.original}`]));
}

function leave(context: Context, stopping: Stopping, code: number): void {
  stopping.phase = 'done';
  persist(context);
  leaveWatchdog(context);
  context.out.push({ kind: 'exit', code });
}

/** When the stop wants another look; Infinity: it waits for the kernel, or there is no stop. */
export function stopDeadline({ cluster }: Context['world'], stopping: Stopping | null): Ms {
  if (stopping === null || stopping.phase === 'done') return Infinity;
  const latest = stopping.since + stopLatestMs(cluster);
  if (stopping.phase === 'leaving') return stopping.since + leaveLatestMs(cluster);
  return stopping.phase === 'announcing' ? Math.min(stopping.exitAt, latest) : latest;
}
