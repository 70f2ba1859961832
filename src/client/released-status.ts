/**
 * Derives the structured fields that versions up to 0.4.0 lack from the sentences that they send. This is the only code that may read
 * baton's own sentences. Its results can be coarser than the real data.
 */

import type { Avoidance } from '../core/base/avoidance.js';
import type { Reason } from '../core/reporting/reason.js';
import type { ClusterRequest } from '../core/request.js';
import type {
  Alarm,
  AlarmSubject,
  JournalEntry,
  MembershipStatus,
  NicCondition,
  NodeStatus,
  PackageStatus,
} from '../core/status.js';

const ADDRESS = /^(?:\d+(?:\.\d+){3}|[\da-f]*:[\da-f:]+)$/;
const ADVICE = /\. (?:To \w+|If (?:you|the|nothing)|Only if|Fix the|Once that|Stop (?:it|what)|Check) .*$/s;
const FINAL_COMMAND = /: ((?:baton|etcdctl|systemctl) [^:;]*)$/;

/** Returns whether a daemon of that version needs this adapter. */
export const isReleasedVersion = (version: string): boolean => /^0\.[1-4]\./.test(version);

/** Returns the status with the fields of this version. What a daemon has reported itself is kept. */
export function upgradeStatus(status: NodeStatus): NodeStatus {
  const membership = status.membership && { ...quorumWaitOf(status.membership.waiting ?? ''), ...status.membership };
  const packages = status.packages.map((pkg) => upgradePackage(pkg, status));
  const alarms = status.alarms.map((alarm) => upgradeAlarm(alarm, status));
  const avoided = status.avoided ?? deriveAvoided({ ...status, alarms });
  const peers = status.peers.map((peer) => (peer.nics ? { nicHealth: nicHealthOf(peer.nics), ...peer } : peer));
  const decisions = status.decisions.map((it) => ({
    ...withoutUndefined({ to: /^\w+ → (\w+)$/.exec(it.text)?.[1] }),
    ...it,
  }));
  return { ...status, peers, decisions, membership, packages, alarms, ...(avoided.length > 0 && { avoided }) };
}

function deriveAvoided({ packages, nics, alarms, node, now }: NodeStatus): Avoidance[] {
  const bans = packages.flatMap(({ name, barred = [] }) =>
    barred.map((from): Avoidance => ({ cause: 'program-failed', package: name, node: from, ends: 'node' })),
  );
  const holds = nics.flatMap(({ name: nic, heldUntil = now }): Avoidance[] => {
    const cause = alarms.some(({ what, about }) => what === 'flapping' && about.nic === nic)
      ? 'flapping'
      : 'nic-recently-lossy';
    return heldUntil > now ? [{ cause, node, nic, ends: 'time', remainingMs: Math.ceil(heldUntil - now) }] : [];
  });
  return [...bans, ...holds];
}

function nicHealthOf(labels: Record<string, string>): Record<string, NicCondition> {
  const entries = Object.entries(labels).map(([nic, label]) => {
    const [health, reason] = label.split(' ');
    return [nic, withoutUndefined({ health, reason }) as NicCondition] as const;
  });
  return Object.fromEntries(entries);
}

/** Recognizes the waits that need their own advice. */
function quorumWaitOf(text: string): Pick<MembershipStatus, 'waitingFor' | 'awaited'> {
  if (/^wait\w+ for the arbiter$/.test(text)) return { awaited: ['@arbiter'] };
  if (/^wait\w+ for the election/.test(text)) return { waitingFor: 'election' };
  return /^wait\w+ (?:up to )?\d+ s /.test(text) ? { waitingFor: 'start-wait' } : {};
}

/** The names that can occur in a sentence. */
interface Names {
  packages: readonly { name: string; addresses: readonly string[] }[];
  peers: readonly { node: string }[];
  nics: readonly { name: string }[];
  nets: readonly { name: string }[];
}

export function upgradeAlarm(
  alarm: Omit<Alarm, 'about'> & Partial<Alarm>,
  { packages, peers, nics, nets }: Names,
): Alarm {
  if (alarm.about !== undefined) return alarm as Alarm;
  const { text } = alarm;
  const words = text.split(/[\s,;()/]+/).map((word) => word.replace(/(?<!:)[:.]$/, ''));
  const packageOf = (word: string): string | undefined =>
    packages.find(({ name, addresses }) => name === word || addresses.includes(word))?.name;
  const isNic = (word: string): boolean => nics.some(({ name }) => name === word);
  const isNet = (word: string): boolean => nets.some(({ name }) => name === word);
  const node = words.find((word) => peers.some((peer) => peer.node === word));
  // Names after the first are often incidental, such as the interface that a network cannot leave.
  const first =
    words.find((word) => word === node || isNic(word) || isNet(word) || packageOf(word) || ADDRESS.test(word)) ?? '';
  const about: AlarmSubject = withoutUndefined({
    package: ADDRESS.test(first) ? words.map(packageOf).find(Boolean) : packageOf(first),
    address: ADDRESS.test(first) ? first : undefined,
    nic: isNic(first) ? first : undefined,
    net: alarm.what === 'path-down' ? / net(?:work)? (\S+):/.exec(text)?.[1] : isNet(first) ? first : undefined,
    node,
  });
  const derived = withoutUndefined({
    statement: ADVICE.test(text) ? text.replace(ADVICE, '') : undefined,
    command: FINAL_COMMAND.exec(text)?.[1],
    details: alarmDetails(alarm, peers),
  });
  return { ...alarm, ...derived, about };
}

