/**
 * Owns what this node has found out about its own fitness to run packages, most of which its heartbeats report. An
 * optional list is absent instead of empty.
 */

import type { Revision } from '../../../base/configured/revision.js';
import type { DecisionInputs } from '../../../base/equality.js';
import type { Ms } from '../../../base/time.js';
import type { MissingRoute, ReadinessTest, ReportedRefusal } from '../../wire/health-flags.js';

/** The number of lease losses that marks a node as slow. One may be due to an election, and two to a brief disturbance. */
export const LEASE_LOSS_LIMIT = 3;
export const DISK_TEST_INTERVAL_MS: Ms = 10_000;
const DISK_TEST_RETRY_MS: Ms = 1000;
/** A busy disk can take seconds for one sync, which must not raise an alarm. */
export const DISK_TEST_TIMEOUT_MS: Ms = 5000;

interface DiskTest {
  readonly isWriting: boolean;
  /** The time of the next test write, or the end of the wait for the current one. */
  readonly dueAt: Ms;
  /** Set from a test that fails or hangs until a write succeeds. */
  readonly hasFailed?: true;
}

export interface FitnessState {
  /** It is absent in old recordings, which then run no readiness tests. */
  diskTest?: DiskTest;
  failedTests?: readonly ReadinessTest[];
  /** See `NodeHealthFlags.cannotNotify`. */
  cannotNotify?: boolean;
  /** See `NodeHealthFlags.strandedNets`. */
  strandedNets?: readonly number[];
  missingRoutes?: readonly MissingRoute[];
  /** The virtual IPs that this node's kernel refuses. */
  refusals?: readonly ReportedRefusal[];
  /** The times at which the lease recently expired, newest last. There are at most `LEASE_LOSS_LIMIT`. */
  leaseLosses: readonly Ms[];
  /** The end of the last long stall of this daemon, and the longest duration in that series of stalls. */
  stall?: Readonly<{ at: Ms; forMs: Ms }>;
  /** A committed configuration revision that this node has been unable to fetch. */
  unfetchedRevision?: Revision;
  /** The values from which the current heartbeat header was built, kept to detect changes. */
  headerInputs: Readonly<DecisionInputs>;
}

export function initialFitness(): FitnessState {
  return { leaseLosses: [], headerInputs: [] };
}

export function beginDiskTests(fitness: FitnessState, now: Ms): void {
  fitness.diskTest = { isWriting: false, dueAt: now + DISK_TEST_INTERVAL_MS };
}

export function diskTestBegan(fitness: FitnessState, now: Ms): void {
  fitness.diskTest = { ...fitness.diskTest, isWriting: true, dueAt: now + DISK_TEST_TIMEOUT_MS };
}

/** Any write that succeeds counts as a passed test. One that fails brings the next test forward. */
export function diskWriteEnded(fitness: FitnessState, hasSucceeded: boolean, now: Ms): void {
  fitness.diskTest = hasSucceeded
    ? { isWriting: false, dueAt: now + DISK_TEST_INTERVAL_MS }
    : { ...fitness.diskTest, isWriting: false, dueAt: now + DISK_TEST_RETRY_MS };
}

export function diskTestFailed(fitness: FitnessState): void {
  if (fitness.diskTest) fitness.diskTest = { ...fitness.diskTest, hasFailed: true };
}

/** The time for which this daemon stalled does not count against the disk. */
export function extendDiskTestByStall(fitness: FitnessState, forMs: Ms): void {
  const { diskTest } = fitness;
  if (diskTest?.isWriting) fitness.diskTest = { ...diskTest, dueAt: diskTest.dueAt + forMs };
}

export function readinessTested(fitness: FitnessState, failed: readonly ReadinessTest[]): void {
  if (failed.length > 0) fitness.failedTests = failed;
  else if (fitness.failedTests) delete fitness.failedTests;
}

export function reportKernelFaults(
  fitness: FitnessState,
  missingRoutes: readonly MissingRoute[] | null | undefined,
  refusals: readonly ReportedRefusal[],
): void {
  if (missingRoutes) fitness.missingRoutes = missingRoutes;
  else if (fitness.missingRoutes) delete fitness.missingRoutes;
  if (refusals.length > 0) fitness.refusals = refusals;
  else if (fitness.refusals) delete fitness.refusals;
}

export function reportStrandedNets(fitness: FitnessState, nets: readonly number[]): void {
  if (nets.length > 0) fitness.strandedNets = nets;
  else delete fitness.strandedNets;
}

export function notificationDeliveryChanged(fitness: FitnessState, isFailing: boolean): void {
  fitness.cannotNotify = isFailing;
}

export function gaveUpFetchingRevision(fitness: FitnessState, revision: Revision): void {
  fitness.unfetchedRevision = revision;
}

/** Returns whether this node keeps losing its lease. It counts as healthy again after a whole window without a loss. */
export function keepsLosingLease({ leaseLosses }: FitnessState, windowMs: Ms, now: Ms): boolean {
  return leaseLosses.length === LEASE_LOSS_LIMIT && now - leaseLosses.at(-1)! < windowMs;
}

export function leaseWasLost(fitness: FitnessState, windowMs: Ms, now: Ms): void {
  const { leaseLosses } = fitness;
  const isSlow = keepsLosingLease(fitness, windowMs, now);
  const counted = isSlow ? leaseLosses : leaseLosses.filter((at) => now - at < windowMs);
  fitness.leaseLosses = [...counted, now].slice(-LEASE_LOSS_LIMIT);
}

/** Returns the longest stall of the series that had ended less than a window before `at`, or 0 if there is none. */
export function recentStallMs({ stall }: FitnessState, windowMs: Ms, at: Ms): Ms {
  return stall !== undefined && at - stall.at < windowMs ? stall.forMs : 0;
}

export function daemonStalled(fitness: FitnessState, forMs: Ms, windowMs: Ms, now: Ms): void {
  fitness.stall = { at: now, forMs: Math.max(Math.round(forMs), recentStallMs(fitness, windowMs, now)) };
}

export function headerWasBuilt(fitness: FitnessState, inputs: DecisionInputs): void {
  fitness.headerInputs = inputs;
}

/** Has the heartbeat header built again, even if none of its inputs changes. */
export function invalidateHeader(fitness: FitnessState): void {
  fitness.headerInputs = [];
}
