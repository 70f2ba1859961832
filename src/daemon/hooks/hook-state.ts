/** Derives the state that a package's hooks receive from the node's state. Nothing here influences the state machine. */

import type { Package } from '../../base/cluster.js';
import type { HookState } from '../../base/model/hook.js';
import type { Node } from '../../core/node.js';
import { findFloatingAddressOn } from '../../core/takeover/floating/floating-interfaces.js';
import { hasReleasedAddresses } from '../connections/reset-conditions.js';

export type ObservedNode = Pick<Node, 'state' | 'cluster' | 'options' | 'healthFor'>;

export type HookCause =
  | 'serving'
  | 'not-serving'
  | 'lease-over'
  | 'net-down'
  | 'check-failed'
  | 'program-failed'
  | 'stop'
  | 'removed';

export interface CausedState {
  state: HookState;
  cause: HookCause;
}

/**
 * Returns the package's state on this node, or null if the hooks must be told nothing yet. `wasActive` is whether the
 * package was last known to be active here, and `isGraceOver` whether it has been out of service for too long to hide.
 */
export function currentHookState(
  node: ObservedNode,
  pkg: Package,
  wasActive: boolean,
  isGraceOver: boolean,
): CausedState | null {
  const { jobs, takeover, membership } = node.state;
  const job = jobs[pkg.name];
  // A node that stops goes straight to `stop`, although it first hands its packages over.
  if (job === undefined || !takeover.ready || takeover.stopping !== null) return null;
  if (job.state === 'running') {
    return isCutOff(node, pkg) ? { state: 'fault', cause: 'net-down' } : { state: 'active', cause: 'serving' };
  }
  const fault = findFault(node, pkg);
  if (!wasActive) {
    if (fault !== null) return fault;
    return node.healthFor(pkg).areRequiredChecksKnown ? { state: 'standby', cause: 'not-serving' } : null;
  }
  // The service must stay up for the connections that drain, and a restarted daemon must first resume the package.
  if (job.draining !== undefined || job.relay === 'outgoing' || job.state === 'starting') return null;
  if (takeover.floating.adopting.includes(pkg.name)) return null;
  if (job.state === 'halting' && !hasReleasedAddresses(node.state, pkg.name) && !isGraceOver) return null;
  if (fault !== null) return fault;
  const placement = membership.record.document?.placements[pkg.name];
  const mayResume = placement === undefined || (placement.state === 'run' && placement.node === node.options.node);
  if (!mayResume) return { state: 'standby', cause: 'not-serving' };
  return isGraceOver ? { state: 'standby', cause: 'lease-over' } : null;
}

/** Returns whether the package already runs on this host, for example under an earlier daemon or under keepalived. */
export function isPresentOnHost({ state, cluster, options }: ObservedNode, pkg: Package): boolean {
  if (state.jobs[pkg.name]?.state === 'running' || state.jobs[pkg.name]?.isUnreachable) return true;
  const self = cluster.nodes.find(({ name }) => name === options.node)!;
  return Object.values(state.host).some(({ nic, addresses }) =>
    addresses.some(({ local }) => findFloatingAddressOn({ cluster, self }, nic, local)?.package === pkg.name),
  );
}

function findFault(node: ObservedNode, pkg: Package): CausedState | null {
  const { isNetDown, failing } = node.healthFor(pkg);
  if (isNetDown) return { state: 'fault', cause: 'net-down' };
  // Every standby fails a leader check.
  if (failing?.required && !failing.leader) return { state: 'fault', cause: 'check-failed' };
  return node.state.jobs[pkg.name]!.failure ? { state: 'fault', cause: 'program-failed' } : null;
}

/**
 * Returns whether no client can reach a running package, because one of its networks has no link. A NIC that is only
 * silent does not count, because the package may still serve. Nor does anything count while an operator is at work.
 */
function isCutOff(node: ObservedNode, pkg: Package): boolean {
  const overrides = node.state.membership.record.document?.orders;
  if (overrides?.kept !== undefined || overrides?.locks?.[`package ${pkg.name}`] !== undefined) return false;
  return node.healthFor(pkg).hasLostLink;
}