function alarmDetails({ what, text }: Pick<Alarm, 'what' | 'text'>, peers: Names['peers']): object | undefined {
  const after = (start: RegExp): string | undefined => start.exec(text)?.[1];
  if (what === 'package-down') {
    return {
      reasons: after(/ is down: (.*?)\.?$/s)
        ?.split('; ')
        .map((it) => parseReason(it, peers)),
    };
  }
  if (what === 'program-failed') return { error: after(/ on [^:]*: (.*)/s) };
  if (what === 'unclean') {
    return {
      error: after(/ on any node: (.*)/s)?.replace(ADVICE, ''),
      isVisible: / is (?:still active|active|stuck)/.test(text),
    };
  }
  const family = what === 'no-way-out' ? after(/the IPv([46]) default route/) : undefined;
  return family === undefined ? undefined : { family: Number(family) };
}

function upgradePackage({ ready, obstacle, ...pkg }: PackageStatus, status: NodeStatus): PackageStatus {
  const parse = (why: string[]): Reason[] => why.map((text) => parseReason(text, [status, ...status.peers]));
  const requests = obstacle?.requests ?? obstacle?.commands?.map(parseCommand) ?? null;
  return {
    ...pkg,
    ...(ready && { ready: { ...ready, blockers: ready.blockers ?? parse(ready.why) } }),
    ...(obstacle && { obstacle: { ...obstacle, blockers: obstacle.blockers ?? parse(obstacle.why), requests } }),
  };
}

/** The reasons on which advice depends. The named groups are their fields. */
const REASONS: [Reason['code'], RegExp][] = [
  ['node-halted', /^an operator took (?<node>\S+) out of service$/],
  ['node-removed', /^(?<node>\S+) was removed from the cluster$/],
  ['node-restarting', /^batond on (?<node>\S+) is restarting$/],
  ['needed-for-quorum', /^the cluster would have no quorum without (?<node>\S+)$/],
  ['maintenance', /^the cluster is in maintenance mode$/],
  ['locked', /^(?<name>\S+) is locked by (?<owner>.*?) \((?<reason>.*)\)$/],
  ['net-down', /^network (?<nets>.*) is down on (?<node>\S+)$/],
  ['check-failed', /^the (?<required>required )?health check (?<check>.*) fails on (?<node>\S+)$/],
  ['program-failed', /^a program of (?<package>\S+) has failed on (?<node>\S+)$/],
  ['was-unreachable', /^clients could not reach (?<package>\S+) on (?<node>\S+)\. /],
  ['failover-limit', /\(stopAfterMoves: (?<limit>\d+)\)$/],
];

function parseReason(text: string, nodes: Names['peers']): Reason {
  const isNode = (word: string | undefined): boolean => nodes.some(({ node }) => node === word);
  for (const [code, pattern] of REASONS) {
    const match = pattern.exec(text);
    if (match === null) continue;
    const { nets, limit, required, ...names } = match.groups ?? {};
    const converted = withoutUndefined({
      nets: nets?.split(', '),
      limit: limit && Number(limit),
      isRequired: code === 'check-failed' ? required !== undefined : undefined,
      what: names['name'] && (isNode(names['name']) ? 'node' : 'package'),
    });
    return { code, ...names, ...converted } as Reason;
  }
  const node = text.split(/[\s,]+/).find(isNode);
  return { code: 'quoted', text: text.replace(ADVICE, ''), ...(node && { node }) };
}

function parseCommand(command: string): ClusterRequest {
  const [, noun, verb, name, , to] = command.split(' ');
  return { ask: `${noun}-${verb}`, ...(name && { [noun!]: name }), ...(to && { to }) } as ClusterRequest;
}

/** Returns the event with its subject, which the alarms of the takeover stage had only at the end of their key. */
export function upgradeEvent<Entry extends JournalEntry>(entry: Entry): Entry {
  const key = entry.event.startsWith('alarm-') ? entry.evidence?.['about'] : undefined;
  if (typeof key !== 'string') return entry;
  const name = key.slice(key.lastIndexOf(' ') + 1);
  if (/^(?:program|halt|unclean|degraded|in use) /.test(key)) return { package: name, ...entry };
  return ADDRESS.test(name) ? { address: name, ...entry } : entry;
}

/** Returns whether batond has refused a request because its version does not know it. */
export const isUnknownRequest = ({ message }: Error): boolean => /^(?:request: )?ask must be one of/.test(message);

/** Returns whether batond has refused a request because its version does not know one of the fields. */
export const isUnknownField = ({ message }: Error): boolean => message.includes(' does not accept these fields: ');

function withoutUndefined(fields: object): object {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined));
}
