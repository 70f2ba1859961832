/** Lists everything that `baton status --check` reports. The severity of alarms and packages is decided in src/core/alarm. */
import { describeAlarms, type AlarmDescription } from '../../core/alarm/describe.js';
import {
  isPackagePossiblyDown,
  networksDown,
  serviceSentence,
  serviceStates,
  type Severity,
} from '../../core/alarm/service-state.js';
import type { DaemonStatus } from '../../client/document.js';
import { isNodeOnline } from '../../core/alarm/heard.js';
import { nicStateLabel, nodeStateLabel } from '../events/states.js';
import type { NicStatus, NodeStatus, PackageStatus } from '../../core/status.js';
import { formatTimeSpan } from './words.js';

export interface StatusFinding {
  severity: Severity;
  text: string;
  /** The effect on clients and what to do. It is present only if the finding is an alarm. */
  advice?: Pick<AlarmDescription, 'effect' | 'action'>;
}

function warning(text: string): StatusFinding {
  return { severity: 'warning', text };
}

/** Returns all findings, with the critical ones first. The list is empty if the cluster is healthy. */
export function statusFindings(status: NodeStatus): StatusFinding[] {
  const services = serviceFindings(status);
  const isOutage = services.some(({ severity }) => severity === 'critical');
  const all = [
    ...services,
    ...describeAlarms(status).map(alarmFinding),
    ...downInterfaces(status),
    ...interfaceWarnings(status).map(warning),
    ...quorumFindings(status, isOutage),
    ...clusterWarnings(status).map(warning),
    ...lockAndMaintenanceTexts(status).map(warning),
  ];
  return all.sort((a, b) => Number(b.severity === 'critical') - Number(a.severity === 'critical'));
}

function alarmFinding({ severity, problem, effect, action }: AlarmDescription): StatusFinding {
  return { severity, text: problem, advice: { effect, action } };
}

/**
 * Returns the findings about packages. An enabled package that is not running is reported even if an operator stopped
 * it, so that exit code 0 means "serving".
 */
export function serviceFindings(status: NodeStatus): StatusFinding[] {
  return serviceStates(status).flatMap((service, i) => {
    const { enabled, state } = status.packages[i]!;
    if (service.severity === null && (!enabled || state === 'running')) return [];
    return { severity: service.severity ?? 'warning', text: serviceSentence(service) };
  });
}

function nicState({ health, reason }: NicStatus): string {
  return reason === undefined ? health : `${health} ${reason}`;
}

/**
 * Returns the interfaces that are down on this node and on the other online nodes. Offline nodes are skipped, because
 * their last report is out of date.
 */
export function downInterfaces(status: NodeStatus): StatusFinding[] {
  // In a cluster without packages, clients use the node's own addresses, so a network that is down is reported too.
  const cutOff = status.packages.length === 0 ? networksDown(status) : [];
  const own = status.nics
    .filter(({ health }) => health === 'down')
    .map((nic): StatusFinding => {
      const text = `Interface ${nic.name} on ${status.node} is ${nicStateLabel(nicState(nic))}.`;
      if (cutOff.includes(nic.net))
        return { severity: 'critical', text: `${text} Clients cannot reach ${status.node} on network ${nic.net}.` };
      const active = status.nets.find(({ name }) => name === nic.net)?.carrier;
      const isAbsorbed = active !== undefined && !networksDown(status).includes(nic.net);
      return warning(isAbsorbed ? `${text} Network ${nic.net} is using ${active}.` : text);
    });
  const others = status.peers
    .filter(({ node }) => isNodeOnline(status, node))
    .flatMap(({ node, nics = {} }) =>
      Object.entries(nics)
        .filter(([, state]) => state.startsWith('down'))
        .map(([nic, state]) =>
          warning(
            `Interface ${nic} on ${node} is ${nicStateLabel(state)}. For details, run on ${node}: baton why ${nic}`,
          ),
        ),
    );
  return [...own, ...others];
}

