/** Decides when the addresses of a running package are announced. */

import { isRoutedNet } from '../../../base/configured/routed.js';
import type { Cause } from '../../reporting/cause.js';
import { startAnnouncementBurst } from '../announce/announce.js';
import type { TakeoverContext } from '../context.js';
import { activeNicForNet } from '../host/own-nets.js';
import { floatingAddressesOfPackage, findFloatingAddress } from './floating-address.js';
import { usesGate, isGateOpenFor } from './gate-request.js';
import { areAddressesInPlace } from './placing.js';

/** Announces all of the package's addresses on their active NICs. */
export function announcePackage(context: TakeoverContext, name: string, cause: Cause): void {
  const { env, state, now } = context;
  for (const { net, prefix } of floatingAddressesOfPackage(env.cluster, name)) {
    if (isRoutedNet(env.cluster, net)) state.floating.hasUnreportedChange = true;
    const nic = activeNicForNet(context, net);
    if (nic !== null) startAnnouncementBurst(state.announcer, now, { net, nic, address: prefix.address, cause });
    if (nic !== null && context.verdict(nic).health === 'down') env.jobs[name]!.isUntold = true;
  }
}

/**
 * Announces the addresses that a new configuration has added to running packages, each once it is on its interface and
 * baton's nftables rules let it through.
 */
export function announceNewAddresses(context: TakeoverContext, addresses: readonly string[]): void {
  const { env, state, now } = context;
  const waiting = addresses.filter((address) => {
    const floating = findFloatingAddress(env.cluster, address)!;
    // Skip a package that is not running, because it announces all of its addresses when it starts.
    if (env.jobs[floating.package]!.state !== 'running') return false;
    if (
      !areAddressesInPlace(context, [floating]) ||
      (usesGate(env.cluster) && !isGateOpenFor(state.floating.gate, now, [address]))
    ) {
      return true;
    }
    startAnnouncementBurst(state.announcer, now, {
      net: floating.net,
      nic: activeNicForNet(context, floating.net)!,
      address: floating.prefix.address,
      cause: 'new-file',
    });
    return false;
  });
  if (waiting.length > 0) state.floating.newcomers = waiting;
  else delete state.floating.newcomers;
}

/**
 * Repeats the announcements that were sent on a NIC that was down, once it is up, because clients still send to the
 * previous owner.
 */
export function reannounceWhenNicsUp(context: TakeoverContext): void {
  const { cluster, jobs } = context.env;
  const isUp = (nic: string | null): boolean => nic === null || context.verdict(nic).health === 'up';
  for (const name in jobs) {
    const job = jobs[name]!;
    if (
      !job.isUntold ||
      !floatingAddressesOfPackage(cluster, name).every(({ net }) => isUp(activeNicForNet(context, net)))
    ) {
      continue;
    }
    delete job.isUntold;
    if (job.state === 'running') announcePackage(context, name, 'takeover');
  }
}
