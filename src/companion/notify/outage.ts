/** Turns the verdict on a package (src/render/alarm) into an outage to report, and decides when to report it. */
import { catalogEntry } from '../../render/alarm/catalog.js';
import {
  isOutageOver,
  serviceLabel,
  serviceSentence,
  serviceStates,
  servicesSummary,
  type ServiceState,
} from '../../render/alarm/service-state.js';
import type { JournalLine } from '../../client/document.js';
import { causeTraits } from '../../core/placement-causes.js';
import type { NodeStatus, PackageStatus } from '../../core/status.js';
import type { FaultCondition } from './fault-condition.js';
import type { NotificationContent } from './message.js';

/** How long a package may take to start after a failure, and to move or start on request, before that counts as an outage. */
export const FAILOVER_TAKES_MS = 15_000;
const PLANNED_TAKES_MS = 120_000;

/** The key of the outage that a node reports while it stops. */
export const LAST_NODE_KEY = 'last-node';

/** Returns whether the notification is critical, and concerns that package or all packages. */
export function isCriticalFor(news: NotificationContent, name: string): boolean {
  return news.severity === 'critical' && (news.package ?? name) === name;
}

/** Returns whether weighted checks call for a failover. The coordinator waits some seconds to confirm one. */
export function isAboutToBeOutranked({ node, priorities = {} }: PackageStatus): boolean {
  const own = priorities[node ?? ''];
  if (own?.serviceFails === undefined) return false;
  return Object.values(priorities).some((it) => !it.serviceFails && (it.effective ?? 0) > (own.effective ?? 0));
}

export function outageCondition({ packages, now }: NodeStatus, service: ServiceState): FaultCondition {
  const { name, cause, node } = service;
  const pkg = packages.find((it) => it.name === name)!;
  const isPlanned = causeTraits(pkg.reasons?.[0]?.cause ?? 'operator').kind === 'planned';
  // Only the active node knows the state of the programs, addresses and routes of a running package.
  const isShared = pkg.state !== 'running' || (cause !== 'program' && cause !== 'address' && cause !== 'route');
  const isStarting = cause === 'changing' || (cause === 'program' && !isShared);
  return {
    key: `package-down ${name}`,
    event: 'package-down',
    severity: 'critical',
    isShared,
    since: now,
    ...(node !== null && { node }),
    package: name,
    text: serviceSentence(service),
    over: `${name} is no longer down`,
    past: `${serviceLabel(service)} was ${service.state === 'degraded' ? 'degraded' : 'down'}`,
    action: catalogEntry('package-down').action.replaceAll('PACKAGE', name),
    // The provider's delay is part of every move, including planned ones.
    ...((cause === 'provider' || isAboutToBeOutranked(pkg)) && { countsAfterMs: FAILOVER_TAKES_MS }),
    ...(isStarting && { countsAfterMs: isPlanned && isShared ? PLANNED_TAKES_MS : FAILOVER_TAKES_MS }),
  };
}

/** Returns the packages whose outage, if one was reported, has not ended. */
export function packagesNotYetServed(status: NodeStatus): Set<string> {
  const services = serviceStates(status).filter((service, i) => !isOutageOver(service, status.packages[i]!));
  return new Set(services.map(({ name }) => name));
}

/**
 * Returns the outage that begins with this event, if it says that the last node is stopping. It has to be reported in
 * advance, because no node will be left to observe it.
 */
export function lastNodeOutage(
  { event, cause, evidence, at }: JournalLine,
  status: NodeStatus,
): { condition: FaultCondition; packages: string[] } | null {
  if (event !== 'node-stopping' || status.maintenance) return null;
  const { node, peers } = status;
  const isAlone = cause === 'stop' && peers.every(({ health }) => health !== 'alive' && health !== 'suspect');
  if (!isAlone && evidence?.['isLast'] !== true) return null;
  const lost = serviceStates(status).filter(({ state }) => state !== 'stopped' && state !== 'unknown');
  if (lost.length === 0) return null;
  const condition: FaultCondition = {
    key: LAST_NODE_KEY,
    event: 'package-down',
    severity: 'critical',
    isShared: false,
    since: at,
    node,
    ...(lost.length === 1 && { package: lost[0]!.name }),
    text: `batond is stopping on ${node}, and no other node can take over`,
    impact: servicesSummary(lost.map((it) => ({ ...it, state: 'down', reason: 'the last node is stopping' }))),
    action: 'Run `systemctl start batond` on the nodes. Before a planned shutdown, run `baton cluster halt`.',
    over: `The outage that began when ${node} stopped has ended`,
    past: 'No node was running',
  };
  return { condition, packages: lost.map(({ name }) => name) };
}
