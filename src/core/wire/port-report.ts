/**
 * Encodes what the sender knows about the ports of virtual IPs as a heartbeat part.
 * Each entry has 21 bytes:
 *
 *   virtual IP's index in configuration order 3 · port 2 · flags 2 · tag of the placement 2 · verdict 1 · fault 1 ·
 *   failed node's position in the package's list, or 0 for none 1 · observer's result 1 · attempts 3 · answered 3 ·
 *   lag in units of 10 ms 2
 */

import type { Ms } from '../../base/time.js';
import type { PortFault } from '../reporting/status-details.js';
import { numberAt, putNumber } from './octet.js';
import { PART_KIND, type HeartbeatPart } from './part.js';

/**
 * - `unknown`: the sender is not the active node, or does not count clients.
 * - `fine`: nothing shows a fault.
 * - `one-way`: the port has never answered its clients, and need not.
 * - `never-answered`: the port has never answered its clients, although a check uses it, or it has lost its listener.
 * - `local`: clients fail, and so does the package's local check, which decides by its own rules.
 * - `doubtful` and `failing`: as in `PortStatus`.
 */
const VERDICTS = ['unknown', 'fine', 'one-way', 'never-answered', 'local', 'doubtful', 'failing'] as const;
export type PortVerdict = (typeof VERDICTS)[number];

const FAULTS = [null, 'no-listener', 'no-reply', 'replies-lost', 'no-attempts'] as const;
const CONNECTIONS = ['pending', 'passes', 'fails'] as const;
export type ConnectionResult = (typeof CONNECTIONS)[number];

/** The flags, from the lowest bit. `PortState` and `PortView` define most of them. */
const FLAGS = [
  'isUdp',
  'isActive',
  'isProven',
  'hadListener',
  'hasBaseline',
  'isListenerKnown',
  'isListening',
  'isServed',
  'isBusy',
  'isSuspect',
  'asksObservers',
  'excludesObservers',
  'isRetired',
] as const;

export interface PortReportEntry extends Record<(typeof FLAGS)[number], boolean> {
  address: number;
  port: number;
  tag: number;
  verdict: PortVerdict;
  fault: PortFault | null;
  failedOn: number;
  connection: ConnectionResult;
  attempts: number;
  answered: number;
  /** How long the fault had lasted when the sender established it. */
  lagMs: Ms;
}

const ENTRY_LENGTH = 21;
const LAG_UNIT_MS: Ms = 10;
const COUNT_MAX = 0xffffff;

export function encodePortReport(entries: readonly PortReportEntry[]): HeartbeatPart {
  const bytes = new Uint8Array(ENTRY_LENGTH * entries.length);
  let at = 0;
  for (const entry of entries) {
    const flags = FLAGS.reduce((bits, flag, bit) => bits | (Number(entry[flag]) << bit), 0);
    at = putNumber(bytes, at, entry.address, 3);
    at = putNumber(bytes, at, entry.port, 2);
    at = putNumber(bytes, at, flags, 2);
    at = putNumber(bytes, at, entry.tag, 2);
    at = putNumber(bytes, at, VERDICTS.indexOf(entry.verdict), 1);
    at = putNumber(bytes, at, FAULTS.indexOf(entry.fault), 1);
    at = putNumber(bytes, at, entry.failedOn, 1);
    at = putNumber(bytes, at, CONNECTIONS.indexOf(entry.connection), 1);
    at = putNumber(bytes, at, Math.min(COUNT_MAX, entry.attempts), 3);
    at = putNumber(bytes, at, Math.min(COUNT_MAX, entry.answered), 3);
    at = putNumber(bytes, at, Math.min(0xffff, Math.round(entry.lagMs / LAG_UNIT_MS)), 2);
  }
  return { kind: PART_KIND.ports, bytes };
}

/** Returns null if the report is malformed. A value of a later version counts as no evidence. */
export function decodePortReport(bytes: Uint8Array): PortReportEntry[] | null {
  if (bytes.length % ENTRY_LENGTH !== 0) return null;
  const entries: PortReportEntry[] = [];
  for (let at = 0; at < bytes.length; at += ENTRY_LENGTH) {
    const bits = numberAt(bytes, at + 5, 2);
    const flags = Object.fromEntries(FLAGS.map((flag, bit) => [flag, ((bits >> bit) & 1) === 1]));
    entries.push({
      ...(flags as Record<(typeof FLAGS)[number], boolean>),
      address: numberAt(bytes, at, 3),
      port: numberAt(bytes, at + 3, 2),
      tag: numberAt(bytes, at + 7, 2),
      verdict: VERDICTS[numberAt(bytes, at + 9, 1)] ?? 'unknown',
      fault: FAULTS[numberAt(bytes, at + 10, 1)] ?? null,
      failedOn: numberAt(bytes, at + 11, 1),
      connection: CONNECTIONS[numberAt(bytes, at + 12, 1)] ?? 'pending',
      attempts: numberAt(bytes, at + 13, 3),
      answered: numberAt(bytes, at + 16, 3),
      lagMs: numberAt(bytes, at + 19, 2) * LAG_UNIT_MS,
    });
  }
  return entries;
}
