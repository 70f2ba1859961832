/**
 * Derives events from the differences between two status snapshots. A node's event log does not cover locks, or the
 * NICs and packages of other nodes, but its status does.
 */

import type { NodeStatus } from '../../core/status.js';
import type { NodeLogEntry } from '../../render/charts/node-history.js';
import { UNKNOWN_STATE, nicHealthAndReason, packageDisplayState } from './snapshot.js';

/**
 * Returns the events that lead from `before` to `after`. If `before` is null, every current state becomes an event. The
 * `node` of an event is the node that it concerns.
 */
export function eventsFromStatusChange(before: NodeStatus | null, after: NodeStatus): NodeLogEntry[] {
  return [...nicEvents(before, after), ...packageEvents(before, after), ...(before ? lockEvents(before, after) : [])];
}

function nicEvents(before: NodeStatus | null, after: NodeStatus): NodeLogEntry[] {
  return after.peers.flatMap(({ node, nics = {} }) =>
    Object.keys(nics).flatMap((nic): NodeLogEntry[] => {
      const from = before === null ? UNKNOWN_STATE : nicHealthAndReason(before, node, nic);
      const to = nicHealthAndReason(after, node, nic);
      if (from === to || to === UNKNOWN_STATE) return [];
      return [{ at: after.now, node, event: 'nic-health', nic, from, to, cause: to.split(' ')[1] ?? 'said-so' }];
    }),
  );
}

function packageEvents(before: NodeStatus | null, after: NodeStatus): NodeLogEntry[] {
  return after.packages.flatMap((pkg): NodeLogEntry[] => {
    const previous = before?.packages.find(({ name }) => name === pkg.name);
    const from = before && previous ? packageDisplayState(before, previous).text : UNKNOWN_STATE;
    const to = packageDisplayState(after, pkg).text;
    if (pkg.node === after.node || (from === to && previous?.node === pkg.node)) return [];
    const [reason] = pkg.reasons ?? [];
    return [
      {
        at: pkg.since > (before?.now ?? -Infinity) ? pkg.since : after.now,
        node: pkg.node ?? previous?.node ?? after.node,
        event: 'package',
        package: pkg.name,
        from,
        to,
        cause: to === UNKNOWN_STATE ? 'node-lost' : (reason?.cause ?? 'document'),
        evidence: {
          ...(reason?.text && { text: reason.text }),
          ...(reason?.from && { 'previous node': reason.from }),
          epoch: pkg.epoch,
        },
      },
    ];
  });
}

function lockEvents(before: NodeStatus, after: NodeStatus): NodeLogEntry[] {
  const onlyIn = ({ locks = [] }: NodeStatus, other: NodeStatus) =>
    locks.filter(({ what, name }) => !other.locks?.some((lock) => lock.what === what && lock.name === name));
  const lockEvent = (cause: string, what: string, name: string, text: string): NodeLogEntry => ({
    at: after.now,
    node: after.node,
    event: 'operator',
    ...(what === 'node' ? { peer: name } : { package: name }),
    cause,
    evidence: { text },
  });
  return [
    ...onlyIn(after, before).map(({ what, name, owner, reason }) =>
      lockEvent(`${what}-lock`, what, name, `${owner} locked ${what} ${name}: ${reason}`),
    ),
    ...onlyIn(before, after).map(({ what, name, owner }) =>
      lockEvent(`${what}-unlock`, what, name, `The lock that ${owner} set on ${what} ${name} was released`),
    ),
  ];
}
