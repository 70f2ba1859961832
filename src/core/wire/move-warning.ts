/** What nodes say to each other so that programs are warned before a planned move (part `warning`), as JSON. */
import type { Ms } from '../input.js';
import { MOVE_ORDERS, READY_WITHIN_MAX_MS, type MoveOrder } from '../request.js';
import { bytesOf, isRecord, valueOf } from './json-part.js';
import { PART, type Part } from './part.js';

/** `id` is the coordinator's name for one warning. */
export type WarningWord = { package: string } & (
  | /** To all: a program on the speaker's node listens, and may take so long to get ready. */
    { is: 'listening'; withinMs: Ms }
    /** From the coordinator. `to` null: no node can receive it. */
  | { is: 'warning'; id: string; order: MoveOrder; from: string; to: string | null }
  /** To the coordinator. `lateMs`: the time that a listener let pass without an answer; null: none did. */
  | { is: 'ready'; id: string; lateMs: Ms | null }
  /** From the coordinator. `done`: it has left. `to`: it runs there, as the warning said. */
  | { is: 'over'; id: string; done: boolean; to: string | null }
);

export function encodeWarning(word: WarningWord): Part {
  // Names are far shorter than a part.
  return { kind: PART.warning, bytes: bytesOf(word)! };
}

const isWait = (value: unknown): value is Ms => typeof value === 'number' && value >= 0 && value <= READY_WITHIN_MAX_MS;

/** Null: damaged. */
export function decodeWarning(bytes: Uint8Array): WarningWord | null {
  const value = valueOf(bytes);
  if (!isRecord(value)) return null;
  const { is, package: name, id, withinMs, lateMs, from, to, done } = value;
  if (typeof name !== 'string') return null;
  if (is === 'listening') return isWait(withinMs) ? { is, package: name, withinMs } : null;
  if (typeof id !== 'string') return null;
  if (is === 'ready') return lateMs === null || isWait(lateMs) ? { is, package: name, id, lateMs } : null;
  if (to !== null && typeof to !== 'string') return null;
  if (is === 'over') return typeof done === 'boolean' ? { is, package: name, id, done, to } : null;
  const order = MOVE_ORDERS.find((it) => it === value['order']);
  return is === 'warning' && order && typeof from === 'string' ? { is, package: name, id, order, from, to } : null;
}
