/** What stood when a recording begins in the middle of its daemon's run, in the words in which the journal tells changes. */
import type { JournalEntry, NodeStatus } from '../../status.js';

export const STANDS = 'stands';

export function standingOf(status: NodeStatus): JournalEntry[] {
  const { now: at, node, nics, peers, paths, membership, gate, packages, alarms } = status;
  const told = (entry: Omit<JournalEntry, 'at' | 'cause'>, cause: string = STANDS): JournalEntry => ({
    at,
    cause,
    ...entry,
  });
  return [
    ...nics.map(({ name: nic, net, health, reason }) =>
      told({ event: 'nic-health', net, nic, to: reason === undefined ? health : `${health} ${reason}` }),
    ),
    ...nics
      .filter(({ carrying }) => carrying.length > 0)
      .map(({ name: nic, net, carrying }) => told({ event: 'adopted', net, nic, evidence: { addresses: carrying } })),
    ...peers.map(({ node: peer, health }) => told({ event: 'peer-health', peer, to: health })),
    ...paths
      .filter(({ state }) => state === 'down')
      .map(({ peer, net }) => told({ event: 'path', peer, net, to: 'down' })),
    ...(membership === null ? [] : membershipOf(membership).map((entry) => told(entry))),
    ...(gate === 'off' ? [] : [told({ event: 'gate', to: gate })]),
    ...packages
      .filter((one) => one.node === node && one.state !== 'halted')
      .map(({ name, state }) => told({ event: 'package', package: name, to: state })),
    ...alarms.map(({ what }) => told({ event: 'alarm-raised' }, what)),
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
