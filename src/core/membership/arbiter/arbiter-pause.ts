/**
 * Lets a coordinator that lost its majority during a pause of the arbiter continue in the same term (rule A11). It steps
 * down as usual, so that it keeps no other node from campaigning, but remembers what it knew as coordinator. Resuming is
 * as safe as the end of a stall: the term has no other coordinator, and every lease still needs new acknowledgments.
 */

import { majorityLeaseEnd, resumeAsCoordinator } from '../elections/role.js';
import { ARBITER_VOTER_NAME, compareVersions } from '../replication/cluster-state.js';
import { mayActAsCoordinator } from '../replication/durable.js';
import {
  clusterStateVersionInRecord,
  selfVoterKey,
  type ArbiterState,
  type CoordinatorState,
  type MembershipContextWithoutActions,
  type VoterKey,
} from '../state.js';
import { isQuorum } from '../voters/quorum.js';

/**
 * Remembers the coordinator's state when its majority lease expires. A coordinator that has had no majority since it was
 * elected or resumed does not resume, or an arbiter that can only be read would let it remain coordinator.
 */
export function suspendOffice({ env, state }: MembershipContextWithoutActions, coordinator: CoordinatorState): void {
  const { arbiter, record, contact } = state;
  if (arbiter === null || majorityLeaseEnd(env, state, coordinator) <= coordinator.since) return;
  const version = clusterStateVersionInRecord(record);
  arbiter.suspended = {
    election: coordinator,
    term: record.term,
    version,
    silentSince: contact.silentSince,
    digest: env.cluster.digest,
  };
}

/** Returns whether this node has stepped down, and has since seen no other term, state, coordinator or configuration. */
export function hasSuspendedOffice({ env, state }: MembershipContextWithoutActions): boolean {
  const { arbiter, record, contact, election } = state;
  const suspended = arbiter?.suspended;
  if (suspended === undefined || election.role === 'coordinator' || suspended.term !== record.term) return false;
  if (compareVersions(suspended.version, clusterStateVersionInRecord(record)) !== 0) return false;
  return suspended.silentSince === contact.silentSince && suspended.digest === env.cluster.digest;
}

/** Resumes if possible. The caller has already adopted any higher term or newer state from the arbiter's answer. */
export function resumeOffice(context: MembershipContextWithoutActions, arbiter: ArbiterState): void {
  const { state } = context;
  const coordinator = hasSuspendedOffice(context) ? arbiter.suspended!.election : null;
  delete arbiter.suspended;
  if (coordinator === null || !mayActAsCoordinator(context)) return;
  const isPresent = (voter: VoterKey): boolean => {
    const [name = '', storageId] = voter.split('/');
    if (name === ARBITER_VOTER_NAME) return storageId === arbiter.storageId;
    return voter === selfVoterKey(context) || state.peers[name]?.health === 'alive';
  };
  if (!isQuorum(state.record.document!.voters, isPresent)) return;
  resumeAsCoordinator(context, coordinator);
}
