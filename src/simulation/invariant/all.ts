/** Lists all invariants. The explorer, simulated scenario runs and replays all use this list. */

import type { SimulatorLab } from '../../../drivers/simulator/lab.js';
import { packagesWithPrograms } from '../../base/configured/package-programs.js';
import { AvailabilityInvariant } from './availability.js';
import { BestRouteInvariant } from './best-route.js';
import { HealthCheckFailoverInvariant } from './checked-move.js';
import { CheckedShortcutsInvariant } from './checked-shortcuts.js';
import { ClientExperience } from './client-experience.js';
import { MatchingConfigInvariant } from './config-guard.js';
import { ConfirmedChangeInvariant } from './confirmed-change.js';
import { ConflictDetectedInvariant } from './conflict-detected.js';
import { ConnectionOwnerInvariant } from './connection-owner.js';
import { FailoverBackOffInvariant } from './damped-failover.js';
import { MonotonicEpochInvariant } from './epochs-rise.js';
import { FaultLocatedInvariant } from './fault-located.js';
import { FencedAfterSilenceInvariant } from './fenced-after-silence.js';
import { ForcedQuorumInvariant } from './forced-quorum.js';
import { UnownedStateUntouchedInvariant } from './foreign-state.js';
import { HealthyTargetInvariant } from './healthy-target.js';
import { HitlessReconfigurationInvariant } from './hitless-reconfiguration.js';
import { HitlessRestartInvariant } from './hitless-restart.js';
import { HostRestoredInvariant } from './host-restored.js';
import { InvalidInputIgnoredInvariant } from './inert-input.js';
import type { ClusterFacts, Invariant } from './invariant.js';
import { OwnerAnnouncesLastInvariant } from './last-announcement.js';
import { LosslessMoveInvariant } from './lossless-move.js';
import { LossyLinkLeftInvariant } from './lossy-link-left.js';
import { MonitorsRunInvariant } from './monitors-run.js';
import { NoFalseBlameInvariant } from './no-false-blame.js';
import { NoFalseDowntimeInvariant } from './no-false-downtime.js';
import { NoFalseFailoverInvariant } from './no-false-move.js';
import { NoFlappingInvariant } from './no-flapping.js';
import { NoNeedlessOutageInvariant } from './no-needless-outage.js';
import { NoQuorumNoServiceInvariant } from './no-quorum-no-service.js';
import { OneHistoryInvariant } from './one-history.js';
import { MacOnOnePortInvariant } from './one-port.js';
import { OutageNoticedInvariant } from './outage-noticed.js';
import { PlannedMoveInvariant } from './planned-move.js';
import { ProbedTakeoverInvariant } from './probed-takeover.js';
import { ProgramOrderInvariant } from './programs-in-order.js';
import { ProviderAssignmentInvariant } from './provider-assignment.js';
import { ClaimUnderLeaseInvariant, RateLimitInvariant } from './provider-commands.js';
import { ProviderMovesNothingInvariant } from './provider-no-move.js';
import { ReadyMeansSurvivesInvariant } from './ready-means-survives.js';
import { RejectedFileInvariant } from './rejected-file.js';
import { hasRequiredCheck, RequiredCheckInvariant } from './required-check.js';
import { RoutesPreservedInvariant } from './routes-kept.js';
import { OneScriptAtATimeInvariant } from './scripts-exclusive.js';
import { SplitBrainResolvesInvariant } from './sign-of-life.js';
import { SingleInstanceInvariant } from './single-instance.js';
import { SingleMountInvariant } from './single-mount.js';
import { SingleOwnerInvariant } from './single-owner.js';
import { StationaryAddressInvariant } from './stationary-stays.js';
import { RevisionStoredByQuorumInvariant } from './stored-revision.js';
import { StrayProgramHandledInvariant } from './stray-instance.js';
import { TimelyNicFailoverInvariant } from './timely-nic-failover.js';
import type { VoterHistory } from './voter-history.js';

export interface InvariantOptions {
  /**
   * Whether to check that network noise causes no failover (rule S10). It is for runs with nothing worse than noise,
   * and the caller activates the check when that period begins.
   */
  mild?: boolean;
  /**
   * Whether the clock that the nodes share is only estimated. The rules that depend on the order of events across nodes
   * cannot be checked then: S1 (one owner per address), S9 (only the owner announces it) and S11 (a package starts only
   * after its release).
   */
  isEstimated?: boolean;
  /** Whether to check only for split brain (rule S1). The other rules test baton itself, not a cluster's design. */
  splitBrainOnly?: boolean;
  /** Whether to compute the skipped evaluations too (rule S23), which runs every state machine twice. */
  checkShortcuts?: boolean | undefined;
}

