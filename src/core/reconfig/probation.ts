/**
 * Lets the coordinator drive a configuration change to completion (rules F2, F5, F6). Each step is committed to the
 * cluster state, so that the next coordinator can continue from there.
 *
 *   committed ──all nodes stored it──▶ announced ──old configuration no longer serves──▶ addresses released
 *   addresses released ──healthy for a while, and each changed program has passed its monitor──▶ finished
 *                      └─not healthy within 10 s──▶ rolled back
 */

import { compareRevisions, runsRevision } from '../../base/configured/revision.js';
import { isDeepEqual } from '../../base/equality.js';
import type { Ms } from '../../base/time.js';
import type { NodeEnvironment } from '../environment.js';
import { hasStoredVersion } from '../membership/elections/role.js';
import { localConfigDigestAndLeaseExpiry, withoutRemovedPackages } from '../membership/leases/lease-config.js';
import * as membership from '../membership/membership.js';
import {
  compareVersions,
  type AppliedRevision,
  type ClusterState,
  type OperatorOverrides,
} from '../membership/replication/cluster-state.js';
import { latestPossibleLeaseExpiry } from '../membership/replication/coordinator-progress.js';
import { otherNodeNames, replyTimeoutMs, type CoordinatorState } from '../membership/state.js';
import { isSwitchingToQuorum, whyQuorumIsNotReady } from '../membership/voters/quorum-switch.js';
import { withPackageOverride } from '../placement/candidates/eligibility.js';
import { isDisabledByFailure } from '../placement/policies/failed-programs.js';
import { logEvent, raiseAlarm } from '../reporting/journal.js';
import type { RevisionReport } from '../wire/revision-report.js';
import { recordCommittedRevision } from './activation.js';
import { loadConfigText } from './config-transfer.js';
import { trackPlannedMoves, isInPlannedMove, isInUnhurriedStop, probationPausedMs } from './planned-moves.js';
import {
  failoverCountsOf,
  isClusterStateSettled,
  isPackageRunningOnOwner,
  findConfigChangeBlocker,
  proposeRevision,
} from './proposal.js';
import { isNodeReachable, reachablePeers, type ReconfigContext, type RevisionProbationState } from './state.js';
import { beginValidation, advanceValidation } from './validation.js';

/**
 * The time allowed for the previous configuration text to reach all nodes. The rollback then proceeds without the nodes
 * that have not read it.
 */
const ROLLBACK_VALIDATION_MS: Ms = 3000;

/** Returns the time within which the cluster must become healthy under a new configuration. */
export function configProbationTimeoutMs({ cluster }: NodeEnvironment): Ms {
  return Math.max(10_000, 4 * cluster.timing.nodeTimeoutMs);
}

/** Returns how long the cluster must then stay healthy, which is longer than it takes to declare a node lost. */
function requiredHealthyMs({ cluster }: NodeEnvironment): Ms {
  return 1.5 * cluster.timing.nodeTimeoutMs;
}

export function coordinateConfigChange(context: ReconfigContext): void {
  const { env, state, now, membership: membershipState } = context;
  const { election } = membershipState;
  const applied = membership.storedClusterState(membershipState)?.file;
  if (election.role !== 'coordinator' || applied === undefined) {
    state.committedAt = state.watch = null;
  } else if (compareRevisions(applied, state.known?.revision) > 0) {
    announceCommitted(context, election, applied);
  } else if (applied.before === undefined) {
    state.watch = null;
  } else if (runsRevision(state.file, applied)) {
    if (state.watch?.number !== applied.number || state.watch.term !== membershipState.record.term) {
      state.watch = {
        number: applied.number,
        term: membershipState.record.term,
        since: now,
        wellSince: null,
        hasPassed: false,
        back: null,
      };
    }
    const clusterState = membership.changeableClusterState(env, membershipState, now);
    if (clusterState !== null && applied.barred !== undefined) {
      releaseAddressHold(context, election, clusterState, state.watch);
    } else if (clusterState !== null) {
      evaluateProbation(context, clusterState, state.watch);
    }
  }
}

/**
 * Rule F2: announces a committed revision. A node that learns of it without the matching cluster state loses its lease
 * (rule F3), so live nodes first get a moment to store that state.
 */
function announceCommitted(context: ReconfigContext, coordinator: CoordinatorState, applied: AppliedRevision): void {
  const { env, state, now, membership: membershipState } = context;
  if (
    coordinator.committed.term !== membershipState.record.term ||
    compareVersions(coordinator.committed, applied.since) < 0
  ) {
    return;
  }
  state.committedAt ??= now;
  const isAwaited = (node: string): boolean =>
    membershipState.peers[node]?.health === 'alive' && !hasStoredVersion(coordinator, node, applied.since);
  if (otherNodeNames(env).some(isAwaited) && now < state.committedAt + replyTimeoutMs(env)) return;
  state.committedAt = null;
  const { number, since, id, trial } = applied;
  recordCommittedRevision(context, { number, since, id }, trial !== undefined);
}

/**
 * Rule F5: releases the addresses that change owner, once no node can still serve under the previous configuration.
 * Removed nodes no longer report, so their leases have to expire.
 */
