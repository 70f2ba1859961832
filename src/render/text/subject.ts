/** Which lines of the journal, and which alarms, tell of a package, node, NIC or net. */
import type { JournalLine } from '../../client/document.js';
import type { Alarm, JournalEvent, NodeStatus } from '../../status.js';

/** Events that name NICs in `from` and `to`. */
const SWITCHES: readonly JournalEvent[] = ['switch-started', 'switch-done', 'switch-failed', 'switch-refused'];
const OF_THE_NODE: readonly JournalEvent[] = ['node-started', 'node-stopping', 'lease', 'role', 'stalled'];
/** These tell of a package; their `peer` only says where, and there are many of them. */
const OF_A_PACKAGE: readonly JournalEvent[] = ['service', 'copy'];

/** `status` belongs to the node that wrote the journal. */
export function linesAbout(subject: string, status: NodeStatus, journal: readonly JournalLine[]): JournalLine[] {
  // Whether a NIC carries anything is decided for its net.
  const isSwitch = ({ event, from, to }: JournalLine): boolean =>
    SWITCHES.includes(event) && (from === subject || to === subject);
  const isOwn = ({ event }: JournalLine): boolean => subject === status.node && OF_THE_NODE.includes(event);
  return journal.filter(
    (line) =>
      [line.package, line.nic, line.net].includes(subject) ||
      (line.peer === subject && !OF_A_PACKAGE.includes(line.event)) ||
      isSwitch(line) ||
      isOwn(line) ||
      (subject === 'arbiter' && line.cause.startsWith('arbiter')) ||
      (subject === 'key' && line.event === 'keys'),
  );
}

/** Does its text name that node? */
export function isAbout({ text }: Alarm, node: string): boolean {
  return text.split(/[\s:;,]+/).includes(node);
}
