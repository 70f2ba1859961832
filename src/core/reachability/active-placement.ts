/** Determines where a package should be reachable now, and which nodes can observe it from outside. */

import { FAR_FUTURE, type Ms } from '../../base/time.js';
import { isNetUp } from '../health/health.js';
import { forwardingMs } from '../io/relay.js';
import { storedClusterState } from '../membership/membership.js';
import { isRelayed, drainingNodeOf } from '../membership/moves/move.js';
import { compareVersions } from '../membership/replication/cluster-state.js';
import type { ReportedPackageState } from '../wire/heartbeat-header.js';
import { freshAttempts } from './attempts.js';
import type { ProbedPackage } from './plan.js';
import { freshConnections, freshCounts } from './port-state.js';
import type { ActivePlacement, ReachabilityContext } from './state.js';

/** Two observers tell a fault of the service from their own, and more would only add load. */
const OBSERVERS_MAX = 2;
/** The time that the source node of a relay may need to remove its rules. */
const FORWARDING_MARGIN_MS: Ms = 250;

/** Returns the package's state on a node, unless that node is offline or lacks one of the package's networks. */
function jobOnConnectedNode(
  { env, health, membership }: ReachabilityContext,
  { pkg, nets }: ProbedPackage,
  node: string,
): ReportedPackageState | undefined {
  if (nets.some((net) => isNetUp(env, health, node, net) === false)) return undefined;
  if (node === env.self.name) return env.jobs[pkg.name];
  const peer = membership.peers[node];
  return peer?.health === 'alive' || peer?.health === 'suspect' ? peer.header?.jobs[pkg.name] : undefined;
}

/** Returns null if baton already knows that clients are not served, so that a probe would add nothing. */
function findActivePlacement(context: ReachabilityContext, probed: ProbedPackage): ActivePlacement | null {
  const placement = storedClusterState(context.membership)?.placements[probed.pkg.name];
  if (placement?.node == null || placement.state !== 'run') return null;
  const { node, epoch } = placement;
  const job = jobOnConnectedNode(context, probed, node);
  if (job?.state !== 'running' || job.provider === 'waiting') return null;
  if (job.epoch !== null && compareVersions(job.epoch, epoch) !== 0) return null;
  const isForwarded = context.now < context.state.packages[probed.pkg.name]!.forwardedUntil;
  const relay = !isForwarded ? null : drainingNodeOf(placement) === null ? 'forwarding' : 'draining';
  const tag = (2 * (epoch.term + epoch.revision) + Number(relay !== null)) % 0x10000;
  return { node, tag, relay, since: context.now };
}

/** Starts the package's probes again if its placement has changed. */
export function trackActivePlacement(context: ReachabilityContext, probed: ProbedPackage): void {
  const { state, now } = context;
  const known = state.packages[probed.pkg.name]!;
  const hasRelay = isRelayed(storedClusterState(context.membership)?.placements[probed.pkg.name]);
  if (hasRelay) {
    known.forwardedUntil = FAR_FUTURE;
  } else if (known.forwardedUntil === FAR_FUTURE) {
    known.forwardedUntil = now + forwardingMs(context.env.cluster, probed.pkg.name) + FORWARDING_MARGIN_MS;
  }
  const active = findActivePlacement(context, probed);
  const isSameNode = active?.node === known.active?.node;
  if (isSameNode && active?.tag === known.active?.tag && active?.relay === known.active?.relay) return;
  context.state.isWatchStale ||= !isSameNode;
  known.clients.dueAt = now;
  known.clients.control = null;
  for (const port of Object.values(known.clients.ports)) {
    port.counts = { ...freshCounts(), wasBusy: port.expected?.isBusy ?? false };
    port.connections = freshConnections(now);
  }
  known.active = active;
  known.changedAt = now;
  for (const { index } of probed.probes) {
    const probe = state.probes[index]!;
    const tag = active?.tag ?? 0;
    // The end of a relay voids a success, but not a failure.
    probe.own = isSameNode && probe.own.misses > 0 ? { ...probe.own, tag, changedAt: now } : freshAttempts(now, tag);
  }
}

/** Returns the nodes that check the package from outside. A node that still has its addresses would check itself. */
export function observersOf(context: ReachabilityContext, probed: ProbedPackage, active: string): string[] {
  return probed.pkg.nodes
    .filter((node) => node !== active && jobOnConnectedNode(context, probed, node)?.held === false)
    .slice(0, OBSERVERS_MAX);
}