function releaseAddressHold(
  context: ReconfigContext,
  coordinator: CoordinatorState,
  clusterState: ClusterState,
  { since }: RevisionProbationState,
): void {
  const { env, now, out, membership: membershipState } = context;
  const isOver = now >= Math.max(coordinator.oldLeasesEnd, since + membership.maxLeaseExpiryMs(env, clusterState));
  const nodes = new Set([...otherNodeNames(env), ...Object.keys(coordinator.leaseBounds)]);
  const isSilent = (node: string): boolean =>
    hasLeftPreviousConfig(context, node) || now >= latestPossibleLeaseExpiry(coordinator, node);
  const areAll =
    now >= coordinator.oldLeasesEnd && hasLeftPreviousConfig(context, env.self.name) && [...nodes].every(isSilent);
  if (!isOver && !areAll) return;
  const file = { ...clusterState.file! };
  delete file.barred;
  delete file.restores;
  delete file.restoredFailovers;
  const overrides = withoutFailuresOfRejectedFile(clusterState);
  const next = withoutRemovedNodes(env, withoutRemovedPackages(env, { ...clusterState, orders: overrides, file }));
  membership.proposeClusterState(env, membershipState, now, next, 'bar-lifted', out);
}

/**
 * Rule F6: forgets the failures that the rejected configuration caused, and enables the packages that they disabled. If
 * that happened with the rollback itself, a node that had not switched yet could run the faulty program again.
 */
function withoutFailuresOfRejectedFile(clusterState: ClusterState): OperatorOverrides {
  const { restores = [], restoredFailovers } = clusterState.file!;
  return restores.reduce(
    (overrides, name) =>
      withPackageOverride(overrides, name, {
        failovers: restoredFailovers?.[name]?.failovers,
        probeFailovers: restoredFailovers?.[name]?.probeFailovers,
        resets: (overrides.packages[name]?.resets ?? 0) + 1,
        ...(isDisabledByFailure({ clusterState }, name) && { enabled: true }),
      }),
    clusterState.orders,
  );
}

/**
 * Drops the orders and fence records of removed nodes, so that a node that is later added under the same name starts
 * without them.
 */
function withoutRemovedNodes({ cluster }: NodeEnvironment, clusterState: ClusterState): ClusterState {
  const stays = (node: string): boolean => cluster.nodes.some(({ name }) => name === node);
  const { orders: overrides, fences } = clusterState;
  return {
    ...clusterState,
    orders: {
      ...overrides,
      haltedNodes: overrides.haltedNodes.filter(stays),
      removedNodes: overrides.removedNodes.filter(stays),
    },
    ...(fences && { fences: Object.fromEntries(Object.entries(fences).filter(([node]) => stays(node))) }),
  };
}

/** Returns the node's report if it is about the revision that this node runs. */
function reportOf({ env, state }: ReconfigContext, node: string): RevisionReport | undefined {
  const report = node === env.self.name ? state.ownReport : state.peerReports[node];
  return report && compareRevisions(report.revision, state.file.revision) === 0 ? report : undefined;
}

function hasLeftPreviousConfig(context: ReconfigContext, node: string): boolean {
  return reportOf(context, node)?.isClear === true;
}

function evaluateProbation(context: ReconfigContext, clusterState: ClusterState, watch: RevisionProbationState): void {
  const { env, now } = context;
  const { trial } = clusterState.file!;
  if (watch.back !== null) return rollBack(context, clusterState, watch.back);
  trackPlannedMoves(context, clusterState, watch);
  const problem = trial === undefined ? null : findHealthProblem(context, clusterState, trial, watch);
  watch.wellSince = problem === null ? (watch.wellSince ?? now) : null;
  const withMonitors = (result: 'pending' | 'failed'): string | undefined =>
    trial?.nodes.find((node) => isNodeReachable(context, node) && reportOf(context, node)?.monitors === result);
  const failedOn = watch.hasPassed ? undefined : withMonitors('failed');
  if (failedOn !== undefined) {
    return fail(context, watch, `a program on ${failedOn} failed its monitor with the new configuration`);
  }
  if (
    watch.wellSince !== null &&
    withMonitors('pending') === undefined &&
    (trial === undefined || now - watch.wellSince - probationPausedMs(watch, now) >= requiredHealthyMs(env))
  ) {
    watch.hasPassed = true;
  }
  if (!watch.hasPassed) {
    const timeoutMs = configProbationTimeoutMs(env);
    if (problem === null || now - watch.since < timeoutMs) return;
    const busy = busyPackages(context, clusterState);
    // A package whose planned stop has used up the time must still get its turn to start on the next node.
    if (busy.some((name) => isInUnhurriedStop(clusterState, name))) watch.stoppingAt = now;
    if (busy.length === 0 && now - (watch.stoppingAt ?? watch.since) >= timeoutMs) fail(context, watch, problem);
  } else if (trial?.confirmMs !== undefined) {
    if (now - watch.since >= trial.confirmMs) fail(context, watch, 'the new configuration was not confirmed in time');
  } else {
    finishChange(context, clusterState, watch);
  }
}

