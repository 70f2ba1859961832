/**
 * Makes every node run the newest revision that it knows to be committed. A node learns of a revision from any other
 * node's report, whichever configuration that node runs, so a node that was offline catches up by the same mechanism as
 * all others.
 *
 * Safety does not depend on this file: a node that activates a configuration in a way that its cluster state does not
 * show has no lease (rule F3).
 */

import {
  compareRevisions,
  runsRevision,
  type ConfigChangeImpact,
  type Revision,
  type RunningConfig,
} from '../../base/configured/revision.js';
import { isDeepEqual } from '../../base/equality.js';
import type { Ms } from '../../base/time.js';
import type { NodeEnvironment } from '../environment.js';
import { setRecurringPart, sendToPeer } from '../health/health.js';
import { suspendedRevision } from '../membership/leases/lease-config.js';
import * as membership from '../membership/membership.js';
import { gaveUpFetchingRevision } from '../membership/peers/fitness-state.js';
import { isBoundToQuorum } from '../membership/voters/quorum-switch.js';
import { clearAlarm, logEvent, raiseAlarm } from '../reporting/journal.js';
import { firstMonitorsOf } from '../takeover/program/trial-monitor.js';
import { hasReleasedOldConfigResources } from '../takeover/takeover.js';
import { PART_KIND } from '../wire/part.js';
import { encodeRevisionReport, type RevisionReport } from '../wire/revision-report.js';
import { loadConfigText } from './config-transfer.js';
import { reachablePeers, saveRunningConfig, type ReconfigContext } from './state.js';

/**
 * A coordinator grants no leases while it cannot fetch the configuration named in the cluster state. After this many
 * `nodeTimeout` periods it serves with its older file (rule F15).
 */
const FETCH_GIVE_UP_TIMEOUTS = 5;

/** Rule F7: returns how long a node keeps a configuration on probation while it has no coordinator. */
function noCoordinatorLimitMs({ cluster }: NodeEnvironment): Ms {
  const { nodeTimeoutMs } = cluster.timing;
  return Math.max(5000, 2 * nodeTimeoutMs);
}

export function recordCommittedRevision(context: ReconfigContext, revision: Revision, isOnProbation: boolean): void {
  context.state.known = { revision, isOnProbation, at: context.now };
}

/** Handles a peer's revision report. Returns whether it contained new information. */
export function handleRevisionReport(context: ReconfigContext, node: string, report: RevisionReport): boolean {
  const { state } = context;
  const before = state.peerReports[node];
  const order = compareRevisions(report.revision, state.known?.revision);
  // Ignore an older revision, because heartbeats can be reordered. A node that has lost its state directory sends no
  // report at all.
  if (before !== undefined && compareRevisions(report.revision, before.revision) < 0) return false;
  state.peerReports[node] = report;
  const hasTaken = report.runs && (before?.runs !== true || compareRevisions(report.revision, before.revision) > 0);
  if (hasTaken && runsRevision(state.file, report.revision)) {
    membership.resendClusterStateToNode(context.membership, context.now, node);
  }
  if (state.file.isUnshared && !state.isTaking && compareRevisions(report.revision, state.file.revision) === 0) {
    const { isUnshared: _, ...shared } = state.file;
    saveRunningConfig(context, shared);
  }
  if (order > 0) recordCommittedRevision(context, report.revision, report.isOnProbation);
  else if (order === 0 && report.runs && !report.isOnProbation) state.known!.isOnProbation = false;
  return order > 0 || !isDeepEqual(before, report);
}

/**
 * Activates the newest committed revision, and ends or rolls back its probation on this node. Returns whether work
 * remains.
 */
