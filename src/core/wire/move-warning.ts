/**
 * Encodes the JSON messages that nodes exchange to warn listening programs before a planned move (heartbeat part
 * `warning`).
 */

import { isRecord } from '../../base/guards.js';
import type { Ms } from '../../base/time.js';
import { PLANNED_MOVE_KINDS, LISTENER_TIMEOUT_MAX_MS, type MoveOrder } from '../request.js';
import { encodeJsonPart, decodeJsonPart } from './json-part.js';
import { PART_KIND, type HeartbeatPart } from './part.js';

/** A message about a planned move of one package. `id` is the coordinator's identifier for the warning. */
export type MoveWarningMessage = { package: string } & (
  | /** Tells all nodes that a program on the sender listens for moves and may need `withinMs` to get ready. */
    { is: 'listening'; withinMs: Ms }
  /** The coordinator announces a move. `to` is null if no node can receive the package. */
  | { is: 'warning'; id: string; order: MoveOrder; from: string; to: string | null }
  /**
   * Tells the coordinator that the programs that were warned of the move are ready for it. `lateMs` is the timeout that
   * a program exceeded, or null if all answered in time.
   */
  | { is: 'ready'; id: string; lateMs: Ms | null }
  /**
   * The coordinator reports that an announced move is over. `done` is whether the package has left its node, and `to`
   * is the announced target if the package now runs there.
   */
  | { is: 'over'; id: string; done: boolean; to: string | null }
);

export function encodeMoveWarning(message: MoveWarningMessage): HeartbeatPart {
  // Encoding cannot fail, because the names are far shorter than the size limit of a part.
  return { kind: PART_KIND.warning, bytes: encodeJsonPart(message)! };
}

const isValidTimeout = (value: unknown): value is Ms =>
  typeof value === 'number' && value >= 0 && value <= LISTENER_TIMEOUT_MAX_MS;

/** Decodes a move warning message. Returns null if it is malformed. */
export function decodeMoveWarning(bytes: Uint8Array): MoveWarningMessage | null {
  const value = decodeJsonPart(bytes);
  if (!isRecord(value)) return null;
  const { is, package: name, id, withinMs, lateMs, from, to, done } = value;
  if (typeof name !== 'string') return null;
  if (is === 'listening') return isValidTimeout(withinMs) ? { is, package: name, withinMs } : null;
  if (typeof id !== 'string') return null;
  if (is === 'ready') return lateMs === null || isValidTimeout(lateMs) ? { is, package: name, id, lateMs } : null;
  if (to !== null && typeof to !== 'string') return null;
  if (is === 'over') return typeof done === 'boolean' ? { is, package: name, id, done, to } : null;
  const order = PLANNED_MOVE_KINDS.find((it) => it === value['order']);
  return is === 'warning' && order && typeof from === 'string' ? { is, package: name, id, order, from, to } : null;
}