export function allInvariants(
  facts: ClusterFacts,
  { mild = false, isEstimated = false, splitBrainOnly = false, checkShortcuts = false }: InvariantOptions,
  voterHistory?: VoterHistory,
): Invariant[] {
  if (splitBrainOnly) return [new SingleOwnerInvariant(facts)];
  return [
    ...(isEstimated
      ? []
      : [
          new SingleOwnerInvariant(facts),
          new OwnerAnnouncesLastInvariant(facts),
          new OneScriptAtATimeInvariant(facts),
        ]),
    new StationaryAddressInvariant(facts),
    new MonotonicEpochInvariant(facts),
    new InvalidInputIgnoredInvariant(facts),
    new UnownedStateUntouchedInvariant(facts),
    new RoutesPreservedInvariant(facts),
    new MatchingConfigInvariant(facts),
    new HitlessRestartInvariant(facts),
    new HealthyTargetInvariant(facts),
    ...(facts.lab && voterHistory ? simulatorOnlyInvariants(facts, facts.lab, voterHistory) : []),
    new NoFlappingInvariant(facts),
    ...(checkShortcuts ? [new CheckedShortcutsInvariant(facts)] : []),
    ...(mild ? [new NoFalseFailoverInvariant(facts)] : []),
  ];
}

/**
 * Returns the invariants that need facts that only the simulator has: cables, disks, switch ports and whether any fault
 * is active.
 */
function simulatorOnlyInvariants(facts: ClusterFacts, lab: SimulatorLab, voterHistory: VoterHistory): Invariant[] {
  const hasVoters = facts.cluster.quorum !== 'none' && facts.cluster.packages.length > 0;
  const clients = new ClientExperience(facts, lab);
  return [
    new NoQuorumNoServiceInvariant(facts, lab),
    ...(facts.cluster.quorum === 'none'
      ? [new SplitBrainResolvesInvariant(facts), new ProbedTakeoverInvariant(facts, lab)]
      : []),
    ...(facts.cluster.fenceAgents.length > 0 ? [new FencedAfterSilenceInvariant(facts)] : []),
    new MacOnOnePortInvariant(facts),
    new TimelyNicFailoverInvariant(facts, lab),
    new NoFalseBlameInvariant(facts, lab),
    ...(facts.cluster.packages.length === 0 ? [new FaultLocatedInvariant(facts, lab)] : []),
    new LossyLinkLeftInvariant(facts, lab),
    new ReadyMeansSurvivesInvariant(facts, lab),
    new PlannedMoveInvariant(facts),
    new ConnectionOwnerInvariant(facts, lab),
    new LosslessMoveInvariant(facts, lab),
    new HealthCheckFailoverInvariant(facts, lab),
    new FailoverBackOffInvariant(facts),
    ...(facts.cluster.packages.some(hasRequiredCheck) ? [new RequiredCheckInvariant(facts, lab)] : []),
    ...(packagesWithPrograms(facts.cluster).length > 0
      ? [new ProgramOrderInvariant(facts, lab), new MonitorsRunInvariant(facts)]
      : []),
    ...(facts.cluster.packages.some(({ exclusive }) => exclusive)
      ? [
          new SingleMountInvariant(facts, lab),
          new SingleInstanceInvariant(facts, lab),
          new StrayProgramHandledInvariant(facts, lab),
        ]
      : []),
    new ConflictDetectedInvariant(facts, lab),
    new AvailabilityInvariant(facts, lab, voterHistory),
    new ForcedQuorumInvariant(facts, lab, voterHistory),
    ...(hasVoters ? [new OneHistoryInvariant(facts)] : []),
    new NoFalseDowntimeInvariant(facts, lab, clients),
    new OutageNoticedInvariant(facts, lab, clients),
    new NoNeedlessOutageInvariant(facts, lab, clients),
    new HostRestoredInvariant(facts, lab),
    ...(lab.network.router ? [new BestRouteInvariant(facts, lab.network.router)] : []),
    ...(lab.network.provider
      ? [
          new ClaimUnderLeaseInvariant(facts, lab),
          new RateLimitInvariant(facts),
          new ProviderMovesNothingInvariant(facts, lab),
          new ProviderAssignmentInvariant(facts, lab),
        ]
      : []),
    ...(lab.appliesFiles ? [new HitlessReconfigurationInvariant(facts)] : []),
    ...(lab.appliesFiles && hasVoters
      ? [new RevisionStoredByQuorumInvariant(facts), new ConfirmedChangeInvariant(facts, lab)]
      : []),
    ...(lab.hasLaterFile ? [new RejectedFileInvariant(facts, lab)] : []),
  ];
}
