/**
 * Owns the outcome of this stage's last step. The event log reports the differences from it, but it is not merely log
 * state: `knownCoordinator`, the disk test and the count of lost leases depend on it.
 */

import type { Ms } from '../../base/time.js';
import type { ClusterState } from './replication/cluster-state.js';

interface StepOutcome {
  role: string;
  coordinator: string | null;
  hasLease: boolean;
  /** It is null until this node has a cluster state. */
  voters: ClusterState['voters'] | null;
}

export interface LastStep extends StepOutcome {
  /** The time since which there has been no quorum. While there is one, it is the time of the last step. */
  quorumMissedAt: Ms;
}

export function initialLastStep(now: Ms): LastStep {
  return { role: 'follower', coordinator: null, hasLease: false, voters: null, quorumMissedAt: now };
}

export function stepEnded(lastStep: LastStep, { role, coordinator, hasLease, voters }: StepOutcome): void {
  lastStep.role = role;
  lastStep.coordinator = coordinator;
  lastStep.hasLease = hasLease;
  lastStep.voters = voters ?? lastStep.voters;
}

export function quorumWasPresent(lastStep: LastStep, now: Ms): void {
  lastStep.quorumMissedAt = now;
}