function findHealthProblem(
  context: ReconfigContext,
  clusterState: ClusterState,
  trial: NonNullable<AppliedRevision['trial']>,
  watch: RevisionProbationState,
): string | null {
  const { env, now, membership: membershipState } = context;
  for (const node of trial.nodes) {
    const {
      health: is,
      answers,
      isRestarting,
      leaving,
    } = membership.buildCoordinatorViewOfNode(env, membershipState, now, node);
    if (isRestarting) return `batond on ${node} was restarting`;
    // A node that was told to stop says nothing about the configuration. A new quorum still needs it (rule F11).
    if (leaving) continue;
    if (is !== 'alive' || !answers) return `${node} was unreachable with the new configuration`;
    if (!hasLeftPreviousConfig(context, node)) return `${node} did not load the new configuration`;
  }
  const { election } = membershipState;
  if (election.role === 'coordinator' && isSwitchingToQuorum(env, clusterState)) {
    const unready = whyQuorumIsNotReady({ env, state: membershipState, now }, election);
    if (unready !== null) return unready;
  }
  const { clusterHalted, packages: overrides } = clusterState.orders;
  const isWanted = (name: string): boolean => !clusterHalted && !overrides[name]?.halted;
  const down = trial.packages.filter(
    (name) =>
      isWanted(name) &&
      !isPackageRunningOnOwner(context, clusterState, name) &&
      !isInPlannedMove(watch, name, now, configProbationTimeoutMs(env)),
  );
  return down.length === 0 ? null : `${down.join(', ')} did not run with the new configuration`;
}

/**
 * Returns the packages on probation of which a program is starting or stopping. The probation waits for those, because
 * the program has its own timeout.
 */
function busyPackages(
  { env, now, membership: membershipState }: ReconfigContext,
  { placements, file }: ClusterState,
): string[] {
  return file!.trial!.packages.filter((name) => {
    const node = placements[name]?.node;
    const owner = node == null ? null : membership.buildCoordinatorViewOfNode(env, membershipState, now, node);
    return owner?.health === 'alive' && owner.jobs[name]?.isBusy === true;
  });
}

function fail(context: ReconfigContext, watch: RevisionProbationState, why: string): void {
  watch.back = { why, validation: null };
  logEvent(context, {
    event: 'file',
    to: 'going-back',
    cause: 'trial-failed',
    evidence: { number: watch.number, why },
  });
}

/**
 * Ends the configuration change. The cluster state keeps the longer of the old and new lease expiry times until every
 * lease of the previous configuration has expired.
 */
function finishChange(context: ReconfigContext, clusterState: ClusterState, { since }: RevisionProbationState): void {
  const { env, now, out, membership: membershipState } = context;
  if (now < since + membership.maxLeaseExpiryMs(env, clusterState)) return;
  const file = { ...clusterState.file! };
  delete file.before;
  delete file.trial;
  membership.proposeClusterState(
    env,
    membershipState,
    now,
    { ...clusterState, ...localConfigDigestAndLeaseExpiry(env), file },
    'trial-passed',
    out,
  );
}

/** Rolls back by committing the previous configuration as a new revision, under the same rules as any other change. */
function rollBack(
  context: ReconfigContext,
  clusterState: ClusterState,
  back: NonNullable<RevisionProbationState['back']>,
): void {
  const { env, state, now } = context;
  const { before, number, trial } = clusterState.file!;
  // Prefer this node's own copy of the previous configuration, because the earlier coordinator and its copy may be
  // gone. The two copies differ at most in comments.
  const own = state.file.fallback === undefined ? undefined : loadConfigText(context, state.file.fallback, []);
  if (own === null) return;
  const id = own?.change?.digest === before!.digest ? state.file.fallback! : before!.id;
  back.validation ??= beginValidation(context, id, false, ROLLBACK_VALIDATION_MS);
  if (advanceValidation(context, back.validation) === null || !isClusterStateSettled(clusterState)) return;
  const change = loadConfigText(context, id, reachablePeers(context))?.change ?? null;
  const refusal =
    change === null ? 'no online node has a copy of it' : findConfigChangeBlocker(context, clusterState, change);
  if (refusal === null) {
    const { packages, failovers: restoredFailovers = {} } = trial!;
    const counts = failoverCountsOf(clusterState, packages);
    const restores = packages.filter(
      (name) =>
        !isPackageRunningOnOwner(context, clusterState, name) || !isDeepEqual(counts[name], restoredFailovers[name]),
    );
    const origin = { by: env.self.name, cause: 'went-back', why: back.why } as const;
    return proposeRevision(context, clusterState, id, change!, {
      ...origin,
      ...(restores.length > 0 && { restores, restoredFailovers }),
    });
  }
  // Postpone the rollback while a daemon is restarting, because a restart takes only a moment.
  if (clusterState.restarts !== undefined && now < back.validation.until + 2 * configProbationTimeoutMs(env)) return;
  raiseAlarm(context, 'file-stays', 'file-stays', { revision: number, why: back.why, refusal });
  finishChange(context, clusterState, state.watch!);
}
