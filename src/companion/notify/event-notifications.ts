/**
 * Selects the events that deserve a notification. Each of them is either logged on only one node, or names the node
 * that must send the notification.
 */

import { NOTIFY_EVENTS, type NotifyEvent } from '../../base/model/notify-events.js';
import { shellWord } from '../../config/shell-quote.js';
import type { JournalLine } from '../../core/reporting/daemon-status.js';
import type { NodeStatus } from '../../core/status.js';
import { serviceStates } from '../../render/alarm/service-state.js';
import { lookUpCode, nicStateLabel } from '../../render/events/states.js';
import { findArrival, type SeenPlacements } from './arrival.js';
import type { NotificationContent } from './message.js';
import { impactText } from './wording.js';

/** The state that must be remembered from earlier events. */
export interface StateFromEarlierEvents {
  /**
   * The last known state of batond, which is `stopped` after it logged that it is stopping. It is absent if batond has
   * never run with `notify` configured.
   */
  daemon?: 'running' | 'stopped';
  /** Maps each package to the epoch (the version of its placement) in which it last ran on this node. */
  epochs: Record<string, string>;
}

/** The commands that move a package. They get no notification, because the package's new node reports the move. */
const MOVE_COMMANDS = /^(?:package-(?:move|start)|takeover|surrender)$/;

const SERVICE_NEWS = {
  'drill-announced': 'is about to begin',
  'drill-passed': 'has passed',
  'drill-failed': 'has failed',
  'drill-skipped': 'was skipped',
  'copy-done': 'works again',
  'copy-failed': 'has failed',
  'copy-refused': 'was refused',
  'copy-drift': 'found differences',
} satisfies Partial<Record<NotifyEvent, string>>;

/**
 * Returns the notification for an event, or null if none is needed, and updates `memory`. `status` is the newest
 * status, which may be later than the event.
 */
export function notificationForEvent(
  line: JournalLine,
  status: NodeStatus,
  memory: StateFromEarlierEvents,
  seen: SeenPlacements,
): NotificationContent | null {
  const content = describeEvent(line, status, memory, seen);
  if (content === null) return null;
  const { topic, severity } = NOTIFY_EVENTS[content.event];
  // Decide whether to add a sentence about the impact on clients. It is omitted while the node starts or stops, when
  // package states are unknown, and for commands, drills and copies, which describe their own result.
  const hasImpact =
    topic === 'packages' ||
    topic === 'network' ||
    (topic === 'cluster' && severity !== 'info') ||
    content.event === 'node-fenced';
  return {
    ...content,
    node: content.node ?? line.node,
    ...(line.package && { package: line.package }),
    ...(hasImpact && { impact: impactText(status, serviceStates(status), line.package) }),
  };
}

function describeEvent(
  line: JournalLine,
  status: NodeStatus,
  memory: StateFromEarlierEvents,
  seen: SeenPlacements,
): NotificationContent | null {
  const { event, node, cause, to } = line;
  if (event === 'node-started') return describeNodeStart(line, status, memory);
  if (event === 'node-stopping') return describeNodeStop(line, status, memory);
  if (event === 'alarm-raised' && cause === 'node-removed') {
    return {
      event: cause,
      subject: `${node} was removed from the cluster`,
      text: `${node} reports: ${evidenceField(line, 'text')}`,
    };
  }
  if (event === 'package' && to === 'running') return describePackageStart(line, status, memory, seen);
  if (event === 'program' && to === 'failed') return describeProgramFailure(line, status);
  if (event === 'switch-done' && cause !== 'stop') return describeNicFailover(line);
  if (event === 'port-steered') return describeSteering(line);
  if (event === 'file') return describeConfigChange(line);
  if (event === 'fencing' && to === 'done' && line.peer !== undefined) {
    return { event: 'node-fenced', node: line.peer, text: `${line.peer} was fenced by a fence agent` };
  }
  if (event === 'operator' && line.evidence?.['done'] === true && !MOVE_COMMANDS.test(cause)) {
    return describeCommand(line);
  }
  if (event === 'link-locked' || event === 'link-unlocked') {
    return { event: 'operator', text: `An operator ${event.slice('link-'.length)} interface ${line.nic} on ${node}` };
  }
  if (event === 'console') return to === 'asked' ? null : describeConsoleAction(line);
  // A copy job may succeed every minute, so success is reported only when it ends a problem.
  if (event === 'copy' && cause === 'done' && evidenceField(line, 'ends') === undefined) return null;
  if (event === 'drill' || event === 'copy') return describeServiceEvent(line, `${event}-${cause}`);
  return null;
}

