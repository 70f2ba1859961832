/** Decides how severe an alarm is and what it means for clients at this moment. Status, console, metrics and notifications all use it. */

import { shellWord } from '../../config/shell-quote.js';
import { findPeerKeyOrConfigMismatchAlarm } from '../../core/health/sessions/ignored-peers.js';
import type { Alarm, NodeStatus, AlarmSubject } from '../../core/status.js';
import { joinWithAnd } from '../text/words.js';
import { catalogEntry } from './catalog.js';
import type { AlarmEntry } from './entry.js';
import { fixSentence, placementFix } from './fix.js';
import { networksDown, serviceStates, servicesSummary, type ServiceState, type Severity } from './service-state.js';

export interface AlarmDescription {
  code: string;
  severity: Severity;
  /** A short title that is the same for every alarm with this code, such as "Node offline". */
  title: string;
  /** The description of the problem, which is the alarm's own text ending with a period. */
  problem: string;
  /** The same without the alarm's own advice, which may not fit the state as a whole. */
  statement: string;
  /** Full sentences that say what clients experience now, and which node serves them. It is empty if there is nothing to say. */
  effect: string;
  /** Full sentences that say what to do. Commands are in backquotes. */
  action: string;
  about: AlarmSubject;
  /** The most specific name in `about`, or ''. */
  subject: string;
  /** The packages that `effect` refers to. */
  services: ServiceState[];
}

/**
 * Returns the severity, effect and remedy of an alarm. Pass `all` when you describe many alarms of one status, so that
 * the package states are computed only once.
 */
export function describeAlarm(
  alarm: Alarm,
  status: NodeStatus,
  all: readonly ServiceState[] = serviceStates(status),
): AlarmDescription {
  const entry = catalogEntry(alarm.what);
  const { about, text, statement = text } = alarm;
  const name = entry.isAboutPackage ? about.package : undefined;
  const own = all.filter((one) => one.name === name);
  const harmed = (own.length > 0 ? own : all).filter(
    (one) => one.severity === 'critical' && (own.length > 0 || isExplainedBy(entry, one)),
  );
  // In a cluster without packages, clients use the node's own addresses, so an alarm about a network that is down
  // affects them directly.
  const cutOff = all.length === 0 && entry.explains?.includes('network') ? clientNetworksDown(status) : [];
  const services = own.length > 0 ? own : harmed.length > 0 ? harmed : [...all];
  const { danger, action = entry.action } = (all.length === 0 ? entry.withoutPackages : undefined) ?? entry;
  const sentences = [
    ...(danger === undefined ? [] : [danger]),
    cutOffText(status.node, cutOff),
    servicesSummary(services),
  ].filter((it) => it !== '');
  return {
    code: alarm.what,
    severity: danger !== undefined || harmed.length > 0 || cutOff.length > 0 ? 'critical' : 'warning',
    title: entry.title,
    // No period follows a command, because users would copy it with the command.
    problem: alarm.command === undefined ? withPeriod(text) : text,
    statement: withPeriod(statement),
    effect: sentences.length > 0 ? sentences.join(' ') : effectWithoutPackages(status),
    action:
      actionForCause(alarm, status) ??
      (entry.isOutage && actionForPlacement(name, status)) ??
      actionForArbiter(alarm.what, status) ??
      withRealNames(action, about, status),
    about,
    subject: about.address ?? about.package ?? about.nic ?? about.net ?? about.node ?? '',
    services,
  };
}

/**
 * Returns replacement advice for an alarm about a silent node if another alarm shows that the node is running, because
 * the usual advice is then wrong. Returns undefined otherwise.
 */
