/** Publishes this node's heartbeat header, and stores the headers that the peers send. */

import { memoizeByObject } from '../../../base/computed-once.js';
import { isDeepEqual, type DecisionInputs } from '../../../base/equality.js';
import { NEVER } from '../../../base/time.js';
import type { AcceptedHeartbeat } from '../../environment.js';
import type { HealthPort } from '../../health/membership-port.js';
import { decodeCapabilities, encodeCapabilities } from '../../wire/capabilities.js';
import { decodeHealthFlags, encodeHealthFlags, NO_HEALTH_FLAGS } from '../../wire/health-flags.js';
import { decodeHeartbeatHeader, encodeHeartbeatHeader, type HeartbeatHeader } from '../../wire/heartbeat-header.js';
import { PART_KIND } from '../../wire/part.js';
import { epochForNode } from '../moves/order.js';
import { compareVersions, type ClusterState } from '../replication/cluster-state.js';
import { mayActAsCoordinator } from '../replication/durable.js';
import { forgetChunksFrom } from '../replication/follower-state.js';
import {
  countDroppedInput,
  otherNodeNames,
  packageNames,
  clusterStateVersionInRecord,
  type MembershipState,
  type MembershipContextWithoutActions,
} from '../state.js';
import { headerWasBuilt } from './fitness-state.js';
import { localHealthFlags } from './node-fitness.js';

/**
 * Updates the header that this node sends with every heartbeat. Rule P1: it is built only from the state that is on
 * disk.
 */
export function publishHeartbeatHeader(context: MembershipContextWithoutActions, health: HealthPort): void {
  const { env, state } = context;
  const healthFlags = localHealthFlags(env, state);
  if (state.durable === null) {
    // A new voter whose disk cannot be written has no stored state, so it can report only its health flags.
    if (healthFlags.cannotStore) health.setRecurringParts(encodeHealthFlags(healthFlags));
    return;
  }
  const { storageId, term } = state.durable;
  const role = mayActAsCoordinator(context) ? state.election.role : 'follower';
  const version = clusterStateVersionInRecord(state.durable);
  const { cannotStore, losesLease, outlastsLease = false, asksForTime = false } = healthFlags;
  const facts: DecisionInputs = [
    storageId,
    term,
    role,
    version,
    state.departure.isLeaving,
    cannotStore,
    losesLease,
    outlastsLease,
  ];
  if (asksForTime) facts.push('restart');
  if (healthFlags.cannotNotify) facts.push('notify');
  if (healthFlags.seeksRole) facts.push('role');
  if (healthFlags.needsDepartingVotes) facts.push('votes');
  if (healthFlags.failedTests) facts.push(...healthFlags.failedTests);
  if (healthFlags.strandedNets) facts.push(...healthFlags.strandedNets);
  if (healthFlags.newcomerForS !== undefined) facts.push('newcomer', healthFlags.newcomerForS);
  if (healthFlags.missingRoutes) facts.push(healthFlags.missingRoutes);
  if (healthFlags.refusals) facts.push(healthFlags.refusals);
  if (healthFlags.isolation) facts.push('isolation', healthFlags.isolation);
  if (state.relays.kernelError !== undefined) facts.push('no relay');
  for (const name in env.jobs) {
    const { state: as, epoch, held, isBusy = false, isUnclean = false, failure = null, provider } = env.jobs[name]!;
    facts.push(name, as, epoch, held, isBusy, isUnclean, failure);
    if (provider) facts.push(provider);
  }
  if (isDeepEqual(facts, state.fitness.headerInputs)) return;
  headerWasBuilt(state.fitness, facts);
  const header: HeartbeatHeader = {
    storageId,
    term,
    role,
    version,
    leaving: state.departure.isLeaving,
    jobs: env.jobs,
  };
  health.setRecurringParts([
    encodeHeartbeatHeader(header, packageNames(env)),
    encodeCapabilities(env.version, state.relays.kernelError !== undefined),
    ...encodeHealthFlags(healthFlags),
  ]);
}