export function activateCommittedRevision(context: ReconfigContext): boolean {
  const { env, state, now, takeover, membership: membershipState } = context;
  const { known, file } = state;
  if (known === null || state.isTaking || takeover.stopping !== null) return state.isTaking;
  const clusterState = membership.storedClusterState(membershipState);
  const hasQuorum = clusterState !== null && membership.hasQuorum({ env, state: membershipState, now });
  const hasQuorumForConfig = hasQuorum && clusterState.digest === env.cluster.digest;
  // A node that rolled back on its own can learn from the arbiter alone that the revision passed its probation.
  const isInformed =
    hasQuorumForConfig || (hasQuorum && file.departs === 'went-back' && clusterState.file !== undefined);
  // Fall back to the newest known revision, because a stored cluster state may not name one.
  const applied = clusterState?.file ?? known.revision;
  if (
    membershipState.kind === 'off' ||
    (isInformed && compareRevisions(applied, known.revision) === 0 && !clusterState.file?.trial)
  ) {
    known.isOnProbation = false;
  }
  if (hasQuorumForConfig) state.ledAt = now;
  if (isBehind(context)) return activateKnownRevision(context, known);
  if (file.fallback === undefined || file.leftWith !== undefined) return false;
  if (known.isOnProbation) return rollBackIfNoCoordinator(context, file.fallback);
  const { id, revision, origin, isUnshared } = file;
  saveRunningConfig(context, { id, revision, ...(origin && { origin }), ...(isUnshared && { isUnshared }) });
  logEvent(context, { event: 'file', to: 'kept', cause: 'trial-passed', evidence: { number: known.revision.number } });
  return false;
}

/**
 * Returns whether this node has to activate the newest known revision. A manually edited file is kept until the next
 * revision. A node that rolled back on its own must catch up if the revision passed probation without it.
 */
function isBehind({ state: { known, file } }: ReconfigContext): boolean {
  const { revision, isOnProbation, isWanted } = known!;
  if (compareRevisions(revision, file.leftWith) === 0) return false;
  if (compareRevisions(revision, file.revision) > 0) return true;
  return file.departs !== undefined && (isWanted === true || (file.departs === 'went-back' && !isOnProbation));
}

function activateKnownRevision(
  context: ReconfigContext,
  { revision, isOnProbation, at }: NonNullable<ReconfigContext['state']['known']>,
): boolean {
  const { env, state, now, membership: membershipState } = context;
  const { id, number } = revision;
  if (id === state.file.id) {
    saveRunningConfig(context, { id, revision, ...revisionOrigin(context, revision) });
    logConfigActivated(context);
    return true;
  }
  const peers = reachablePeers(context);
  const sources = peers.filter((node) => state.peerReports[node]?.runs && state.peerReports[node].revision.id === id);
  const reading = loadConfigText(context, id, sources.length > 0 ? sources : peers);
  const change = reading?.change ?? null;
  if (change === null) {
    if (state.texts[id]?.is === 'being-read') return true;
    const isOverdue = now - at >= FETCH_GIVE_UP_TIMEOUTS * env.cluster.timing.nodeTimeoutMs;
    if (isOverdue) gaveUpFetchingRevision(membershipState.fitness, revision);
    const facts = { revision: number, problems: reading?.problems ?? null };

    if (compareRevisions(suspendedRevision(env, membershipState), revision) === 0) {
      clearAlarm(context, 'file-not-taken');
      raiseAlarm(context, 'file-outdated', 'file-outdated', facts);
    } else if (isOverdue) {
      clearAlarm(context, 'file-outdated');
      raiseAlarm(context, 'file-not-taken', 'file-not-taken', facts);
    }
    return true;
  }
  if (!change.nodes.includes(env.self.name)) {
    saveRunningConfig(context, { ...state.file, leftWith: revision });
  }
  // Delay a restart until the peers have learned of the revision, because they may not understand this node afterwards.
  else if (!change.restarts || now >= at + 2 * env.cluster.timing.heartbeatMs) {
    requestActivation(
      context,
      { id, revision, ...revisionOrigin(context, revision), ...(isOnProbation && { fallback: state.file.id }) },
      change,
    );
  }
  return true;
}

