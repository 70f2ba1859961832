/** Collects everything that needs an operator's attention: the alarms of all nodes, and the faults that raise no alarm. */
import { describeAlarms } from '../../core/alarm/describe.js';
import {
  isPackagePossiblyDown,
  networksDown,
  type ServiceState,
  type Severity,
} from '../../core/alarm/service-state.js';
import { isNodeOnline } from '../../core/alarm/heard.js';
import { nicStateClause } from '../../render/events/states.js';
import type { NodeStatus } from '../../core/status.js';
import {
  isClusterWideAlarm,
  nicHealthAndReason,
  nodeDisplayState,
  UNKNOWN_STATE,
  statusReportedBy,
  whyPeerStatusIsMissing,
  type ConsoleSnapshot,
} from './snapshot.js';

/** A problem that the web console lists. Its texts are full sentences, and commands are in backquotes. */
export interface ConsoleProblem {
  severity: Severity;
  text: string;
  /** The effect on clients. If it is absent, the summary of all packages applies. */
  effect?: string;
  action: string;
  /** The alarm, if the problem is one. `nodes` is empty for an alarm about the whole cluster. */
  alarm?: { code: string; subject: string; nodes: string[] };
}

const warning = (text: string, action: string): ConsoleProblem => ({ severity: 'warning', text, action });

/** Returns all problems, with the critical ones first. */
export function collectConsoleProblems(snapshot: ConsoleSnapshot, services: readonly ServiceState[]): ConsoleProblem[] {
  const { status } = snapshot.daemon;
  const online = snapshot.cluster.nodes.map(({ name }) => name).filter((name) => isNodeOnline(status, name));
  const reports = online.flatMap((name) => statusReportedBy(snapshot, name) ?? []);
  const alarms = alarmProblems(status.node, reports);
  const all = [
    ...alarms,
    ...serviceProblems(status, services, alarms),
    ...clusterProblems(status, services, alarms),
    ...online.flatMap((node) => interfaceProblems(snapshot, node, alarms)),
    ...reports.flatMap(redundancyProblems),
    ...lockProblems(status),
    ...online.flatMap((node) => {
      const error = whyPeerStatusIsMissing(snapshot, node);
      const text = `The web console cannot get details from ${node}, so the alarms and programs of that node are not shown.`;
      return error === undefined ? [] : [warning(text, error)];
    }),
  ];
  return all.sort((a, b) => Number(b.severity === 'critical') - Number(a.severity === 'critical'));
}

/** An alarm that several nodes raise with the same text is listed once. */
function alarmProblems(self: string, reports: readonly NodeStatus[]): ConsoleProblem[] {
  const found = new Map<string, ConsoleProblem>();
  const ownFirst = reports.toSorted((a, b) => Number(b.node === self) - Number(a.node === self));
  for (const status of ownFirst)
    for (const { code, subject, severity, problem, effect, action } of describeAlarms(status)) {
      const key = isClusterWideAlarm(code) ? `${code} ${subject}` : problem;
      const known = found.get(key) ?? { severity, text: problem, effect, action, alarm: { code, subject, nodes: [] } };
      if (!isClusterWideAlarm(code)) known.alarm!.nodes.push(status.node);
      found.set(key, known);
    }
  return [...found.values()];
}

function hasAlarm(alarms: readonly ConsoleProblem[], code: string, subject?: string): boolean {
  return alarms.some(({ alarm }) => alarm?.code === code && (subject === undefined || alarm.subject === subject));
}

/**
 * Lists the problems of packages, because a package can be down without raising an alarm. As in `baton status --check`,
 * a package that is enabled but stopped is a warning.
 */
function serviceProblems(
  { packages }: NodeStatus,
  services: readonly ServiceState[],
  alarms: readonly ConsoleProblem[],
): ConsoleProblem[] {
  return services.flatMap(({ name, state, severity, cause }, i): ConsoleProblem[] => {
    if (state === 'stopped' && packages[i]!.enabled)
      return [warning(`Package ${name} was stopped by an operator.`, `For details, run \`baton why ${name}\`.`)];
    const isCovered = alarms.some((one) => one.alarm?.subject === name && one.severity === severity);
    if (severity === null || isCovered || cause === 'quorum') return [];
    const text = state === 'unknown' ? `The state of package ${name} is unknown.` : `Package ${name} is ${state}.`;
    return [{ severity, text, action: `For details, run \`baton why ${name}\`.` }];
  });
}

