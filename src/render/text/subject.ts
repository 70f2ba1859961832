/** Selects the events and alarms that concern a given package, node, NIC or network. */
import type { JournalLine } from '../../client/document.js';
import type { Alarm, JournalEvent, NodeStatus } from '../../core/status.js';

/** The events that name NICs in `from` and `to`. */
const NIC_FAILOVER_EVENTS: readonly JournalEvent[] = [
  'switch-started',
  'switch-done',
  'switch-failed',
  'switch-refused',
];
const NODE_EVENTS: readonly JournalEvent[] = ['node-started', 'node-stopping', 'lease', 'role', 'stalled'];
/**
 * The events that are about a package, and whose `peer` field only says on which node it runs. They are too frequent to
 * be listed among that node's events.
 */
const PACKAGE_EVENTS: readonly JournalEvent[] = ['service', 'copy'];

/** Returns the events that concern `subject`. `status` must come from the node that wrote the event log. */
export function eventsAboutSubject(
  subject: string,
  status: NodeStatus,
  journal: readonly JournalLine[],
): JournalLine[] {
  // Interface failovers are logged for the network, so a NIC is matched by `from` and `to`.
  const isSwitch = ({ event, from, to }: JournalLine): boolean =>
    NIC_FAILOVER_EVENTS.includes(event) && (from === subject || to === subject);
  const isOwn = ({ event }: JournalLine): boolean => subject === status.node && NODE_EVENTS.includes(event);
  return journal.filter(
    (line) =>
      [line.package, line.nic, line.net].includes(subject) ||
      (line.peer === subject && !PACKAGE_EVENTS.includes(line.event)) ||
      isSwitch(line) ||
      isOwn(line) ||
      (subject === 'arbiter' && line.cause.startsWith('arbiter')) ||
      (subject === 'key' && line.event === 'keys'),
  );
}

/** Returns whether the alarm's text names the node. */
export function alarmMentionsNode({ text }: Alarm, node: string): boolean {
  return text.split(/[\s:;,()]+/).some((token) => token.replace(/\.$/, '') === node);
}

/** Returns the name of the package that has this virtual IP, or the word itself if it is not a virtual IP. */
export function resolveVirtualIpToPackageName(token: string, { packages }: NodeStatus): string {
  const address = token.replace(/\/\d+$/, '').toLowerCase();
  return packages.find(({ addresses }) => addresses.includes(address))?.name ?? token;
}
