/**
 * Predicts whether each package would run elsewhere if its node died now. This reveals a forgotten stopped standby, a
 * disabled package or an unwritable disk before a failover needs them. All packages of a node fail over at once, so
 * they must find room together.
 */

import type { Package } from '../../../base/cluster.js';
import type { Reason } from '../../reporting/reason.js';
import { progressivelyRelaxedSnapshots } from '../candidates/choice.js';
import { findBlocker, type PlacementContext, type Placements } from '../candidates/eligibility.js';
import * as group from '../candidates/group.js';
import { inPriorityOrder } from '../candidates/priorities.js';
import { findFailedTest, findMissingPrerequisite } from '../candidates/readiness-tests.js';
import { whyMoveLimitForbidsFailover } from '../policies/damping.js';
import type { ClusterSnapshot } from '../state.js';
import { isRoomScarce, rehearseNodeLosses } from './failover-rehearsal.js';

export interface FailoverReadiness {
  ok: boolean;
  /**
   * The reasons why no node would take the package over or, if `ok` is true, why the node that would is not healthy.
   * The list is empty if a healthy node would take it.
   */
  blockers: Reason[];
}

interface NodeLoss {
  node: string;
  /** The placements without the dead node. A package that finds a node is added. */
  left: Placements;
  /** The outcome of the loss, if the packages compete for room. */
  rehearsed: ClusterSnapshot | undefined;
}

/**
 * Predicts for each package whether it would fail over if its node died now. `isIndispensable` returns whether the
 * cluster has no quorum without that node, and `needsOperator` whether only an operator can release the package from
 * it. There is no entry for a package that does not run, or that is not configured to fail over by itself.
 */
export function predictFailoverReadiness(
  snapshot: ClusterSnapshot,
  isIndispensable: (node: string) => boolean,
  needsOperator: (name: string, node: string) => boolean = () => false,
): Record<string, FailoverReadiness> {
  const { placements } = snapshot.clusterState;
  const found: Record<string, FailoverReadiness> = {};
  const byNode = new Map<string, Package[]>();
  for (const pkg of group.inDependencyOrder(snapshot.packages)) {
    const { node = null, state } = placements[pkg.name] ?? {};
    if (node === null || state !== 'run') continue;
    const beside = byNode.get(node);
    if (beside) beside.push(pkg);
    else byNode.set(node, [pkg]);
  }
  const rehearse = isRoomScarce(snapshot) ? rehearseNodeLosses(snapshot) : undefined;
  for (const [node, packages] of byNode) {
    const loss: NodeLoss = { node, left: { ...placements }, rehearsed: rehearse?.(node) };
    for (const { name } of packages) delete loss.left[name];
    const isLast = isIndispensable(node);
    for (const pkg of packages) {
      const readiness = predictForPackage(snapshot, loss, found, pkg, needsOperator(pkg.name, node));
      if (readiness === null) continue;
      const majority: Reason[] = isLast ? [{ code: 'needed-for-quorum', node }] : [];
      found[pkg.name] = { ok: readiness.ok && !isLast, blockers: [...readiness.blockers, ...majority] };
    }
  }
  return found;
}

