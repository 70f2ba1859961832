/** Starts the provider commands that are due, at a pace that spares the provider's rate limit and this host. */

import type { Ms } from '../../../base/time.js';
import { PROVIDER_RUN_PREFIX, providerCommandOptions } from '../../io/provider-command.js';
import { isConfirmed } from './claim.js';
import { apiPacing, type ProviderContext } from './context.js';
import { providerTargets, type ClaimState, type ProviderTarget } from './state.js';

/** The number of commands that run at once for one API. Each run of the AWS CLI needs about 100 MB. */
const CONCURRENT_MAX = 4;
/** The shortest time between two verifications. It keeps any number of addresses within 1,800 of them per hour. */
const VERIFY_SPACING_MS: Ms = 2000;

/** Hetzner locks a server while it assigns an address to it, and refuses other assignments meanwhile. */
function locksServer({ entry }: ProviderTarget, { command }: ClaimState): boolean {
  return entry.provider === 'hetzner-floating-ip' && command === 'claim';
}

/**
 * Starts commands under the lease that ends at `leaseEnd`. Returns the time at which the next one may start, which is
 * Infinity if it has to wait for a running one.
 */
export function startDueProviderCommands(context: ProviderContext, leaseEnd: Ms): Ms {
  const { env, provider, now, out } = context;
  const running: Record<string, number> = {};
  let isServerLocked = false;
  const queue = providerTargets(env.cluster).flatMap((target) => {
    const claim = provider.claims[target.key];
    running[target.api] = (running[target.api] ?? 0) + (claim?.run ? 1 : 0);
    if (claim?.run && locksServer(target, claim)) isServerLocked = true;
    return claim?.run === null ? { target, claim, verifies: isConfirmed(context, target) } : [];
  });
  // Clients are waiting for the addresses that are not confirmed, so those go first.
  queue.sort((a, b) => Number(a.verifies) - Number(b.verifies) || a.claim.dueAt - b.claim.dueAt);
  let next = Infinity;
  for (const { target, claim, verifies } of queue) {
    const api = apiPacing(context, target);
    if (running[target.api]! >= (api.pauses > 0 ? 1 : CONCURRENT_MAX)) continue;
    if (isServerLocked && locksServer(target, claim)) continue;
    const startAt = Math.max(claim.dueAt, api.pausedUntil, verifies ? api.verifyAt : -Infinity);
    if (startAt > now) {
      next = Math.min(next, startAt);
      continue;
    }
    running[target.api]!++;
    isServerLocked ||= locksServer(target, claim);
    if (verifies) api.verifyAt = now + VERIFY_SPACING_MS;
    claim.run = `${PROVIDER_RUN_PREFIX}${provider.nextRun++}`;
    const names = { cluster: env.cluster.name, package: target.package, node: env.self.name };
    const options = providerCommandOptions(target.entry, claim.command, names);
    out.push({ kind: 'run-agent', id: claim.run, ...options, until: leaseEnd });
  }
  return next;
}
