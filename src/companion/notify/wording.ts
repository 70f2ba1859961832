/** Composes the phrases about outages and recoveries that single events and incidents share. */

import type { Ms } from '../../base/time.js';
import type { NodeStatus } from '../../core/status.js';
import { effectWithoutPackages } from '../../render/alarm/describe.js';
import { serviceStates, servicesSummary, type ServiceState } from '../../render/alarm/service-state.js';
import type { Fact } from '../../render/diagnosis/fact.js';
import { formatTimeSpan, joinWithAnd } from '../../render/text/words.js';
import type { NotificationContent } from './message.js';

/** Says whether clients are affected, for the package `name` or, if it is not given, for all packages. */
export function impactText(status: NodeStatus, services: readonly ServiceState[], name?: string): string | undefined {
  if (services.length === 0) return effectWithoutPackages(status) || undefined;
  return servicesSummary(services.filter((it) => it.name === (name ?? it.name))) || undefined;
}

/** The impact in a recovery. A package that is down for another reason has its own message. */
export function servedText(status: NodeStatus, name?: string): string | undefined {
  const served = serviceStates(status).filter((it) => it.severity !== 'critical' && it.name === (name ?? it.name));
  return servicesSummary(served) || undefined;
}

/** Says that a problem has ended, such as "alpha is online again after 40 s". */
export function recoveryText(
  status: NodeStatus,
  problem: Pick<NotificationContent, 'event' | 'node' | 'package'> & { over?: string | null | undefined },
  lastedMs: Ms,
): string {
  const { event, node, package: name, over: recoverySubject } = problem;
  const lasted = formatTimeSpan(lastedMs);
  const service = serviceStates(status).find((it) => it.name === name);
  if (name !== undefined && service === undefined) return `${name} was removed from the configuration`;
  if (event === 'package-down' && service?.state === 'stopped') return `An operator stopped ${name}`;
  if (event === 'package-down' && service?.node) return `${name} is up on ${service.node} after an outage of ${lasted}`;
  if (node !== undefined && ![status, ...status.peers].some((it) => it.node === node)) {
    return `${node} was removed from the cluster`;
  }
  return `${recoverySubject ?? `The problem ${event} has ended`} after ${lasted}`;
}

/** Returns the subjects for an alarm that stands for an outage which baton's own gate caused, and nothing for any other. */
export function gateOutageSubjects(
  { node, alarms }: NodeStatus,
  { kind, severity }: Fact,
): { subject?: string; over?: string } {
  const blockedMs = alarms.find(({ what }) => what === kind)?.details['blockedMs'];
  const gate = `baton's gate on ${node}`;
  if (typeof blockedMs === 'number') return { subject: `${gate} caused an outage of ${formatTimeSpan(blockedMs)}` };
  if (kind !== 'gate-refused' || severity !== 'critical') return {};
  return { subject: `${gate} blocks the clients`, over: `The outage that ${gate} caused has ended` };
}

export function outageSubject(services: readonly ServiceState[]): string {
  const all = (state: ServiceState['state']): boolean => services.every((it) => it.state === state);
  const names = namesOf(services.map(({ name }) => ({ package: name })));
  if (services.every(({ doubt }) => doubt === 'clients-answered')) return `The health check of ${names} fails`;
  const verb = all('unknown') ? 'may be' : services.length === 1 ? 'is' : 'are';
  return `${names} ${verb} DOWN${all('degraded') ? ' for some clients' : ''}`;
}

export function namesOf(members: readonly Pick<NotificationContent, 'package'>[]): string {
  const names = joinWithAnd(members.map((it) => it.package ?? ''));
  return members.length === 1 || names.length <= 25 ? names : `${members.length} packages`;
}
