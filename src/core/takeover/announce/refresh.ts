/**
 * Announces every running address periodically, spread evenly over `announceEvery`, so that no neighbor cache forgets
 * it or stays wrong for long, and at once when a reachability probe fails.
 */

import { isRoutedNet } from '../../../base/configured/routed.js';
import { NEVER, type Ms } from '../../../base/time.js';
import type { ReachabilityState } from '../../reachability/state.js';
import { ISOLATION } from '../../wire/health-flags.js';
import type { TakeoverContext } from '../context.js';
import { type FloatingAddress, floatingAddressesOfPackageOnNet, floatingNets } from '../floating/floating-address.js';
import { activeNicForNet, findNetConfig } from '../host/own-nets.js';
import { announceOnce, startAnnouncementBurst } from './announce.js';
import type { PeriodicAnnouncementSchedule } from './state.js';

/** Returns the addresses to announce and probe for periodically. A routed network has none. */
export function runningAddressesOnNet({ env }: TakeoverContext, net: string): FloatingAddress[] {
  const { cluster, jobs } = env;
  if (isRoutedNet(cluster, net) || !floatingNets(cluster).includes(net)) return [];
  return cluster.packages
    .filter(({ name }) => jobs[name]?.state === 'running')
    .flatMap(({ name }) => floatingAddressesOfPackageOnNet(cluster, name, net));
}

export function refreshAnnouncements(context: TakeoverContext): void {
  const { env, state, now } = context;
  const { refresh } = state.floating;
  for (const { net } of env.self.nets) {
    const known = refresh[net];
    if (known !== undefined && known.dueAt > now) continue;
    const everyMs = findNetConfig(env, net)?.announceEveryMs;
    const running = everyMs === undefined ? [] : runningAddressesOnNet(context, net);
    if (running.length === 0 || everyMs === undefined) {
      delete refresh[net];
      continue;
    }
    const pauseMs = everyMs / running.length;
    if (known === undefined) {
      refresh[net] = { dueAt: now + pauseMs, next: 0 };
      continue;
    }
    const floating = running[known.next % running.length];
    const nic = activeNicForNet(context, net);
    // Rule O11: a node that may be deaf must not attract the clients of its peer.
    if (floating && nic !== null && context.peers.isolation?.()?.degree !== ISOLATION.noFrames) {
      announceOnce(state.announcer, now, { net, nic, address: floating.prefix.address, cause: 'refresh' });
    }
    refresh[net] = {
      dueAt: Math.max(known.dueAt + pauseMs, now + pauseMs / 2),
      next: (known.next + 1) % running.length,
    };
  }
}

export function announceUnreachablePackages(
  context: TakeoverContext,
  { packages, announcedAt }: ReachabilityState,
): void {
  const { env, state, now } = context;
  const { repeatedAt = NEVER } = state.announcer;
  for (const { net } of env.self.nets) {
    const nic = activeNicForNet(context, net);
    for (const { prefix, package: name } of runningAddressesOnNet(context, net)) {
      if (nic !== null && (packages[name]?.announcedAt ?? NEVER) > repeatedAt) {
        startAnnouncementBurst(state.announcer, now, { net, nic, address: prefix.address, cause: 'probe-failed' });
      }
    }
  }
  state.announcer.repeatedAt = announcedAt;
  state.dueAt = now;
}

export function nextPeriodicAnnouncementAt(refresh: Readonly<Record<string, PeriodicAnnouncementSchedule>>): Ms {
  let at = Infinity;
  for (const key in refresh) at = Math.min(at, refresh[key]!.dueAt);
  return at;
}
