/**
 * Encodes the results of the sender's package health checks as a heartbeat part. The part belongs to the health stage
 * and is absent if no checks are configured. It has five bytes for each package with checks, in configuration order.
 *
 *   0  index of the first package in this report                                        2
 *   2  per package: 0 unknown, 1 passes, 2 + i if its check i fails                     1
 *      the failure's number or, for a pass, the last failure known when the check began 4
 *
 * A report that covers weighted checks has its own part kind, and three more bytes for each package:
 *
 *      0 if unknown, or 1 + the bit mask of the failing weighted checks                 3
 */

import { numberAt, putNumber } from './octet.js';
import type { HeartbeatPart } from './part.js';

/** The heartbeat part kind of a health check report. */
export const CHECK_REPORT_PART_KIND = 6;
/** The heartbeat part kind of a health check report that includes the results of weighted checks. */
export const WEIGHTED_CHECK_REPORT_PART_KIND = 7;
/** The maximum number of packages in one report. More packages take several reports. */
export const MAX_PACKAGES_PER_REPORT = 100;

const ENTRY_LENGTH = 5;
const MASK_LENGTH = 3;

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
  /**
   * Bit i is set if the package's weighted check i fails. The other fields ignore weighted checks. It is absent if the
   * package has none, or until each has a result.
   */
  failingWeighted?: number;
  /**
   * The bits of the weighted checks that this daemon has only ever seen failing on that node. It is absent if there are
   * none, and is not part of the report.
   */
  neverPassed?: number;
}

export interface CheckReport {
  first: number;
  packages: PackageCheckResult[];
}

export function encodeCheckReport({ first, packages }: CheckReport): HeartbeatPart {
  const hasWeights = packages.some(({ failingWeighted }) => failingWeighted !== undefined);
  const bytes = new Uint8Array(2 + (ENTRY_LENGTH + (hasWeights ? MASK_LENGTH : 0)) * packages.length);
  let at = putNumber(bytes, 0, first, 2);
  for (const { passes, failing, failure, failingWeighted = -1 } of packages) {
    at = putNumber(bytes, at, failing === null ? Number(passes === true) : 2 + failing, 1);
    at = putNumber(bytes, at, failure, 4);
    if (hasWeights) at = putNumber(bytes, at, 1 + failingWeighted, MASK_LENGTH);
  }
  return { kind: hasWeights ? WEIGHTED_CHECK_REPORT_PART_KIND : CHECK_REPORT_PART_KIND, bytes };
}

/** Decodes a health check report of that part kind. Returns null if it is malformed. */
export function decodeCheckReport(bytes: Uint8Array, kind = CHECK_REPORT_PART_KIND): CheckReport | null {
  const hasWeights = kind === WEIGHTED_CHECK_REPORT_PART_KIND;
  const length = ENTRY_LENGTH + (hasWeights ? MASK_LENGTH : 0);
  if (bytes.length < 2 || (bytes.length - 2) % length !== 0) return null;
  const packages: PackageCheckResult[] = [];
  for (let at = 2; at < bytes.length; at += length) {
    const code = bytes[at]!;
    const passes = code === 0 ? null : code === 1;
    const result = { passes, failing: code > 1 ? code - 2 : null, failure: numberAt(bytes, at + 1, 4) };
    const mask = hasWeights ? numberAt(bytes, at + ENTRY_LENGTH, MASK_LENGTH) : 0;
    packages.push(mask === 0 ? result : { ...result, failingWeighted: mask - 1 });
  }
  return { first: numberAt(bytes, 0, 2), packages };
}