function evidenceField({ evidence }: JournalLine, key: string): string | undefined {
  const value = evidence?.[key];
  return typeof value === 'string' || typeof value === 'number' ? String(value) : undefined;
}

function describeCommand(line: JournalLine): NotificationContent {
  const { cause, node, package: name, peer } = line;
  const command = cause === 'cluster-keep' ? 'cluster halt --keep-packages' : cause.replace('-', ' ');
  const isStop = cause === 'package-halt' || cause === 'cluster-halt';
  const subject = isStop
    ? `An operator stopped ${name ?? 'all packages'}`
    : `An operator ran baton ${command} ${name ?? peer ?? ''}`;
  const text = `An operator ran a command on ${evidenceField(line, 'asked') ?? node}: ${evidenceField(line, 'text') ?? cause}`;
  return { event: 'operator', subject: subject.trimEnd(), text };
}

function describeNodeStart(
  { node }: JournalLine,
  { halted }: NodeStatus,
  memory: StateFromEarlierEvents,
): NotificationContent {
  const hasCrashed = memory.daemon === 'running';
  memory.daemon = 'running';
  if (!hasCrashed) return { event: 'node-started', text: `batond started on ${node}` };
  const text = `batond on ${node} has restarted after a crash, a kill signal or a power loss.`;
  const action = `To find the cause, run \`journalctl -u batond\` on ${node}.`;
  const severity = halted.includes(node) ? 'info' : 'warning';
  return { event: 'node-crashed', severity, subject: `batond on ${node} has restarted unexpectedly`, text, action };
}

/** Reports that this node is stopping, but only if it is the last one online. Otherwise the other nodes report it. */
function describeNodeStop(
  { node, cause }: JournalLine,
  { peers }: NodeStatus,
  memory: StateFromEarlierEvents,
): NotificationContent | null {
  memory.daemon = 'stopped';
  if (cause !== 'stop' || peers.some(({ health }) => health === 'alive')) return null;
  return {
    event: 'node-stopped',
    subject: `batond is stopping on ${node}, the last node`,
    text: `batond is stopping on ${node}, and no other node of the cluster is online`,
  };
}

/**
 * Reports a start or move of a package. The new active node does this because it is known to be running and connected,
 * unlike the coordinator that decided the move.
 */
function describePackageStart(
  line: JournalLine,
  { packages }: NodeStatus,
  memory: StateFromEarlierEvents,
  seen: SeenPlacements,
): NotificationContent | null {
  const { node, package: name = '', cause } = line;
  const epoch = evidenceField(line, 'epoch') ?? '';
  const isKnown = memory.epochs[name] === epoch || cause === 'adopted';
  memory.epochs[name] = epoch;
  if (isKnown) return null;
  const pkg = packages.find((it) => it.name === name && it.epoch === epoch);
  const arrival = pkg && findArrival(pkg, seen);
  if (!arrival) {
    const reason = pkg?.reasons?.[0];
    if (reason === undefined && seen[name]?.node !== node) {
      return { event: 'package-moved', text: `${name} moved to ${node}` };
    }
    return { event: 'package-started', ...withReason(`${name} started on ${node}`, reason?.text) };
  }
  const way = `from ${arrival.from} to ${node}`;
  if (!arrival.isFailover) return { event: 'package-moved', ...withReason(`${name} moved ${way}`, arrival.reason) };
  return {
    event: 'package-failed-over',
    failovers: [{ package: name, from: arrival.from, to: node, cause: arrival.cause }],
    ...withReason(`${name} failed over ${way}`, arrival.reason),
    action: `For details, run \`baton why ${name}\`.`,
  };
}

function withReason(subject: string, reason = ''): { subject: string; text: string } {
  return { subject, text: reason === '' ? subject : `${subject} (reason: ${reason})` };
}

