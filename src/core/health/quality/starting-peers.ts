/**
 * Keeps the silence of a peer that is only starting out of the link history. The status may call such a path dead for a
 * moment, but the history would keep that for a year.
 */

import { NEVER, type Ms } from '../../../base/time.js';
import type { PeerState } from '../heartbeats/peer-state.js';
import type { HealthContextWithoutActions } from '../state.js';
import { paceOf } from './pace.js';
import type { PathRow, PathTable } from './table.js';

/** The longest time between the two steps of a join, in either order: the change of the configuration, and the start of batond. */
export const PEER_START_MS: Ms = 120_000;

/**
 * Removes the dead paths to and from starting peers, unless a NIC is known to have no link. `isNewRevision` means that the
 * configuration is on probation, so that the peers may be restarting to activate it.
 */
export function withoutStartingPeers(
  context: HealthContextWithoutActions,
  table: PathTable,
  isNewRevision: boolean,
): PathTable {
  const starting = Object.values(context.state.peers)
    .filter((peer) => isStarting(context, peer, isNewRevision))
    .map(({ node }) => node);
  const isUnproven = ({ state, from, to }: PathRow): boolean =>
    state === 'dead' &&
    [from, to].some((end) => starting.some((node) => end.startsWith(`${node}/`))) &&
    ![from, to].some((end) => table.deliveries.unplugged.includes(end));
  return { ...table, rows: table.rows.filter((row) => !isUnproven(row)) };
}

function isStarting(
  { env, state, now }: HealthContextWithoutActions,
  { node, health, since, otherFileAt }: PeerState,
  isNewRevision: boolean,
): boolean {
  // Its frames arrive, but are dropped until both nodes have the same configuration.
  if (now - otherFileAt < env.cluster.timing.nodeTimeoutMs) return true;
  // A new daemon has not heard every other node yet, and reports that.
  if (now - (state.sessions[node]?.acceptedAt ?? NEVER) < paceOf(env.cluster).outageMs / 2) return true;
  if (health !== 'unheard' || now - since >= PEER_START_MS) return false;
  const wasAdded = since > state.startedAt;
  // The peer's frames arrive, but it ignores this node until a change of its configuration adds this node.
  const isIgnoringUs = Boolean(state.sessions[node]?.claimed);
  return wasAdded || isIgnoringUs || isNewRevision;
}
