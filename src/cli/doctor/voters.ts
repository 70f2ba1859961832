/**
 * Diagnoses voting for `baton doctor`: what this node is waiting for if there is no quorum, and whether it has a vote
 * itself.
 */

import type { Cluster } from '../../base/cluster.js';
import { findPeerKeyOrConfigMismatchAlarm } from '../../core/health/sessions/ignored-peers.js';
import { ARBITER_VOTER_NAME } from '../../core/membership/replication/cluster-state.js';
import type { MembershipStatus, NodeStatus } from '../../core/status.js';
import type { Diagnosis } from './diagnosis.js';
import type { HostFacts } from './host-facts.js';
import { describeSignsOfSilentPeer } from './peers.js';

/** Returns whether another node is running although this node accepts no heartbeats from it. */
export function hasRunningButSilentPeer({ alarms }: NodeStatus): boolean {
  return findPeerKeyOrConfigMismatchAlarm(alarms) !== undefined;
}

/** Says how to restore the quorum. It advises against force if the probes show that a silent node is running. */
export function quorumAdvice(facts: HostFacts): string {
  const sign = describeSignsOfSilentPeer(facts);
  if (sign !== undefined) {
    return `Do not force the cluster to start, because another node is running and that could cause a split brain. Restore contact with it first: ${sign}`;
  }
  const { alarms, membership } = facts.daemon!.status;
  const arbiter = alarms.find(
    ({ what }) =>
      what === 'arbiter-foreign' ||
      (what === 'arbiter-unreachable' && membership?.awaited?.join() === ARBITER_VOTER_NAME),
  );
  return arbiter === undefined
    ? 'Bring the missing nodes back online (see docs/operating/troubleshooting.md). Only if you are certain that they are powered off, run: baton cluster run --force'
    : `Fix the arbiter first: ${arbiter.text}`;
}

export function diagnoseVoters({ cluster, daemon }: HostFacts): Diagnosis[] {
  const membership = daemon?.status.membership;
  if (!daemon || daemon.shadow || !membership?.quorum) return [];
  const { hasVote, coordinator, previousVoters } = membership;
  const { node, halted } = daemon.status;
  if (previousVoters !== undefined) {
    return [
      {
        what: 'voters',
        severity: 'note',
        text: `a voter is being added or removed. Until that is complete, quorum also needs a majority of the previous voters (${previousVoters.join(', ')})`,
        fix: 'Wait a few seconds, then run: baton status',
      },
    ];
  }
  if (hasVote) return diagnoseTwoVoters(cluster, membership);
  const isGivenUp = halted.includes(node);
  const text = isGivenUp
    ? 'this node has no vote, and may have been removed from the cluster'
    : 'this node has no vote yet';
  const fix = isGivenUp
    ? `If the removal was intended, stop batond on this node. To add the node back, run: baton node run ${node}`
    : `The coordinator normally adds a new voter within seconds. If it does not, run on ${coordinator ?? 'the coordinator'}: baton why ${node}`;
  return [{ what: 'voters', severity: 'warning', text, fix }];
}

/**
 * Warns that a cluster with two voters needs both of them, which an operator should know before stopping one
 * permanently.
 */
function diagnoseTwoVoters({ quorum }: Cluster, { voters }: MembershipStatus): Diagnosis[] {
  if (quorum === 'none' || voters.length !== 2) return [];
  const text = `${voters.join(' and ')} are the only voters, so all packages go down if either of them stops`;
  const fix =
    'Add an arbiter (tie-breaker) or a third node. Before you shut down a node permanently, run "baton node halt" and then "baton node remove" for it.';
  return [{ what: 'voters', severity: 'note', text, fix }];
}