/** Reports a failed program, unless the `program-failed` alarm already covers it because the program is not restarted. */
function describeProgramFailure(line: JournalLine, status: NodeStatus): NotificationContent | null {
  const { node, package: name } = line;
  const text = evidenceField(line, 'text') ?? '';
  const program = evidenceField(line, 'program');
  if (status.alarms.some(({ what, about }) => what === 'program-failed' && about.package === name)) return null;
  const programs = status.packages.find((it) => it.name === name)?.programs ?? [];
  const systemd = programs.find((it) => it.name === program && it.kind === 'systemd');
  const log = systemd ? `journalctl -u ${shellWord(systemd.unit ?? systemd.name)}` : `baton events --package ${name}`;
  const action = `To see its output, run \`${log}\` on ${node}.`;
  const subject = `A program of ${name} failed on ${node}`;
  const which = program === undefined ? 'A program' : `The program ${program}`;
  return { event: 'program-died', subject, text: `${which} of ${name} failed on ${node}: ${text}`, action };
}

function describeSteering(line: JournalLine): NotificationContent {
  const { node, from, to, cause } = line;
  const bond = `${evidenceField(line, 'bond')} on ${node}`;
  const subject =
    cause === 'port-trial' ? `${bond} is changing from port ${from} to ${to}` : `${bond} keeps port ${to}`;
  return {
    event: 'port-steered',
    subject,
    text: `${subject}, because ${cause === 'port-unchanged' ? 'the kernel did not activate' : 'no ping target answered through'} ${from}`,
    action: `For details, run \`baton why ${shellWord(from ?? 'NIC')}\` on ${node}.`,
  };
}

function describeNicFailover({ node, net, from, to, cause }: JournalLine): NotificationContent {
  const text = `The addresses of network ${net} on ${node} moved from ${from} to ${to}`;
  const subject = `${node} switched from ${from} to ${to}`;
  if (cause === 'operator') return { event: 'nic-switched', subject, text: `${text} at an operator's request` };
  if (cause === 'switch-back') return { event: 'nic-switched', subject, text: `${text}, which is up again` };
  return {
    event: 'nic-failed-over',
    subject: `${node} failed over from ${from} to ${to}`,
    text: `${text}, because ${from} went ${nicStateLabel(`down ${cause}`)}`,
    action: `Check the cable and the switch port of ${from}. For details, run \`baton why ${shellWord(from ?? 'NIC')}\` on ${node}.`,
  };
}

/**
 * Reports a configuration change. Every node logs that it loads a revision, but only the node on which it was applied
 * sends the notification.
 */
function describeConfigChange(line: JournalLine): NotificationContent | null {
  const { node, to, cause } = line;
  const action = 'Correct the configuration file, and check it with `baton plan` before you apply it again.';
  if (to === 'going-back' && cause === 'no-coordinator') {
    return {
      event: 'file-went-back',
      subject: `${node} rolled back its configuration`,
      text: `${node} rolled back to the previous configuration, because it could not reach a coordinator after loading the new one`,
      action,
    };
  }
  if (evidenceField(line, 'by') !== node) return null;
  const revision = `revision ${evidenceField(line, 'number')}`;
  if (cause === 'went-back') {
    return {
      event: 'file-went-back',
      subject: 'A configuration change was rolled back',
      text: `The configuration change was rolled back, and the previous configuration is now ${revision}. Reason: ${evidenceField(line, 'why')}`,
      action,
    };
  }
  return {
    event: 'file-applied',
    subject: `Configuration ${revision} was applied`,
    text: `A new configuration (${revision}) was applied from ${node}`,
  };
}

/**
 * Reports an action from the web console. The console logs each action twice: when it is requested, and again with its
 * result.
 */
function describeConsoleAction(line: JournalLine): NotificationContent {
  const by = evidenceField(line, 'by');
  const who = by === undefined ? '' : `${by} used the web console on ${line.node}: `;
  return {
    event: 'console-action',
    subject: `The web console on ${line.node} was used`,
    text: `${who}${evidenceField(line, 'text') ?? line.cause}`,
  };
}

/**
 * Reports an event from another service of this process, such as a drill or a file copy, whose log entry already
 * contains the text.
 */
function describeServiceEvent(line: JournalLine, event: string): NotificationContent | null {
  const news = lookUpCode(SERVICE_NEWS, event);
  if (news === undefined) return null;
  const subject = `${line.event === 'drill' ? 'A failover drill' : 'File replication'}${line.package ? ` of ${line.package}` : ''} ${news}`;
  return { event: event as NotifyEvent, subject, text: evidenceField(line, 'text') ?? subject };
}