export function initialMembershipPeer(): MembershipState['peers'][string] {
  const never = { heardAt: NEVER, otherFileAt: NEVER, aliveAt: NEVER, steadyAt: NEVER };
  return {
    health: 'unheard',
    header: null,
    healthFlags: NO_HEALTH_FLAGS,
    capabilities: null,
    incarnation: '',
    ...never,
  };
}

/** Copies the peers' health from the health stage. Returns the nodes that have just announced that they are stopping. */
export function syncPeerHealthAndListLeaving(
  { env, state }: MembershipContextWithoutActions,
  health: HealthPort,
): string[] {
  const gone: string[] = [];
  for (const name of otherNodeNames(env)) {
    const current = health.peerInfo(name);
    const known = (state.peers[name] ??= initialMembershipPeer());
    if (current.health === 'left' && known.health !== 'left') gone.push(name);
    const isBack = current.health === 'alive' && known.health !== 'alive' && known.health !== 'suspect';
    if (isBack || current.incarnation !== known.incarnation) known.aliveAt = state.now;
    // A pause of this daemon does not make the peer suspect, but the peer had nothing to answer in that time.
    const hadGap = known.health !== 'alive' || current.heardAt - known.heardAt > env.cluster.timing.nodeTimeoutMs / 2;
    if (current.health === 'alive' && hadGap) known.steadyAt = state.now;
    known.health = current.health;
    known.heardAt = current.heardAt;
    known.otherFileAt = current.otherFileAt;
    if (current.incarnation !== known.incarnation) {
      known.incarnation = current.incarnation;
      known.header = null;
      delete known.headerSequence;
      known.healthFlags = NO_HEALTH_FLAGS;
      known.capabilities = null;
      forgetChunksFrom(state.follower, name);
    }
  }
  return gone;
}

/** Returns whether every peer's health is the same as in this stage's last step. */
export function isPeerHealthUnchanged({ env, state }: MembershipContextWithoutActions, health: HealthPort): boolean {
  for (const name of otherNodeNames(env)) if (state.peers[name]?.health !== health.peerInfo(name).health) return false;
  return true;
}

/**
 * Caches decoded heartbeat headers by object identity. Many heartbeats carry the same header, which arrives as the same
 * object unless it was encrypted on the way.
 */
const decodeHeaderCached = memoizeByObject(decodeHeartbeatHeader);

export function handleHeartbeatHeader(
  { env, state }: MembershipContextWithoutActions,
  heartbeat: AcceptedHeartbeat,
): void {
  const part = heartbeat.parts.find(({ kind }) => kind === PART_KIND.header);
  const peer = state.peers[heartbeat.node];
  // A heartbeat that another has overtaken would turn the peer's state back.
  if (peer === undefined || heartbeat.sequence < (peer.headerSequence ?? 0)) return;
  const healthFlags = decodeHealthFlags(heartbeat.parts);
  if (part !== undefined || healthFlags !== NO_HEALTH_FLAGS) peer.healthFlags = healthFlags;
  if (part === undefined) return;
  peer.headerSequence = heartbeat.sequence;
  peer.capabilities = decodeCapabilities(heartbeat.parts);
  const header = decodeHeaderCached(part, packageNames(env));
  if (header === null) countDroppedInput(state, 'standing-malformed');
  else peer.header = withOmittedEpochs(header, heartbeat.node, state.record.document);
}

/**
 * Fills in the epochs for which the header had no room. A node that has stored a placement reports on that placement,
 * because it forgets the failure of an earlier one as soon as it learns of the new one.
 */
function withOmittedEpochs(header: HeartbeatHeader, node: string, clusterState: ClusterState | null): HeartbeatHeader {
  for (const name in header.jobs) {
    const job = header.jobs[name]!;
    if (job.epoch !== null || (job.state === 'halted' && !job.failure)) continue;
    const epoch = epochForNode(clusterState?.placements[name], node);
    if (epoch !== null && compareVersions(epoch, header.version) <= 0) job.epoch = epoch;
  }
  return header;
}
