/**
 * Derives the structured fields that versions up to 0.4.0 lack from the sentences that they send. This is the only code that may read
 * baton's own sentences. Its results can be coarser than the real data.
 */
import type { Alarm, AlarmSubject, JournalEntry, MembershipStatus, NodeStatus } from '../core/status.js';

const ADDRESS = /^(?:\d+(?:\.\d+){3}|[\da-f]*:[\da-f:]+)$/;
const ADVICE = /\. (?:To \w+|If (?:you|the|nothing)|Only if|Fix the|Stop (?:it|what)|Check) .*$/s;
const FINAL_COMMAND = /: ((?:baton|etcdctl|systemctl) [^:;]*)$/;

/** Returns the status with the fields of this version. What a daemon has reported itself is kept. */
export function upgradeStatus(status: NodeStatus): NodeStatus {
  const membership = status.membership && { ...quorumWaitOf(status.membership.waiting ?? ''), ...status.membership };
  return { ...status, membership, alarms: status.alarms.map((alarm) => upgradeAlarm(alarm, status)) };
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
    package: words.map(packageOf).find(Boolean),
    address: ADDRESS.test(first) ? first : undefined,
    nic: isNic(first) ? first : undefined,
    net: alarm.what === 'path-down' ? / net(?:work)? (\S+):/.exec(text)?.[1] : isNet(first) ? first : undefined,
    node,
  });
  const family = alarm.what === 'no-way-out' ? /the IPv([46]) default route/.exec(text)?.[1] : undefined;
  const derived = withoutUndefined({
    statement: ADVICE.test(text) ? text.replace(ADVICE, '') : undefined,
    command: FINAL_COMMAND.exec(text)?.[1],
    details: family && { family: Number(family) },
  });
  return { ...alarm, ...derived, about };
}

/** Returns the event with its subject, which the alarms of the takeover stage had only at the end of their key. */
export function upgradeEvent<Entry extends JournalEntry>(entry: Entry): Entry {
  const key = entry.event.startsWith('alarm-') ? entry.evidence?.['about'] : undefined;
  if (typeof key !== 'string') return entry;
  const name = key.slice(key.lastIndexOf(' ') + 1);
  if (/^(?:program|halt|unclean|degraded|in use) /.test(key)) return { package: name, ...entry };
  return ADDRESS.test(name) ? { address: name, ...entry } : entry;
}

function withoutUndefined(fields: object): object {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined));
}
