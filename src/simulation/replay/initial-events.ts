/** Expresses the initial state of a recording that begins mid-run as event log entries. */

import type { JournalEntry, NodeStatus } from '../../core/status.js';

export const INITIAL_STATE_CAUSE = 'stands';

export function statusToInitialEvents(status: NodeStatus): JournalEntry[] {
  const { now: at, node, nics, peers, paths, membership, gate, packages, alarms } = status;
  const toEvent = (entry: Omit<JournalEntry, 'at' | 'cause'>, cause: string = INITIAL_STATE_CAUSE): JournalEntry => ({
    at,
    cause,
    ...entry,
  });
  return [
    ...nics.map(({ name: nic, net, health, reason }) =>
      toEvent({ event: 'nic-health', net, nic, to: reason === undefined ? health : `${health} ${reason}` }),
    ),
    ...nics
      .filter(({ carrying }) => carrying.length > 0)
      .map(({ name: nic, net, carrying }) =>
        toEvent({ event: 'adopted', net, nic, evidence: { addresses: carrying } }),
      ),
    ...peers.map(({ node: peer, health }) => toEvent({ event: 'peer-health', peer, to: health })),
    ...paths
      .filter(({ state }) => state === 'down')
      .map(({ peer, net }) => toEvent({ event: 'path', peer, net, to: 'down' })),
    ...(membership === null ? [] : membershipOf(membership).map((entry) => toEvent(entry))),
    ...(gate === 'off' ? [] : [toEvent({ event: 'gate', to: gate })]),
    ...packages
      .filter((pkg) => pkg.node === node && pkg.state !== 'halted')
      .map(({ name, state }) => toEvent({ event: 'package', package: name, to: state })),
    ...alarms.map(({ what }) => toEvent({ event: 'alarm-raised' }, what)),
  ];
}

function membershipOf({
  role,
  coordinator,
  term,
  leaseLeftMs,
}: NonNullable<NodeStatus['membership']>): Omit<JournalEntry, 'at' | 'cause'>[] {
  const evidence = { term };
  return [
    { event: 'role', to: role, evidence },
    ...(coordinator === null ? [] : [{ event: 'coordinator' as const, to: coordinator, evidence }]),
    { event: 'lease', to: leaseLeftMs !== null && leaseLeftMs > 0 ? 'valid' : 'over' },
  ];
}
