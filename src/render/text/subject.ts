/** Selects the events and alarms that concern a given package, node, NIC or network. */
import type { JournalLine } from '../../client/document.js';
import { eventTraits } from '../../core/event-catalog.js';
import type { NodeStatus } from '../../core/status.js';

/** Returns the events that concern `subject`. `status` must come from the node that wrote the event log. */
export function eventsAboutSubject(
  subject: string,
  status: NodeStatus,
  journal: readonly JournalLine[],
): JournalLine[] {
  // Interface failovers are logged for the network, so a NIC is matched by `from` and `to`.
  const isSwitch = ({ event, from, to }: JournalLine): boolean =>
    eventTraits(event).about === 'nics' && (from === subject || to === subject);
  const isOwn = ({ event }: JournalLine): boolean => subject === status.node && eventTraits(event).about === 'own-node';
  return journal.filter(
    (line) =>
      [line.package, line.nic, line.net].includes(subject) ||
      (line.peer === subject && eventTraits(line.event).about !== 'package') ||
      isSwitch(line) ||
      isOwn(line) ||
      (subject === 'arbiter' && line.cause.startsWith('arbiter')) ||
      (subject === 'key' && line.event === 'keys'),
  );
}

/** Returns the name of the package that has this virtual IP, or the word itself if it is not a virtual IP. */
export function resolveVirtualIpToPackageName(token: string, { packages }: NodeStatus): string {
  const address = token.replace(/\/\d+$/, '').toLowerCase();
  return packages.find(({ addresses }) => addresses.includes(address))?.name ?? token;
}