function revisionOrigin(context: ReconfigContext, revision: Revision): Pick<RunningConfig, 'origin' | 'isUnshared'> {
  const { cluster, self } = context.env;
  const applied = membership.storedClusterState(context.membership)?.file;
  if (applied === undefined || compareRevisions(applied, revision) !== 0) return {};
  const { by, cause, why } = applied;
  const isUnshared = by === self.name && cluster.nodes.length > 1 && reachablePeers(context).length === 0;
  return { origin: { by, cause, ...(why !== undefined && { why }) }, ...(isUnshared && { isUnshared }) };
}

/**
 * Rule F7: rolls back locally if there has been no coordinator for too long. If the new configuration broke the quorum,
 * no node can commit the rollback.
 */
function rollBackIfNoCoordinator(context: ReconfigContext, fallback: string): boolean {
  const { env, state, now } = context;
  if (now - state.ledAt < noCoordinatorLimitMs(env)) return true;
  const change = loadConfigText(context, fallback, reachablePeers(context))?.change;
  // Rule F12: the peer may already follow the quorum.
  if (change?.quorum === 'ends' && isBoundToQuorum(env, membership.storedClusterState(context.membership))) return true;
  if (change) requestActivation(context, { id: fallback, revision: state.file.revision, departs: 'went-back' }, change);
  return true;
}

function requestActivation(
  { state, out }: ReconfigContext,
  file: RunningConfig,
  { restarts }: ConfigChangeImpact,
): void {
  state.isTaking = true;
  out.push({ kind: 'take-file', file, restarts });
}

export function logConfigActivated(context: ReconfigContext): void {
  const { revision, departs, fallback, origin } = context.state.file;
  const { by, cause, why } = origin ?? {};
  const evidence = { number: revision?.number, ...(by && { by }), ...(why && { why }) };
  const to = departs !== undefined ? 'going-back' : fallback === undefined ? 'taken' : 'on-trial';
  logEvent(context, {
    event: 'file',
    to,
    cause: departs !== undefined ? 'no-coordinator' : (cause ?? 'heard'),
    evidence,
  });
  for (const key of ['file-not-taken', 'file-outdated', 'file-stays'] as const) clearAlarm(context, key);
}

/**
 * Updates this node's revision report, and sends it immediately if it changed. Returns whether the report is expected
 * to change again.
 */
export function publishRevisionReport(context: ReconfigContext): boolean {
  const { env, state, now, out, health, takeover, membership: membershipState } = context;
  const { known, file } = state;
  if (file.leftWith === undefined) clearAlarm(context, 'node-removed');
  else raiseAlarm(context, 'node-removed', 'node-removed', { revision: file.leftWith.number });
  if (known === null) return false;
  const runsKnownRevision = runsRevision(file, known.revision);
  const isClear =
    runsKnownRevision && hasReleasedOldConfigResources(env, takeover, membership.storedClusterState(membershipState));
  const { trial } = membership.storedClusterState(membershipState)?.file ?? {};
  const watched =
    runsKnownRevision && file.fallback !== undefined
      ? (trial?.packages ?? []).filter((it) => it in takeover.programs)
      : [];
  const monitors = firstMonitorsOf(env, takeover.programs, watched);
  const report = {
    revision: known.revision,
    runs: runsKnownRevision,
    isClear,
    isOnProbation: known.isOnProbation,
    ...(monitors && { monitors }),
  };
  if (!isDeepEqual(state.ownReport, report)) {
    state.ownReport = report;
    setRecurringPart(health, PART_KIND.revision, encodeRevisionReport(report));
    const leads = membershipState.election.role === 'coordinator' || membershipState.kind === 'off';
    const listeners = reachablePeers(context).filter((node) => leads || node === membershipState.contact.coordinator);
    for (const node of listeners) sendToPeer(env, health, now, node, [], out, true);
  }
  return runsKnownRevision && (!isClear || watched.length > 0);
}
