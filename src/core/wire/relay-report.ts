/**
 * Encodes the reports with which the two nodes of a relayed move sequence it (heartbeat part `relay`). A report states
 * how far the sender has come, and is repeated, so a lost or reordered one does no harm. The content is JSON.
 */

import { isRecord } from '../../base/guards.js';
import type { Ms } from '../../base/time.js';
import type { DrainOutcome } from '../io/relay.js';
import { decodeJsonPart, encodeJsonPart } from './json-part.js';
import { PART_KIND, type HeartbeatPart } from './part.js';

/**
 * The source node's steps, in order. With `offered`, it still serves. With `switched`, its gate no longer holds the
 * addresses, but it may be draining connections. With `released`, it accepts nothing any more. A move back
 * during a drain begins with `returning`, which asks whether the destination node is still draining (rule M8).
 */
export const SOURCE_STEPS = ['returning', 'offered', 'switched', 'released'] as const;
/**
 * The destination node's steps. With `declined`, its kernel has refused the rules of the relay. `draining` and `drained`
 * are the answers to `returning`.
 */
const DESTINATION_STEPS = ['draining', 'drained', 'starting', 'armed', 'serving', 'declined'] as const;

export type SourceStep = (typeof SOURCE_STEPS)[number];
export type DestinationStep = (typeof DESTINATION_STEPS)[number];

/** A package's index in the configuration. During a drain, the open connections and the remaining time follow. */
export type ReportedPackage = [index: number] | [index: number, connections: number, remainingMs: Ms];

export interface RelayReport {
  step: SourceStep | DestinationStep;
  /** The epoch of the placement on the destination node. */
  epoch: { term: number; revision: number };
  /** Maps the index of each of these packages' networks to the MAC address of the sender's active interface there. */
  macs: Record<string, string>;
  packages: ReportedPackage[];
  /** The traffic that the drains of `packages` cannot keep. */
  uncovered?: string;
  /** The result of a package's drain. It is sent without `packages`, so that it says nothing about the move's step. */
  drained?: DrainOutcome & { index: number };
}

export function isSourceStep(step: unknown): step is SourceStep {
  return SOURCE_STEPS.includes(step as SourceStep);
}

/** Encodes a report in as many parts as it needs. A package with too many networks for one part is left out. */
export function encodeRelayReport(report: RelayReport): HeartbeatPart[] {
  const bytes = encodeJsonPart(report);
  if (bytes !== null) return [{ kind: PART_KIND.relay, bytes }];
  const half = Math.floor(report.packages.length / 2);
  if (half === 0) return [];
  const halves = [report.packages.slice(0, half), report.packages.slice(half)];
  return halves.flatMap((packages) => encodeRelayReport({ ...report, packages }));
}

const isCount = (value: unknown): boolean => Number.isSafeInteger(value) && (value as number) >= 0;
const isMac = (value: unknown): boolean => typeof value === 'string' && /^[0-9a-f]{2}(:[0-9a-f]{2}){5}$/.test(value);

function isReportedPackage(value: unknown): value is ReportedPackage {
  return Array.isArray(value) && (value.length === 1 || value.length === 3) && value.every(isCount);
}

const isOptionalText = (value: unknown): boolean => value === undefined || typeof value === 'string';

function isDrainResult(value: unknown): boolean {
  if (!isRecord(value)) return false;
  const { index, finished, reset, uncovered, endedEarly } = value;
  return [index, finished, reset].every(isCount) && [uncovered, endedEarly].every(isOptionalText);
}

/** Decodes a report. Returns null if it is malformed. */
export function decodeRelayReport(bytes: Uint8Array): RelayReport | null {
  const value = decodeJsonPart(bytes);
  if (!isRecord(value)) return null;
  const { step, epoch, macs, packages, uncovered, drained } = value;
  if (!isSourceStep(step) && !DESTINATION_STEPS.includes(step as DestinationStep)) return null;
  if (!isRecord(epoch) || !isCount(epoch['term']) || !isCount(epoch['revision'])) return null;
  if (!isRecord(macs) || !Object.values(macs).every(isMac)) return null;
  if (!Array.isArray(packages) || !packages.every(isReportedPackage)) return null;
  if (!isOptionalText(uncovered) || (drained !== undefined && !isDrainResult(drained))) return null;
  return { step, epoch, macs, packages, uncovered, drained } as RelayReport;
}
