/**
 * Encodes the results of the sender's package health checks as a heartbeat part. The part belongs to the health stage
 * and is absent if no checks are configured. It has five bytes for each package with checks, in configuration order.
 *
 *   0  index of the first package in this report                                        2
 *   2  per package: 0 unknown, 1 passes, 2 + i if its check i fails                     1
 *      the failure's number or, for a pass, the last failure known when the check began 4
 */
import { numberAt, putNumber } from './octet.js';
import type { HeartbeatPart } from './part.js';

/** The heartbeat part kind of a health check report. */
export const CHECK_REPORT_PART_KIND = 6;
/** The maximum number of packages in one report. More packages take several reports. */
export const MAX_PACKAGES_PER_REPORT = 100;

const ENTRY_LENGTH = 5;

/** The health check result of one package on one node. */
export interface PackageCheckResult {
  /** Whether the package's checks pass. It is null if the result is unknown. */
  passes: boolean | null;
  /** The index of the failing check, or null if none fails. */
  failing: number | null;
  /**
   * A sequence number that orders a package's check results across all nodes without comparing clocks. Each failure
   * gets a new number. A passing result carries the number of the last failure that was known when the earliest of its
   * checks began.
   */
  failure: number;
}

export interface CheckReport {
  first: number;
  packages: PackageCheckResult[];
}

export function encodeCheckReport({ first, packages }: CheckReport): HeartbeatPart {
  const bytes = new Uint8Array(2 + ENTRY_LENGTH * packages.length);
  let at = putNumber(bytes, 0, first, 2);
  for (const { passes, failing, failure } of packages) {
    at = putNumber(bytes, at, failing === null ? Number(passes === true) : 2 + failing, 1);
    at = putNumber(bytes, at, failure, 4);
  }
  return { kind: CHECK_REPORT_PART_KIND, bytes };
}

/** Decodes a health check report. Returns null if it is malformed. */
export function decodeCheckReport(bytes: Uint8Array): CheckReport | null {
  if (bytes.length < 2 || (bytes.length - 2) % ENTRY_LENGTH !== 0) return null;
  const packages: PackageCheckResult[] = [];
  for (let at = 2; at < bytes.length; at += ENTRY_LENGTH) {
    const code = bytes[at]!;
    const passes = code === 0 ? null : code === 1;
    packages.push({ passes, failing: code > 1 ? code - 2 : null, failure: numberAt(bytes, at + 1, 4) });
  }
  return { first: numberAt(bytes, 0, 2), packages };
}
