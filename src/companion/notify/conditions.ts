/**
 * Derives the current fault conditions as one node sees them. They come from the status rather than the event log,
 * because the status is complete after a restart, whereas an alarm that ends with its daemon leaves no entry.
 */
import { describeAlarm } from '../../render/alarm/describe.js';
import {
  failingWeightedCheck,
  hasNodeAlarm,
  networksDown,
  serviceStates,
  type ServiceState,
} from '../../render/alarm/service-state.js';
import type { AlarmName } from '../../core/cause.js';
import { nicStateClause } from '../../render/events/states.js';
import type { Alarm, NodeStatus } from '../../core/status.js';
import { clientImpactText, severityForPackages } from './impact.js';
import type { FaultCondition } from './fault-condition.js';
import { FAILOVER_TAKES_MS, isAboutToBeOutranked, isCriticalFor, outageCondition } from './outage.js';

/** The alarms that several nodes raise for the same cause. */
const SHARED: readonly AlarmName[] = [
  'no-quorum',
  'ran-twice',
  'package-down',
  'unreachable',
  'net-down-nowhere-to-go',
  'check-failed-nowhere-to-go',
  'too-many-moves',
  'adoptive-not-ready',
  'fencing-failed',
  'unfencing-failed',
  'path-down',
  'path-degraded',
  'path-slow',
  'rerouted',
  'cabling',
  'arbiter-unreachable',
  'arbiter-lost',
  'arbiter-foreign',
  'arbiter-restored',
  'other-cluster',
  'other-file',
  'other-key',
  'key-old',
  'key-newer',
  'clock-rate',
  'node-copied',
];
/**
 * Matches the alarms that are tracked as a single fault condition per alarm code, rather than as one for each subject
 * that their texts name.
 */
const SINGLE =
  /^(?:no-quorum|node-copied|heartbeats-blocked|rerouted|cabling|arbiter-.*|(?:un)?fencing-failed|notify|companion)$/;

/**
 * A node that has never been heard from is reported only after this time, because servers take different times to boot
 * after a power cut.
 */
const BOOT_GRACE_MS = 60_000;

/** Returns the current fault conditions. `open` lists the keys of the conditions that are already being tracked. */
export function currentFaultConditions(status: NodeStatus, open: readonly string[]): FaultCondition[] {
  // Nothing that happens to a removed node concerns the cluster, and nobody would report its end.
  if (hasNodeAlarm(status, 'node-removed')) return [];
  const services = serviceStates(status);
  const faults = [
    ...absentNodeConditions(status, services, open),
    ...downNicConditions(status, services),
    ...failedCheckConditions(status, services, status.node),
    ...alarmFaultConditions(status, services),
  ];
  // Most outages have an alarm. This reports the others, and leaves an alarm the time to appear first.
  const outages = services
    .filter(({ name, severity }) => severity === 'critical' && !faults.some((it) => isCriticalFor(it, name)))
    .map((service) => ({ countsAfterMs: FAILOVER_TAKES_MS, ...outageCondition(status, service) }));
  return [...faults, ...outages];
}

export function absentNodeConditions(
  status: NodeStatus,
  services: ServiceState[],
  open: readonly string[],
): FaultCondition[] {
  const { now, peers, halted } = status;
  return peers.flatMap(({ node, health, since, isRestarting }): FaultCondition[] => {
    const key = `node ${node}`;
    const isOverdue = health === 'unheard' && (now - since >= BOOT_GRACE_MS || open.includes(key));
    if ((health !== 'lost' && health !== 'left' && !isOverdue) || isRestarting) return [];
    const about = { key, isShared: true, since, node, impact: clientImpactText(status, services) };
    if (health === 'left' || halted.includes(node)) {
      const text = `${node} was stopped and cannot run packages`;
      return [
        { ...about, event: 'node-stopped', text, over: `${node} is no longer stopped`, past: `${node} was stopped` },
      ];
    }
    return [
      {
        ...about,
        event: 'node-lost',
        severity: severityForPackages(services.filter(({ cause }) => cause === 'node' || cause === 'quorum')),
        text: `${node} is offline`,
        action: `Check that ${node} has power, that its network works, and that batond is running there.`,
        over: `${node} is online again`,
        past: `${node} was offline`,
      },
    ];
  });
}

