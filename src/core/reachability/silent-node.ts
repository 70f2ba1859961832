/**
 * Finds out for how long a node keeps serving after its heartbeats have stopped. If only its daemon has died, its kernel
 * answers until the lease ends, and that time is not downtime. The result decides nothing.
 */

import type { Ms } from '../../base/time.js';
import { probedPackages, isProbedIp } from './plan.js';
import { ownAddressToward } from './return-path.js';
import type { ReachabilityContext, ReachabilityState } from './state.js';

const INTERVAL_MS: Ms = 100;
/** A reply after a longer silence may come from the node that has taken over. */
const SILENCE_MAX_MS: Ms = 250;

/** Pings one virtual IP of each suspect node, which is enough because they all share its lease. */
export function pingSilentNodes({ env, state, health, membership, now, out }: ReachabilityContext): void {
  for (const node in health.peers) {
    const { health: peerHealth, since } = health.peers[node]!;
    if (peerHealth !== 'suspect') continue;
    const known = state.silentNodes[node];
    const answeredAt = known?.answeredAt ?? null;
    const until = Math.max(since, answeredAt ?? since) + SILENCE_MAX_MS;
    if (now >= until || (known && now - known.askedAt < INTERVAL_MS)) continue;
    const jobs = membership.peers[node]?.header?.jobs;
    const served = probedPackages(env.cluster).find(
      ({ pkg: { name, reachability, resources } }) =>
        resources.some(isProbedIp) &&
        reachability?.ping !== false &&
        jobs?.[name]?.state === 'running' &&
        !env.jobs[name]?.held,
    );
    const ip = served?.pkg.resources.find(isProbedIp);
    if (ip === undefined) continue;
    const target = ip.address.address;
    const { nic, source } = ownAddressToward(env, { net: ip.net, address: target }, target);
    state.silentNodes[node] = { target, askedAt: now, until, answeredAt };
    if (nic !== undefined && source !== undefined) out.push({ kind: 'ping-from', source, target, nic });
  }
}

export function recordReplyOfSilentNode({ state, now }: ReachabilityContext, target: string): void {
  for (const known of Object.values(state.silentNodes)) {
    if (known.target === target && now < known.until) known.answeredAt = now;
  }
}

/** Returns whether the pings to a silent node's virtual IP give no sign yet that it has stopped answering. */
export function isSilentNodeAnswering(state: ReachabilityState, node: string, now: Ms): boolean {
  return now - (state.silentNodes[node]?.answeredAt ?? -Infinity) < SILENCE_MAX_MS;
}
