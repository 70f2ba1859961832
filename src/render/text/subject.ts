/** Selects the events and alarms that concern a given package, node, NIC or network. */

import { eventTraits } from '../../core/event-catalog.js';
import type { JournalLine } from '../../core/reporting/daemon-status.js';
import type { NodeStatus, PeerStatus } from '../../core/status.js';
import { portsOfNode, type KnownPort } from '../bond-ports.js';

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
      (line.nic !== undefined && line.evidence?.['port'] === subject) ||
      (line.event === 'port-steered' && [line.from, line.to].includes(subject)) ||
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

export interface NamedNic {
  node: string | undefined;
  nic: string;
}

/** Splits NODE.NIC or NODE/NIC. One of `plainNames`, such as the VLAN `eth0.100`, is never split. */
export function splitNodeAndNic(word: string, nodes: readonly string[], plainNames: readonly string[]): NamedNic {
  const [, node = '', nic = ''] = /^([^./]+)[./](.+)$/.exec(word) ?? [];
  return nodes.includes(node) && !plainNames.includes(word) ? { node, nic } : { node: undefined, nic: word };
}

export function splitNodeAndNicInStatus(word: string, status: NodeStatus): NamedNic {
  const nodes = [status.node, ...status.peers.map(({ node }) => node)];
  const ports = portsOfNode(status, status.node).map(({ nic }) => nic);
  return splitNodeAndNic(word, nodes, [...status.nics.map(({ name }) => name), ...ports]);
}

/** Returns the plain name of a NIC of this node that is written as NODE/NIC, or else the word itself. */
export function resolveOwnNicName(token: string, { node, nics }: NodeStatus): string {
  return nics.find(({ name }) => token === `${node}/${name}`)?.name ?? token;
}

/** Finds the NIC of a peer that is written as NODE/NIC. A peer that has not reported its NICs may have any. */
export function findPeerNic(token: string, { peers }: NodeStatus): { peer: PeerStatus; nic: string } | null {
  const peer = peers.find(({ node }) => token.startsWith(`${node}/`));
  if (peer === undefined) return null;
  const nic = token.slice(peer.node.length + 1);
  return peer.nicHealth === undefined || Object.hasOwn(peer.nicHealth, nic) ? { peer, nic } : null;
}

/** Finds the port of a bond that is written as PORT or NODE/PORT, once for each interface on that bond. */
export function findBondPort(token: string, status: NodeStatus): KnownPort[] {
  const slash = token.indexOf('/');
  const node = slash < 0 ? status.node : token.slice(0, slash);
  return portsOfNode(status, node).filter(({ nic }) => nic === token.slice(slash + 1));
}
