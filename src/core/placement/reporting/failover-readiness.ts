/**
 * Predicts whether each package would run elsewhere if its node died now. This reveals a forgotten stopped standby, a
 * disabled package or an unwritable disk before a failover needs them. All packages of a node fail over at once, so
 * they must find room together.
 */
import type { Package } from '../../../config/cluster.js';
import type { Reason } from '../../reporting/reason.js';
import { findBlocker, type Placements } from '../candidates/eligibility.js';
import { progressivelyRelaxedSnapshots } from '../candidates/choice.js';
import { whyMoveLimitForbidsFailover } from '../policies/damping.js';
import * as group from '../candidates/group.js';
import { inPriorityOrder } from '../candidates/priorities.js';
import { findFailedTest } from '../candidates/readiness-tests.js';
import type { ClusterSnapshot } from '../state.js';

export interface FailoverReadiness {
  ok: boolean;
  /**
   * The reasons why no node would take the package over or, if `ok` is true, why the node that would is not healthy.
   * The list is empty if a healthy node would take it.
   */
  blockers: Reason[];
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
  const { placements } = snapshot.document;
  const found: Record<string, FailoverReadiness> = {};
  const byNode = new Map<string, Package[]>();
  for (const pkg of group.inDependencyOrder(snapshot.packages)) {
    const { node = null, state } = placements[pkg.name] ?? {};
    if (node === null || state !== 'run') continue;
    const beside = byNode.get(node);
    if (beside) beside.push(pkg);
    else byNode.set(node, [pkg]);
  }
  for (const [node, packages] of byNode) {
    const left: Placements = { ...placements };
    for (const { name } of packages) delete left[name];
    const isLast = isIndispensable(node);
    for (const pkg of packages) {
      const readiness = predictForPackage(snapshot, left, found, pkg, node, needsOperator(pkg.name, node));
      if (readiness === null) continue;
      const majority: Reason[] = isLast ? [{ code: 'needed-for-quorum', node }] : [];
      found[pkg.name] = { ok: readiness.ok && !isLast, blockers: [...readiness.blockers, ...majority] };
    }
  }
  return found;
}

/**
 * Predicts the failover of one package, or returns null if the configuration provides for none. `left` holds the
 * placements without the dead node, and a package that finds a node is added to it.
 */
function predictForPackage(
  snapshot: ClusterSnapshot,
  left: Placements,
  found: Record<string, FailoverReadiness>,
  pkg: Package,
  from: string,
  needsOperator: boolean,
): FailoverReadiness | null {
  const { name, dependsOn, enabled, failover } = pkg;
  const { orders } = snapshot.document;
  const others = inPriorityOrder(snapshot, pkg, pkg.nodes).filter((node) => node !== from);
  if (others.length === 0 || !enabled || failover === 'never') return null;
  const isByHand = failover === 'manual';
  if (!isByHand && orders.packages[name]?.enabled === false) return { ok: false, blockers: [{ code: 'disabled' }] };
  const stopped = isByHand ? null : whyMoveLimitForbidsFailover(snapshot, orders, pkg, 'node-lost');
  if (stopped !== null) return { ok: false, blockers: [stopped] };
  const stuck = dependsOn.find((other) => left[other] === undefined);
  if (stuck !== undefined)
    return found[stuck] === undefined
      ? null
      : { ok: false, blockers: [{ code: 'dependency-not-ready', package: stuck }] };
  const allowed = others.filter((node) => dependsOn.every((other) => left[other]!.node === node));
  // A package with dependents prefers a node on which its whole group can run.
  const isOfGroup = group.dependencyGroup(snapshot.packages, pkg).length > 1;
  const bestIn = (view: ClusterSnapshot): string | undefined => {
    const suits = (node: string): boolean =>
      findBlocker({ snapshot: view, orders, placements: left, candidate: pkg }, node, { byOperator: isByHand }) ===
      null;
    const suitsAll = (node: string): boolean =>
      group.whyGroupCannotRunOnNode({ snapshot: view, orders, placements: left, candidate: pkg }, node) === null;
    return (isOfGroup ? allowed.find(suitsAll) : undefined) ?? allowed.find(suits);
  };
  const whyNot = (node: string): Reason | null =>
    findBlocker({ snapshot, orders, placements: left, candidate: pkg }, node, { byOperator: isByHand });
  for (const view of isByHand ? [snapshot] : progressivelyRelaxedSnapshots(snapshot)) {
    const to = bestIn(view);
    if (to === undefined) continue;
    // With `failover: manual`, the package is meant to wait for an operator.
    if (needsOperator && isByHand) return null;
    const drawback = whyNot(to) ?? findFailedTest(snapshot, pkg, to);
    const drawbacks = drawback === null ? [] : [drawback];
    if (needsOperator) return { ok: false, blockers: [{ code: 'no-fencing', node: from }, ...drawbacks] };
    left[name] = { node: to, state: 'run' };
    // A node starts a package only after it has stored the placement.
    const ok = !snapshot.nodes[to]?.failedTests?.includes('disk');
    return { ok, blockers: drawbacks };
  }
  const reasons = allowed.map((node) => whyNot(node)!);
  // Make no prediction if a standby fails only the check for being the service's leader, because other software decides
  // whether that replica is promoted.
  if (reasons.some(({ code }) => code === 'not-leader')) return null;
  // Do not report a healthy node that is full or runs an excluded package, because that is how it was configured.
  const blockers = reasons.filter(({ code }) => code !== 'excluded' && code !== 'no-capacity');
  return blockers.length === 0 ? null : { ok: false, blockers };
}