/** Predicts the failover of one package, or returns null if the configuration provides for none. */
function predictForPackage(
  snapshot: ClusterSnapshot,
  loss: NodeLoss,
  found: Record<string, FailoverReadiness>,
  pkg: Package,
  needsOperator: boolean,
): FailoverReadiness | null {
  const { name, dependsOn, enabled, failover } = pkg;
  const { node: from, left } = loss;
  const { orders: overrides } = snapshot.clusterState;
  const others = inPriorityOrder(snapshot, pkg, pkg.nodes).filter((node) => node !== from);
  if (others.length === 0 || !enabled || failover === 'never') return null;
  const isByHand = failover === 'manual';
  if (!isByHand && overrides.packages[name]?.enabled === false) return { ok: false, blockers: [{ code: 'disabled' }] };
  const stopped = isByHand ? null : whyMoveLimitForbidsFailover(snapshot, overrides, pkg, 'node-lost');
  if (stopped !== null) return { ok: false, blockers: [stopped] };
  const stuck = dependsOn.find((other) => left[other] === undefined);
  if (stuck !== undefined) {
    return found[stuck] === undefined
      ? null
      : { ok: false, blockers: [{ code: 'dependency-not-ready', package: stuck }] };
  }
  const allowed = others.filter((node) => dependsOn.every((other) => left[other]!.node === node));
  // The rehearsal has no operator, so it does not start a package with `failover: manual`, nor one that depends on it.
  const rehearsed = isByHand || !dependsOn.every((it) => runsElsewhere(loss, it)) ? undefined : loss.rehearsed;
  const context = {
    snapshot: rehearsed ?? snapshot,
    overrides,
    placements: rehearsed?.clusterState.placements ?? left,
    candidate: pkg,
  };
  const whyNot = (node: string): Reason | null => findBlocker(context, node, { byOperator: isByHand });
  const to = rehearsed ? runsElsewhere(loss, name) : chooseStandby(context, allowed, isByHand);
  if (to === null) {
    return explainLackOfStandby(
      pkg,
      allowed.flatMap((node) => whyNot(node) ?? []),
      left,
    );
  }
  // With `failover: manual`, the package is meant to wait for an operator.
  if (needsOperator && isByHand) return null;
  // The rehearsal has made room, so only the node's own state can be a drawback.
  const drawback =
    findBlocker({ snapshot: { ...snapshot, capacities: {} }, overrides, placements: {}, candidate: pkg }, to, {
      byOperator: isByHand,
    }) ?? findFailedTest(snapshot, pkg, to);
  const drawbacks = drawback === null ? [] : [drawback];
  if (needsOperator) return { ok: false, blockers: [{ code: 'no-fencing', node: from }, ...drawbacks] };
  // A failover still tries the node, because a lookup that was merely slow also counts as missing.
  const missing = findMissingPrerequisite(snapshot, pkg, to);
  if (missing !== null) {
    return { ok: false, blockers: [...drawbacks.filter(({ code }) => code !== missing.code), missing] };
  }
  left[name] = { node: to, state: 'run' };
  // A node starts a package only after it has stored the placement.
  return { ok: !snapshot.nodes[to]?.failedTests?.includes('disk'), blockers: drawbacks };
}

/** Returns the node on which the package runs at the end of the rehearsal, or null. */
function runsElsewhere({ node: lost, rehearsed }: NodeLoss, name: string): string | null {
  const { node = null, state } = rehearsed?.clusterState.placements[name] ?? {};
  return state === 'run' && node !== lost ? node : null;
}

/** Returns the first node that is eligible, with the requirements relaxed as they are in a failover. */
function chooseStandby(context: PlacementContext, allowed: readonly string[], byOperator: boolean): string | null {
  const { snapshot, candidate } = context;
  // A package with dependents prefers a node on which its whole group can run.
  const isOfGroup = group.dependencyGroup(snapshot.packages, candidate).length > 1;
  for (const view of byOperator ? [snapshot] : progressivelyRelaxedSnapshots(snapshot)) {
    const relaxed = { ...context, snapshot: view };
    const suits = (node: string): boolean => findBlocker(relaxed, node, { byOperator }) === null;
    const suitsAll = (node: string): boolean => group.whyGroupCannotRunOnNode(relaxed, node) === null;
    const to = (isOfGroup ? allowed.find(suitsAll) : undefined) ?? allowed.find(suits);
    if (to === undefined) continue;
    if (findMissingPrerequisite(snapshot, candidate, to) === null) return to;
    return allowed.find((node) => suits(node) && findFailedTest(snapshot, candidate, node) === null) ?? to;
  }
  return null;
}

function explainLackOfStandby(pkg: Package, reasons: Reason[], left: Placements): FailoverReadiness | null {
  // Make no prediction if a standby fails only the check for being the service's leader, because other software decides
  // whether that replica is promoted.
  if (reasons.some(({ code }) => code === 'not-leader')) return null;
  // A package that gives way is meant to do without room, and an operator can make room for one that is moved by hand.
  const mayLackRoom = pkg.givesWay || pkg.failover === 'manual';
  const blockers = reasons.filter(({ code }) => !mayLackRoom || (code !== 'excluded' && code !== 'no-capacity'));
  if (blockers.length > 0) return { ok: false, blockers };
  const [dependency] = pkg.dependsOn;
  if (mayLackRoom || dependency === undefined) return null;
  const on = left[dependency]?.node ?? null;
  return {
    ok: false,
    blockers: [{ code: 'bound-to-dependency', packages: pkg.dependsOn, on, forbiddenFor: pkg.name }],
  };
}