function clusterProblems(
  status: NodeStatus,
  services: readonly ServiceState[],
  alarms: readonly ConsoleProblem[],
): ConsoleProblem[] {
  const { node: self, membership, peers, paths, packages, halted } = status;
  const found: ConsoleProblem[] = [];
  if (membership?.quorum === false && !hasAlarm(alarms, 'no-quorum'))
    found.push(warning(`Node ${self} has no quorum.`, 'Check that the other nodes are running and can be reached.'));
  for (const { node, health, isRestarting } of peers) {
    if (health === 'alive' || halted.includes(node) || hasAlarm(alarms, 'node-lost', node)) continue;
    const text =
      health === 'unheard'
        ? `No heartbeat has arrived from node ${node} since batond started on ${self}.`
        : `Node ${node} is ${nodeDisplayState(status, node).text}.`;
    const action = `Check that the server is up, and run \`systemctl status batond\` on ${node}.`;
    found.push(warning(text, isRestarting ? 'Wait for the restart to finish.' : action));
  }
  for (const { peer, net, state } of paths) {
    const isOnline = peers.some(({ node, health }) => node === peer && health === 'alive');
    if (state === 'down' && isOnline && !hasAlarm(alarms, 'path-down', net))
      found.push(
        warning(
          `The heartbeat path from ${self} to ${peer} over network ${net} is down.`,
          'Check the cables and firewalls on that network.',
        ),
      );
  }
  for (const { name, node, ready } of packages) {
    if (ready === undefined || (ready.ok && ready.why.length === 0)) continue;
    if (hasAlarm(alarms, 'adoptive-not-ready', name)) continue;
    if (services.some((service) => service.name === name && isPackagePossiblyDown(service))) continue;
    const outcome = ready.ok ? 'fail over to an unhealthy node' : 'stay down';
    const text = `Package ${name} would ${outcome} if ${node} failed now: ${ready.why.join(', ')}.`;
    found.push(warning(text, `For details, run \`baton why ${name}\`.`));
  }
  return found;
}

/**
 * Lists the interface problems of the nodes. Heartbeats carry each node's interface states, so these are known even if
 * the node does not answer the console's requests.
 */
function interfaceProblems(
  snapshot: ConsoleSnapshot,
  node: string,
  alarms: readonly ConsoleProblem[],
): ConsoleProblem[] {
  const { status } = snapshot.daemon;
  const peer = status.peers.find((one) => one.node === node);
  const names = node === status.node ? status.nics.map(({ name }) => name) : Object.keys(peer?.nics ?? {});
  const report = statusReportedBy(snapshot, node);
  const cutOff = report === undefined || report.packages.length > 0 ? [] : networksDown(report);
  return names.flatMap((nic): ConsoleProblem[] => {
    const verdict = nicHealthAndReason(status, node, nic);
    // An interface that has no peer to test against, as on a single server, cannot be verified further, so it is not
    // listed as a problem.
    if (verdict === UNKNOWN_STATE || /^up(?: unproven| isolated)?$/.test(verdict)) return [];
    if (alarms.some(({ alarm }) => alarm?.subject === nic && alarm.nodes.includes(node))) return [];
    const net = report?.nets.find(({ name, carrier }) => carrier === nic && cutOff.includes(name))?.name;
    const problem = warning(
      `Interface ${nic} on ${node} is ${nicStateClause(verdict)}.`,
      verdict.startsWith('suspect')
        ? 'baton is testing the interface. No action is needed yet.'
        : `Check the interface, its cable and its switch port. For details, run \`baton why ${nic}\` on ${node}.`,
    );
    if (net === undefined) return [problem];
    return [{ ...problem, severity: 'critical', effect: `Clients cannot reach ${node} on network ${net}.` }];
  });
}

/** Lists the cases in which an interface works, but the node has less redundancy than configured. */
function redundancyProblems({ node, nics, nets }: NodeStatus): ConsoleProblem[] {
  const found: ConsoleProblem[] = [];
  for (const { name, health, ready, ports = [], locked } of nics) {
    if (health === 'up' && ready?.ok === false) {
      const text = `Standby interface ${name} on ${node} is not ready: ${ready.why.join(', ')}.`;
      found.push(warning(text, `For details, run \`baton why ${name}\` on ${node}.`));
    }
    for (const port of health === 'up' ? ports.filter(({ state }) => state === 'down') : [])
      found.push(warning(`Port ${port.nic} of ${name} on ${node} is down.`, 'Check its cable and its switch port.'));
    if (locked !== undefined) {
      const text = `Interface ${name} on ${node} is locked by ${locked.owner} (${locked.reason}).`;
      found.push(warning(text, `When the work is done, run \`baton link unlock ${name}\` on ${node}.`));
    }
  }
  for (const { name, carrier } of nets) {
    const primary = nics.find(({ net, role }) => net === name && role === 'primary');
    if (carrier === undefined || primary === undefined || carrier === primary.name) continue;
    found.push(
      warning(
        `Node ${node} is using its standby interface ${carrier} for network ${name}.`,
        primary.health === 'up'
          ? `To move back to ${primary.name}, run \`baton link switch --net ${name} --to ${primary.name}\` on ${node}.`
          : `Repair ${primary.name} to restore redundancy.`,
      ),
    );
  }
  return found;
}

function lockProblems({ locks = [], maintenance }: NodeStatus): ConsoleProblem[] {
  const found = locks.map(({ what, name, owner, reason }) =>
    warning(
      `${what === 'node' ? 'Node' : 'Package'} ${name} is locked by ${owner} (${reason}).`,
      `When the work is done, run \`baton ${what} unlock ${name}\`.`,
    ),
  );
  const text = 'The cluster is in maintenance mode, so packages are not monitored and do not fail over.';
  return maintenance ? [warning(text, 'To end maintenance mode, run `baton cluster run`.'), ...found] : found;
}
