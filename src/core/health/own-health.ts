/** Summarizes this node's health as it concerns one package, for code that observes the state machine from outside. */

import type { HealthCheck, Package } from '../../base/cluster.js';
import { clientNetsByPackage } from '../../base/configured/client-nets.js';
import type { NodeEnvironment } from '../environment.js';
import type { HealthReason } from '../status.js';
import { checkResultOnNode, ownPriority, passesRequiredChecks } from './checks/check.js';
import { isNetUp } from './heartbeats/peer-messaging.js';
import type { HealthState } from './state.js';

export interface OwnPackageHealth {
  /** Whether one of the package's networks is down. */
  isNetDown: boolean;
  /** Whether no NIC of one of those networks has a link. A NIC that is only silent still has one. */
  hasLostLink: boolean;
  /** The most important failing check. */
  failing: HealthCheck | null;
  /** Whether every required check has a result, or one of them has failed. */
  areRequiredChecksKnown: boolean;
  /** The effective priority, or null if the package has no `nodePriorities`. */
  priority: number | null;
}

const LINK_FAILURES: readonly (HealthReason | undefined)[] = ['carrier', 'admin', 'missing'];

export function ownPackageHealth(env: NodeEnvironment, state: HealthState, pkg: Package): OwnPackageHealth {
  const { name, nets } = env.self;
  const used = nets.filter(({ net }) => clientNetsByPackage(env.cluster)[pkg.name]?.includes(net));
  const result = checkResultOnNode(env, state, name, pkg.name);
  return {
    isNetDown: used.some(({ net }) => isNetUp(env, state, name, net) === false),
    hasLostLink: used.some(({ primary, standby }) =>
      [primary, ...standby].every((nic) => LINK_FAILURES.includes(state.nics[nic]!.verdict.reason)),
    ),
    failing: result?.failing == null ? null : (pkg.checks?.[result.failing] ?? null),
    areRequiredChecksKnown: result?.passes === false || passesRequiredChecks(pkg, result),
    priority: ownPriority(env, state, pkg),
  };
}
