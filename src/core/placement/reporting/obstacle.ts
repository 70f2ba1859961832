/** Reports what keeps a package from serving its clients. It is computed only for the status, and decides nothing. */

import type { Cluster, Package } from '../../../base/cluster.js';
import { findPackage } from '../../../base/lookup.js';
import { checkedUnit } from '../../health/checks/checked-unit.js';
import { commandLine } from '../../request.js';
import type { PackageObstacle, PackageStatus } from '../../status.js';
import { exclusionMap, packageNetsDownOrUnknown } from '../candidates/eligibility.js';
import { dependencyGroup } from '../candidates/group.js';
import { decidePlacements } from '../decision.js';
import { isNodePresent } from '../requests/request-planning.js';
import type { ClusterSnapshot } from '../state.js';
import { findRemedy, nodesAwaitingConfirmation } from './remedy.js';

/**
 * The search runs in the engine, so it ends once it has looked at this many packages. The others get their turn when
 * these are restored.
 */
const PACKAGES_EXAMINED_MAX = 16;

export function withObstacles(cluster: Cluster, snapshot: ClusterSnapshot, statuses: PackageStatus[]): PackageStatus[] {
  const isIdle = ({ isStopped, enabled, state }: PackageStatus): number =>
    Number(isStopped === true || (!enabled && state === 'halted'));
  const found = new Map<string, PackageObstacle>();
  let examined = 0;
  for (const status of statuses.filter(isImpaired).sort((a, b) => isIdle(a) - isIdle(b))) {
    if (examined >= PACKAGES_EXAMINED_MAX) break;
    const pkg = findPackage(snapshot, status.name)!;
    const packages = packagesThatMatter(snapshot, pkg);
    examined += packages.length;
    found.set(pkg.name, findObstacle(cluster, narrowedTo(snapshot, packages), pkg, status));
  }
  return statuses.map((status) => {
    const obstacle = found.get(status.name);
    return obstacle ? { ...status, obstacle } : status;
  });
}

const isFault = ({ isPreference }: { isPreference?: true }): boolean => !isPreference;

function isImpaired(status: PackageStatus): boolean {
  const { state, node, netsDown, checks, priorities, reachability } = status;
  if (state !== 'running' || node === null || netsDown !== undefined) return true;
  if (reachability?.state === 'unreachable' || reachability?.state === 'partial') return true;
  return (
    checks?.[node]?.passes === false || Object.values(priorities ?? {}).some(({ failing }) => failing.some(isFault))
  );
}

/** Returns the package and those that can influence its placement. */
function packagesThatMatter({ packages, capacities }: ClusterSnapshot, pkg: Package): ClusterSnapshot['packages'] {
  const group = dependencyGroup(packages, pkg);
  const competes = group.some(
    (member) => (member.weight > 0 && Object.keys(capacities).length > 0) || exclusionMap(packages).has(member.name),
  );
  return competes ? packages : [...group];
}

/** Leaves out the other packages, because each tentative decision copies the placements and the orders. */
function narrowedTo(snapshot: ClusterSnapshot, packages: ClusterSnapshot['packages']): ClusterSnapshot {
  const pick = <T>(all: Record<string, T>): Record<string, T> =>
    Object.fromEntries(packages.flatMap(({ name }) => (all[name] === undefined ? [] : [[name, all[name]]])));
  const { clusterState } = snapshot;
  const overrides = { ...clusterState.orders, packages: pick(clusterState.orders.packages) };
  return {
    ...snapshot,
    packages,
    clusterState: { ...clusterState, orders: overrides, placements: pick(clusterState.placements) },
  };
}

function nodesWithSameFault(
  { reachability }: ClusterSnapshot,
  { name, node, priorities = {} }: PackageStatus,
): string[] {
  const failing = (where: string): number[] =>
    priorities[where]?.failing.filter(isFault).map(({ number }) => number) ?? [];
  const here = failing(node!);
  const alike = Object.keys(priorities).filter((it) => here.length > 0 && here.every((n) => failing(it).includes(n)));
  return [node!, ...alike, ...(reachability?.[name]?.facts.failedOn ?? [])];
}

function findObstacle(
  cluster: Cluster,
  snapshot: ClusterSnapshot,
  pkg: Package,
  status: PackageStatus,
): PackageObstacle {
  const { cause, why, delay } = decidePlacements(snapshot, snapshot.clusterState.orders).verdicts[pkg.name]!;
  const online = cluster.nodes.filter(({ name }) => pkg.nodes.includes(name) && isNodePresent(snapshot, name));
  const blockers = [...why, delay, snapshot.awaited?.[pkg.name]].flatMap((reason) => reason ?? []);
  const requests = findRemedy(snapshot, pkg, status.state === 'running' ? nodesWithSameFault(snapshot, status) : null);
  return {
    cause,
    blockers,
    why: blockers.map(snapshot.wording.reason),
    requests,
    commands: requests?.map(commandLine) ?? null,
    unconfirmed: nodesAwaitingConfirmation(snapshot, pkg.name),
    nodes: [...pkg.nodes],
    dependsOn: [...pkg.dependsOn],
    nics: online.flatMap(({ name: node, nets }) => {
      const down = packageNetsDownOrUnknown(snapshot, pkg, node, false);
      const nics = nets.flatMap(({ net, primary, standby }) => (down.includes(net) ? [primary, ...standby] : []));
      return nics.map((nic) => ({ node, nic }));
    }),
    units: online.flatMap(({ name: node }) => {
      const weighted = status.priorities?.[node]?.failing.find(isFault)?.number ?? 0;
      const check = pkg.checks?.[snapshot.nodes[node]!.checks[pkg.name]?.failing ?? weighted - 1];
      const unit = check === undefined || check.leader ? null : checkedUnit(check.target);
      return unit === null ? [] : [{ node, ...unit }];
    }),
  };
}
