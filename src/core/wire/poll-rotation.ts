/**
 * Rotates the nodes listed in poll frames on large networks. A frame lists only as many nodes as fit together with
 * their entries in the sender's own row. The other nodes follow in the next frames, so that all are listed equally
 * often.
 */

import type { PollFrame, ConnectivityRow, PollSession } from './poll-content.js';

/**
 * The encoded sizes in a poll frame, without the strings' characters. A session (one listed peer) has a length byte, a
 * daemon run ID and a sequence number. An entry (one of its NICs) has an index, a length byte and `agoMs`.
 */
const SESSION_LENGTH = 15;
const ENTRY_LENGTH = 4;
const ROW_LENGTH = 5;
/** The bytes that a poll frame uses for its count of listed peers and its count of connectivity rows. */
const COUNTS_LENGTH = 2;
/** The maximum number of peers that a poll frame lists. A node index is one byte, and 0 means the sender's own node. */
const SESSIONS_MAX = 254;

/**
 * Returns whether all peers can be listed in one poll frame. They usually fit by a wide margin, which saves computing
 * the size for each peer.
 */
function fitsWhole(own: ConnectivityRow | undefined, sessions: readonly PollSession[], room: number): boolean {
  let length = COUNTS_LENGTH;
  for (const { node } of sessions) length += SESSION_LENGTH + node.length;
  if (own !== undefined) {
    length += ROW_LENGTH + own.nic.length;
    for (const { nic } of own.heard) length += ENTRY_LENGTH + nic.length;
  }
  return length <= room && sessions.length <= SESSIONS_MAX;
}

/**
 * Selects the peers to list in this poll frame, continuing where the previous frame ended. `room` is the number of
 * bytes available for the peers and the connectivity rows.
 */
export function selectSessionsForFrame(
  { node: self, sessions, rows, sequence }: PollFrame,
  room: number,
): PollSession[] {
  if (fitsWhole(rows[0], sessions, room)) return sessions.map((_, i) => sessions[(i + sequence) % sessions.length]!);
  const own = rows[0];
  const lengths: Record<string, number> = {};
  for (const { node } of sessions) lengths[node] = (lengths[node] ?? 0) + SESSION_LENGTH + node.length;
  let fixed = COUNTS_LENGTH + (own === undefined ? 0 : ROW_LENGTH + own.nic.length);
  for (const { node, nic } of own?.heard ?? []) {
    if (node === self) fixed += ENTRY_LENGTH + nic.length;
    else if (lengths[node] !== undefined) lengths[node] += ENTRY_LENGTH + nic.length;
  }
  const nodes = Object.keys(lengths);
  const whole = Object.values(lengths).reduce((sum, length) => sum + length, fixed);
  if (whole <= room && sessions.length <= SESSIONS_MAX) {
    return sessions.map((_, i) => sessions[(i + sequence) % sessions.length]!);
  }
  const most = Math.max(1, Math.floor((room - fixed) / Math.max(...Object.values(lengths))));
  const first = ((sequence % nodes.length) * most) % nodes.length;
  const chosen = new Set(
    Array.from({ length: Math.min(most, nodes.length) }, (_, i) => nodes[(first + i) % nodes.length]!),
  );
  return sessions.filter(({ node }) => chosen.has(node)).slice(0, SESSIONS_MAX);
}
