/**
 * Keeps a `route` resource whose network is down from failing its package. The kernel refuses such a route, so the program
 * counts as degraded, and its monitor adds the route when the network returns.
 */

import type { CommandLine, PackageProgram } from '../../../base/cluster.js';
import { clientNetsByPackage } from '../../../base/configured/client-nets.js';
import { isLinkLocal, samePrefix } from '../../../base/ip.js';
import { findPackage } from '../../../base/lookup.js';
import type { TakeoverContext } from '../context.js';
import { floatingAddressesOfPackageOnNet } from '../floating/floating-address.js';
import { primaryAndStandbyNics } from '../host/own-nets.js';
import { findProgramOfRun } from './stack.js';
import type { TrackedProgramRun } from './state.js';

/**
 * Returns the network for which the run's route waits, if it has one. A route that fails on this node alone must move its
 * package as before, unless the coordinator does that anyway, as it does for the network of a virtual IP.
 */
export function netAwaitedByRoute({ env, peers }: TakeoverContext, run: TrackedProgramRun): string | undefined {
  const words = findProgramOfRun(env.cluster, run)?.route?.split(/ +/);
  if (words === undefined) return undefined;
  const after = (...keywords: string[]): string[] => words.filter((_, i) => keywords.includes(words[i - 1] ?? ''));
  const gateways = after('via', 'inet', 'inet6').filter((it) => /[.:]/.test(it) && !isLinkLocal(it));
  const { nodes } = findPackage(env.cluster, run.package)!;
  return env.self.nets.find((own) => {
    const nics = primaryAndStandbyNics(own);
    if (nics.some((nic) => env.host[nic]?.carrier)) return false;
    const subnets = [
      ...own.addresses,
      ...floatingAddressesOfPackageOnNet(env.cluster, run.package, own.net).map(({ prefix }) => prefix),
    ];
    const isUsed =
      after('dev').some((nic) => nics.includes(nic)) ||
      gateways.some((gateway) => subnets.some((it) => samePrefix(it.address, gateway, it.prefixLength)));
    const isClientNet = clientNetsByPackage(env.cluster)[run.package]!.includes(own.net);
    return isUsed && (isClientNet || !peers.askable(own.net).some((node) => nodes.includes(node)));
  })?.net;
}

/** Returns the command that replaces a waiting route's start or monitor. The start command does nothing if the route exists. */
export function commandOfWaitingRoute(
  context: TakeoverContext,
  { route, commands }: PackageProgram,
  run: TrackedProgramRun,
  does: TrackedProgramRun['does'],
): CommandLine | undefined {
  if (route === undefined) return undefined;
  const isWaiting = netAwaitedByRoute(context, run) !== undefined;
  if (does === 'monitor' && (isWaiting || run.degraded?.monitor !== undefined)) return commands.start;
  if (does === 'start' && isWaiting) return [...commands.start.slice(0, -1), `(${commands.start.at(-1)!}) || true`];
  return undefined;
}