function interfaceWarnings({ nics, nets }: NodeStatus): string[] {
  const up = nics.filter(({ health }) => health === 'up');
  return [
    ...nics
      .filter(({ health }) => health === 'suspect')
      .map((nic) => `Interface ${nic.name} is ${nicStateLabel(nicState(nic))}.`),
    ...up.flatMap(({ name, ready }) =>
      ready?.ok === false ? `Standby interface ${name} is not ready: ${ready.why.join(', ')}.` : [],
    ),
    ...up.flatMap(({ name, ports = [] }) =>
      ports.filter(({ state }) => state === 'down').map((port) => `Port ${port.nic} of ${name} is down.`),
    ),
    ...nics.flatMap(({ name, net, locked }) =>
      locked === undefined
        ? []
        : `Interface ${name} is locked by ${locked.owner} (${locked.reason}), so network ${net} does not fail over to or from it.`,
    ),
    ...nets.flatMap(({ name, carrier }) => {
      const primary = nics.find((nic) => nic.net === name && nic.role === 'primary');
      const isAway = carrier !== undefined && primary !== undefined && carrier !== primary.name;
      return isAway ? `Network ${name} is using its standby interface ${carrier} instead of ${primary.name}.` : [];
    }),
  ];
}

function quorumFindings({ node, membership }: NodeStatus, isOutage: boolean): StatusFinding[] {
  if (membership?.quorum !== false) return [];
  const waiting = membership.waiting === undefined ? '' : ` (${membership.waiting})`;
  return [{ severity: isOutage ? 'critical' : 'warning', text: `Node ${node} has no quorum${waiting}.` }];
}

function clusterWarnings(status: NodeStatus): string[] {
  const { peers, paths, halted } = status;
  return [
    ...peers
      .filter(({ node, health }) => health !== 'alive' && !halted.includes(node))
      .map(({ node, health }) =>
        health === 'unheard'
          ? `No heartbeat has arrived from ${node} since batond started on this node.`
          : `Node ${node} is ${nodeStateLabel(health)}.`,
      ),
    ...paths
      .filter(({ peer, state }) => state === 'down' && peers.some((it) => it.node === peer && it.health === 'alive'))
      .map(({ peer, net }) => `The heartbeat path to ${peer} over network ${net} is down.`),
    ...nextNodeFailureWarnings(status),
  ];
}

/** Returns what the failure of one more node would do to each package, except to those that are down already. */
export function nextNodeFailureWarnings(status: NodeStatus): string[] {
  const services = serviceStates(status);
  const needed = nodesNeededForQuorum(status);
  return status.packages.flatMap((one, i) => {
    if (isPackagePossiblyDown(services[i]!)) return [];
    const others = one.ready?.ok === false ? needed.filter((node) => node !== one.node) : [];
    const stop = `${one.name} would also stop if ${others.join(' or ')} failed now, because the cluster would lose its quorum`;
    return [...noHealthyStandbyWarnings(one), ...(others.length > 0 ? [stop] : [])];
  });
}

/**
 * Returns the online voters if losing any one of them would lose the quorum. A cluster that was configured with only
 * two votes is always in that situation.
 */
function nodesNeededForQuorum(status: NodeStatus): string[] {
  const { membership, peers } = status;
  if (!membership?.quorum || peers.length + (membership.arbiter === undefined ? 0 : 1) < 2) return [];
  const { voters, arbiter } = membership;
  const online = voters.filter((name) => name !== '@arbiter' && isNodeOnline(status, name));
  const votes = online.length + Number(voters.includes('@arbiter') && arbiter?.reachable === true);
  return 2 * (votes - 1) > voters.length ? [] : online;
}

/** Returns a warning if the package has no healthy standby. It says what a failure of the active node would lead to. */
export function noHealthyStandbyWarnings({ name, node, ready }: PackageStatus): string[] {
  if (ready === undefined || (ready.ok && ready.why.length === 0)) return [];
  const outcome = ready.ok ? 'fail over to an unhealthy node' : 'stay down';
  return [`${name} would ${outcome} if ${node} failed now: ${ready.why.join(', ')}`];
}

/** Describes the locks that operators have set, and maintenance mode if it is on. */
export function lockAndMaintenanceTexts({ now, locks = [], maintenance }: NodeStatus): string[] {
  const texts = locks.map(({ what, name, owner, reason, until }) => {
    const left = until === undefined ? '' : `, ${formatTimeSpan(Math.max(0, until - now))} left`;
    return `${what} ${name} is locked by ${owner} (${reason}${left})`;
  });
  const paused =
    'The cluster is in maintenance mode, so packages are not monitored and do not fail over. To resume, run: baton cluster run';
  return maintenance ? [paused, ...texts] : texts;
}

/** Returns the text of each problem that `baton status --check` reports. The list is empty if the cluster is healthy. */
export function statusProblemTexts({ status }: DaemonStatus): string[] {
  return statusFindings(status).map(({ text }) => text);
}