function actionForCause({ what: code, about, details }: Alarm, { alarms }: NodeStatus): string | undefined {
  if (code === 'heartbeats-blocked' && details['isOneWay']) {
    return 'Check the cables and switch ports between the nodes.';
  }
  if (code !== 'no-quorum' && code !== 'node-lost') return undefined;
  const cause = findPeerKeyOrConfigMismatchAlarm(
    alarms.filter((it) => code === 'no-quorum' || it.about.node === about.node),
  );
  if (cause === undefined) return undefined;
  const first = `Fix the cause of the alarm \`${cause.what}\` first.`;
  return code === 'node-lost'
    ? `${first} That alarm shows that ${about.node} is running.`
    : `${first} Do not force a quorum: another node is running, so that could cause split brain.`;
}

/**
 * Describes all alarms of the status, the critical ones first. Within each severity, the alarms that explain why a running node seems
 * offline come first, and otherwise the oldest.
 */
export function describeAlarms(status: NodeStatus): (AlarmDescription & Pick<Alarm, 'since'>)[] {
  const all = serviceStates(status);
  const isCause = (alarm: Alarm): boolean => findPeerKeyOrConfigMismatchAlarm([alarm]) !== undefined;
  const ordered = [...status.alarms].sort((a, b) => Number(isCause(b)) - Number(isCause(a)));
  const described = ordered.map((alarm) => ({ ...describeAlarm(alarm, status, all), since: alarm.since }));
  return described.sort((a, b) => Number(b.severity === 'critical') - Number(a.severity === 'critical'));
}

function isExplainedBy({ explains = [] }: AlarmEntry, { cause }: ServiceState): boolean {
  return cause !== null && explains.includes(cause);
}

const withPeriod = (text: string): string => (/[.?!]$/.test(text) ? text : `${text}.`);

/** Returns the commands that end an alarm about the placement of a package, if the current state offers any. */
function actionForPlacement(name: string | undefined, status: NodeStatus): string | undefined {
  if (findPeerKeyOrConfigMismatchAlarm(status.alarms) !== undefined) return undefined;
  const pkg = status.packages.find((it) => it.name === name);
  const fix = pkg && placementFix(status, pkg);
  return fix && `${fixSentence({ ...fix, command: `\`${fix.command}\`` })}.`;
}

const UNREACHABLE_ARBITER_ACTIONS = {
  baton: "Check that the tie-breaker's host is up, and run `systemctl status baton-tie-breaker` there.",
  etcd: 'Check the etcd server and its certificates, and the connection to it from this node.',
  disk: 'Check the arbiter disk, and the connection to it from this node.',
} as const;

/** Returns the advice for the kind of arbiter that this cluster has, because the catalog covers every kind. */
function actionForArbiter(code: string, { membership }: NodeStatus): string | undefined {
  const kind = membership?.arbiter?.kind;
  return code === 'arbiter-unreachable' && kind !== undefined ? UNREACHABLE_ARBITER_ACTIONS[kind] : undefined;
}

/** Replaces the placeholders of the catalog with the names that the alarm is about. */
function withRealNames(action: string, about: AlarmSubject, status: NodeStatus): string {
  const nic = status.nics.find(({ locked, net, nets = [net] }) => locked && nets.includes(about.net ?? ''))?.name;
  const names: Record<string, string | undefined> = {
    PACKAGE: about.package,
    NODE: about.node,
    NIC: nic && shellWord(nic),
  };
  // A tie-breaker can join through any node, including this one.
  return action
    .replace('baton join NODE', `baton join ${status.node}`)
    .replace(/\b(?:PACKAGE|NODE|NIC)\b/g, (placeholder) => names[placeholder] ?? placeholder);
}

function clientNetworksDown(status: NodeStatus): string[] {
  return networksDown(status).filter((name) => !status.heartbeatCables?.some(({ net }) => net === name));
}

/** Returns '' if there are no such networks. */
export function cutOffText(node: string, nets: readonly string[]): string {
  if (nets.length === 0) return '';
  return `${node} is cut off from ${nets.length === 1 ? 'network' : 'the networks'} ${joinWithAnd(nets)}.`;
}

export function effectWithoutPackages(status: NodeStatus): string {
  return cutOffText(status.node, clientNetworksDown(status));
}