export function downNicConditions(status: NodeStatus, services: ServiceState[]): FaultCondition[] {
  const { node, nics, nets } = status;
  return nics
    .filter(({ health }) => health === 'down')
    .map(({ name, net, role, reason, since }) => {
      const condition = downNicCondition(status, services, node, name, `down ${reason}`);
      const isActive = nets.some(({ carrier }) => carrier === name);
      const standby = isActive ? `, and no standby interface has taken over` : '';
      // In a cluster without packages, clients use the node's own addresses, so a dead active NIC with no standby to
      // take over is an outage.
      const isOutage = isActive && services.length === 0 && networksDown(status).length > 0;
      return {
        ...condition,
        key: `nic ${name}`,
        since,
        text: `${condition.text}. It is the ${role} interface for network ${net}${standby}`,
        ...(isOutage && { severity: 'critical' as const }),
      };
    });
}

/** Returns the condition for a down interface on this or another node. `state` is a value such as `down carrier`. */
export function downNicCondition(
  status: NodeStatus,
  services: ServiceState[],
  node: string,
  nic: string,
  state: string,
): FaultCondition {
  const fix = state.endsWith('admin')
    ? `If that was not intended, run \`ip link set ${nic} up\` on ${node}.`
    : `Check the cable and the switch port of ${nic}.`;
  return {
    key: `nic ${nic} on ${node}`,
    isShared: false,
    since: status.now,
    node,
    event: 'nic-down',
    severity: severityForPackages(services.filter((one) => one.node === node && one.cause === 'network')),
    text: `Interface ${nic} on ${node} is ${nicStateClause(state)}`,
    impact: clientImpactText(status, services),
    action: `${fix} For details, run \`baton why ${nic}\` on ${node}.`,
    over: `Interface ${nic} on ${node} is up again`,
    past: `Interface ${nic} on ${node} was down`,
  };
}

export function failedCheckConditions(status: NodeStatus, services: ServiceState[], node: string): FaultCondition[] {
  return status.packages.flatMap((pkg, i): FaultCondition | [] => {
    const { name } = pkg;
    const result = pkg.checks?.[node];
    const check = result?.passes === false && !result.isReplica ? result.fails : failingWeightedCheck(pkg, node);
    if (check === undefined) return [];
    const isOutage = pkg.node === node && services[i]!.cause === 'check' && !isAboutToBeOutranked(pkg);
    return {
      key: `check ${name}`,
      isShared: false,
      since: status.now,
      node,
      package: name,
      event: 'check-failed',
      severity: severityForPackages(isOutage ? [services[i]!] : []),
      text: `The health check of ${name} (${check}) is failing on ${node}`,
      impact: clientImpactText(status, services, name),
      action: `Check the service on ${node}. To see the check's error, run \`baton why ${name}\` on ${node}.`,
      over: `The health checks of ${name} pass on ${node} again`,
      past: `The health check of ${name} failed on ${node}`,
    };
  });
}

export function alarmFaultConditions(status: NodeStatus, services: ServiceState[]): FaultCondition[] {
  const found = new Map<string, FaultCondition>();
  for (const alarm of status.alarms) {
    const condition = conditionFromAlarm(status, services, alarm);
    if (condition === null) continue;
    const first = found.get(condition.key);
    found.set(condition.key, first ? { ...first, text: `${first.text}; ${alarm.text}` } : condition);
  }
  return [...found.values()];
}

/** Converts an alarm to a condition. Returns null if another condition already covers it. */
function conditionFromAlarm(status: NodeStatus, services: ServiceState[], alarm: Alarm): FaultCondition | null {
  const { node, nics, nets, packages } = status;
  const { text, since } = alarm;
  const event = alarm.what as AlarmName;
  const { severity, effect, action, title, ...described } = describeAlarm(alarm, status, services);
  const subject = SINGLE.test(event) ? '' : described.subject;
  const nic = nets.find(({ name }) => name === subject)?.carrier ?? subject;
  const isNicDown = nics.some(({ name, health }) => name === nic && health !== 'up');
  if (event === 'node-lost' || (event === 'standby-unfit' && isNicDown)) return null;
  const isShared = SHARED.includes(event);
  const about = { key: `${event} ${subject}`, event, isShared, since, severity, impact: effect, action };
  if (event === 'no-quorum') {
    const ends = { over: `${node} has a quorum again`, past: `${node} had no quorum` };
    return { ...about, text: `${node} reports: ${text}`, ...ends };
  }
  const isOfPackage = packages.some(({ name }) => name === subject);
  return {
    ...about,
    text: isOfPackage && (isShared || text.includes(node)) ? text : `${node} reports: ${text}`,
    past: `The alarm "${title}"${subject && ` for ${subject}`} was active on ${node}`,
    ...(!isShared && { node }),
    ...(isOfPackage && { package: subject }),
    ...(event === 'package-down' && { over: `${subject} is no longer down` }),
  };
}
