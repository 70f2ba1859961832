/**
 * Derives the problems that make up incidents. Unlike the conditions in `conditions.ts`, they include other nodes'
 * interfaces and health checks, so that a single node can report a whole incident.
 */
import { hasNodeAlarm, isOutageOver, serviceStates, type ServiceState } from '../../render/alarm/service-state.js';
import { causeTraits } from '../../core/placement-causes.js';
import { onlineNodeNames } from '../../render/alarm/heard.js';
import { NOTIFY_EVENTS, type NotifyEvent, type Severity } from '../../config/model/notify-events.js';
import type { Ms } from '../../core/input.js';
import type { NodeStatus } from '../../core/status.js';
import { ARBITER_PROBLEM_SELF_REPORT_MS, nodeThatSendsNotifications } from './event-reporter.js';
import {
  absentNodeConditions,
  alarmFaultConditions,
  downNicCondition,
  downNicConditions,
  failedCheckConditions,
} from './conditions.js';
import type { FaultCondition } from './fault-condition.js';
import { outageCondition } from './outage.js';

export interface Problem {
  key: string;
  event: NotifyEvent;
  severity: Severity;
  /**
   * Whether every node sees the problem. If so, only one node (normally the coordinator) sends the notification.
   * Otherwise the node that sees it does.
   */
  isShared: boolean;
  node?: string | undefined;
  package?: string | undefined;
  text: string;
  /** The text in the past tense. It is absent for an instantaneous event, such as a failover. */
  past?: string;
  action?: string | undefined;
  /** How long the problem must last before it is reported, if that differs from the default. */
  countsAfterMs?: Ms;
}

/** Maps each package to the node and epoch with which it was last seen running. */
export type LastKnownPlacements = Record<string, { node: string; epoch: string }>;

/**
 * These alarms are skipped. The package's state already covers the first three, and drills and file copies have their
 * own messages.
 */
const COVERED: readonly NotifyEvent[] = [
  'package-down',
  'check-failed-nowhere-to-go',
  'net-down-nowhere-to-go',
  'drill',
  'copy',
];

/** Returns the current problems. `open` lists the keys of the problems that are already known. */
export function currentProblems(status: NodeStatus, open: readonly string[]): Problem[] {
  if (hasNodeAlarm(status, 'node-removed')) return [];
  const services = serviceStates(status);
  const { name: reporter, isLed } = nodeThatSendsNotifications(status);
  const hasPackages = status.membership !== null;
  const raised = alarmFaultConditions(status, services).filter(({ event }) => !COVERED.includes(event));
  // Only the node itself knows whether a dead interface cuts off its own addresses, which matters in a cluster without packages.
  const own = downNicConditions(status, services).map((it) =>
    toProblem(it, hasPackages, `${it.key} on ${status.node}`),
  );
  // A node without a coordinator may be the one that is cut off, so its view of the others means nothing.
  if (!isLed)
    return [...own, ...raised.filter((it) => !it.isShared || it.event === 'no-quorum').map(toProblemUnchanged)];
  const others = peerNics(status, services);
  const isExplained = ({ event }: FaultCondition): boolean =>
    (event === 'path-down' || event === 'rerouted') && own.length + others.length > 0;
  // This node cannot know whether the node that notifies for the cluster also fails to reach the arbiter, so it
  // eventually reports its own arbiter problem itself.
  const reminders = raised
    .filter(({ event }) => event.startsWith('arbiter-') && reporter !== status.node)
    .map((it) => ({ ...toProblem(it, false, `own ${it.key}`), countsAfterMs: ARBITER_PROBLEM_SELF_REPORT_MS }));
  const isOutage = (service: ServiceState, i: number): boolean =>
    service.severity === 'critical' ||
    (!isOutageOver(service, status.packages[i]!) && open.includes(`down ${service.name}`));
  return [
    ...absentNodeConditions(status, services, open).map(toProblemUnchanged),
    ...own,
    ...(hasPackages ? others : []),
    ...onlineNodeNames(status).flatMap((node) =>
      failedCheckConditions(status, services, node).map((it) => toProblem(it, true, `${it.key} on ${node}`)),
    ),
    ...bans(status),
    ...raised.filter((it) => !isExplained(it)).map(toProblemUnchanged),
    ...reminders,
    ...services.filter(isOutage).map((one) => outage(status, one)),
  ];
}

/** Returns the failovers since the previous call, and updates `placements`. */
export function detectFailovers({ packages }: NodeStatus, placements: LastKnownPlacements): Problem[] {
  return packages.flatMap(({ name, state, node, epoch, reasons }): Problem[] => {
    if (state !== 'running' || node === null || epoch === null) return [];
    const [before, reason] = [placements[name], reasons?.at(-1)];
    placements[name] = { node, epoch };
    if (before === undefined || before.epoch === epoch) return [];
    if (reason?.from === undefined || causeTraits(reason.cause).kind !== 'failure') return [];
    return [
      {
        key: `failover ${name}`,
        event: 'package-failed-over',
        severity: 'warning',
        isShared: true,
        node: reason.from,
        package: name,
        text: `${name} failed over from ${reason.from} to ${node}`,
        action: `To see the reason for the failover, run \`baton why ${name}\`.`,
      },
    ];
  });
}

function toProblem(condition: FaultCondition, isShared: boolean, key: string): Problem {
  const { event, severity = NOTIFY_EVENTS[event].severity, node, package: name, text, past, action } = condition;
  return { key, event, severity, isShared, node, package: name, text, past, action };
}

function toProblemUnchanged(condition: FaultCondition): Problem {
  return toProblem(condition, condition.isShared, condition.key);
}

function peerNics(status: NodeStatus, services: ServiceState[]): Problem[] {
  return status.peers
    .filter(({ health }) => health === 'alive' || health === 'suspect')
    .flatMap(({ node, nics = {} }) =>
      Object.entries(nics)
        .filter(([, state]) => state.startsWith('down'))
        .map(([nic, state]) => ({
          ...toProblemUnchanged(downNicCondition(status, services, node, nic, state)),
          isShared: true,
        })),
    );
}

function bans({ packages }: NodeStatus): Problem[] {
  return packages.flatMap(({ name, barred = [] }) =>
    barred.map((node) => ({
      key: `ban ${name} on ${node}`,
      event: 'program-failed',
      severity: 'warning',
      isShared: true,
      node,
      package: name,
      text: `A program of ${name} failed on ${node}, so ${name} is banned from that node`,
      past: `${name} was banned from ${node}`,
      action: `Run \`baton why ${name}\` on ${node} to see the program's error. After you fix it, run \`baton package reset-failed ${name}\`.`,
    })),
  );
}

function outage(status: NodeStatus, service: ServiceState): Problem {
  const condition = outageCondition(status, service);
  const { isShared, countsAfterMs } = condition;
  const problem = toProblem(condition, isShared, `${isShared ? '' : 'own '}down ${service.name}`);
  return { ...problem, ...(countsAfterMs !== undefined && { countsAfterMs }) };
}
