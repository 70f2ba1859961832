/**
 * A node's journal says nothing of the NICs of other nodes, of packages that run there, or of locks. Its status does, so what
 * differs between two of them is told as if it stood in a journal.
 */
import type { Told } from '../drill/picture/absence.js';
import type { NodeStatus } from '../status.js';
import { NOT_KNOWN, nicVerdict, packageState } from './sight.js';

/** `before` null: all that stands is told. `node` of a line is the one that it is about. */
export function sightings(before: NodeStatus | null, after: NodeStatus): Told[] {
  return [...ofNics(before, after), ...ofPackages(before, after), ...(before ? ofLocks(before, after) : [])];
}

function ofNics(before: NodeStatus | null, after: NodeStatus): Told[] {
  return after.peers.flatMap(({ node, nics = {} }) =>
    Object.keys(nics).flatMap((nic): Told[] => {
      const from = before === null ? NOT_KNOWN : nicVerdict(before, node, nic);
      const to = nicVerdict(after, node, nic);
      if (from === to || to === NOT_KNOWN) return [];
      return [{ at: after.now, node, event: 'nic-health', nic, from, to, cause: to.split(' ')[1] ?? 'said-so' }];
    }),
  );
}

function ofPackages(before: NodeStatus | null, after: NodeStatus): Told[] {
  return after.packages.flatMap((one): Told[] => {
    const former = before?.packages.find(({ name }) => name === one.name);
    const from = before && former ? packageState(before, former).text : NOT_KNOWN;
    const to = packageState(after, one).text;
    if (one.node === after.node || (from === to && former?.node === one.node)) return [];
    const [reason] = one.reasons ?? [];
    return [
      {
        at: one.since > (before?.now ?? -Infinity) ? one.since : after.now,
        node: one.node ?? former?.node ?? after.node,
        event: 'package',
        package: one.name,
        from,
        to,
        cause: to === NOT_KNOWN ? 'node-lost' : (reason?.cause ?? 'document'),
        evidence: {
          ...(reason?.text && { text: reason.text }),
          ...(reason?.from && { 'was on': reason.from }),
          epoch: one.epoch,
        },
      },
    ];
  });
}

function ofLocks(before: NodeStatus, after: NodeStatus): Told[] {
  const onlyIn = ({ locks = [] }: NodeStatus, other: NodeStatus) =>
    locks.filter(({ what, name }) => !other.locks?.some((lock) => lock.what === what && lock.name === name));
  const told = (cause: string, what: string, name: string, text: string): Told => ({
    at: after.now,
    node: after.node,
    event: 'operator',
    ...(what === 'node' ? { peer: name } : { package: name }),
    cause,
    evidence: { text },
  });
  return [
    ...onlyIn(after, before).map(({ what, name, owner, reason }) =>
      told(`${what}-lock`, what, name, `${owner} has locked ${name}: ${reason}`),
    ),
    ...onlyIn(before, after).map(({ what, name, owner }) =>
      told(`${what}-unlock`, what, name, `the lock of ${owner} on ${name} is over`),
    ),
  ];
}
