/** Translates an operator's request into orders that persist in the cluster state, and moves that are carried out once. */

import type { Package } from '../../../base/cluster.js';
import { findPackage } from '../../../base/lookup.js';
import { drainingNodeOf } from '../../membership/moves/move.js';
import { compareVersions, type OperatorOverrides } from '../../membership/replication/cluster-state.js';
import { describeReasons } from '../../reporting/wording.js';
import type { ClusterRequest, RefusalCode } from '../../request.js';
import { chooseBestNode, snapshotWithRelaxedEligibility } from '../candidates/choice.js';
import { packageNamesPlacedOn, withPackageOverride, type Placements } from '../candidates/eligibility.js';
import {
  mayMoveAutomatically,
  inDependencyOrder,
  whyRunningGroupCannotMoveToNode,
  evictionsToMakeRoomForPackage,
} from '../candidates/group.js';
import { decidePlacements } from '../decision.js';
import { mayFailBack, whyPrioritiesUndoMove } from '../policies/failback.js';
import { isDisabledByFailure } from '../policies/failed-programs.js';
import { avoidedForPackage } from '../reporting/avoided.js';
import type { ClusterSnapshot, PlanningResult, OperatorRequestTask } from '../state.js';
import { whyNodeHaltIsRefused } from './halt-refusal.js';
import { planMaintenance, planLock, lockOrMaintenanceRefusal, planUnlock } from './lock-requests.js';
import { whyHaltIsUnsafe } from './safe-halt.js';

/**
 * Plans the request against the current cluster snapshot. The result is a plan, a refusal, or a message that there is
 * nothing to do.
 */
export function planRequest(
  snapshot: ClusterSnapshot,
  task: Pick<OperatorRequestTask, 'node' | 'request' | 'at'>,
): PlanningResult {
  const { request } = task;
  const { orders: overrides } = snapshot.clusterState;
  const none = { overrides, targets: {} };
  const refusal = lockOrMaintenanceRefusal(snapshot, task);
  if (refusal !== null) return refusal;
  switch (request.ask) {
    case 'cluster-run':
      return runCluster(snapshot);
    case 'cluster-halt':
      return {
        plan: {
          ...none,
          overrides: { ...overrides, clusterHalted: true },
          text: `the cluster is stopped (${describeStoppedPackages(snapshot)})`,
        },
      };
    case 'cluster-keep':
      return planMaintenance(snapshot);
    case 'package-lock':
      return planLock(snapshot, `package ${request.package}`, request);
    case 'node-lock':
      return planLock(snapshot, `node ${request.node}`, request);
    case 'package-unlock':
      return planUnlock(snapshot, `package ${request.package}`, request.dryRun);
    case 'node-unlock':
      return planUnlock(snapshot, `node ${request.node}`, request.dryRun);
    case 'node-run':
      return runNode(snapshot, request.node);
    case 'node-halt':
      return haltNode(snapshot, request);
    case 'node-remove':
      return removeNode(snapshot, request.node);
    case 'node-fenced':
      return planConfirmFenced(snapshot, request.node);
    case 'node-unfence':
      return planUnfence(snapshot, request.node);
    case 'package-enable':
    case 'package-disable':
      return enable(snapshot, request.package, request.ask === 'package-enable');
    case 'package-reset-failed':
      return resetFailed(snapshot, request.package);
    case 'package-halt':
      return {
        plan: {
          ...none,
          overrides: withPackageOverride(overrides, request.package, { halted: true }),
          text: `${request.package} is stopped`,
        },
      };
    case 'package-start':
      return start(snapshot, request.package, request.to);
    case 'package-move':
      return planWithForce(snapshot, request.force, (view) => move(view, task, request));
    case 'takeover':
      return planWithForce(snapshot, request.force, (view) => takeover(view, request.node, task.node));
    case 'surrender':
      return planWithForce(snapshot, request.force, (view) => surrender(view, task.node, request.to));
  }
}

/** Plans a move to a ready node. Failing that, `force` accepts any node that a failover would use as a last resort. */
function planWithForce(
  snapshot: ClusterSnapshot,
  force: boolean | undefined,
  plan: (view: ClusterSnapshot) => PlanningResult,
): PlanningResult {
  const careful = plan(snapshot);
  if (!('refused' in careful)) return careful;
  const forced = plan(snapshotWithRelaxedEligibility(snapshot));
  if (force) return forced;
  return 'refused' in forced
    ? careful
    : { code: careful.code, refused: `${careful.refused}. To move anyway, add --force` };
}

/**
 * Removes an operator's choice of node (`PackageOverride.at`) when the package starts elsewhere, because it applies only
 * while the package runs there.
 */
export function withoutStalePackageNodePins(overrides: OperatorOverrides, change: Placements): OperatorOverrides {
  const stale = Object.entries(change).filter(([name, { node, state }]) => {
    const { at } = overrides.packages[name] ?? {};
    return state === 'run' && at !== undefined && at !== node;
  });
  const packages = { ...overrides.packages };
  for (const [name] of stale) delete (packages[name] = { ...packages[name] }).at;
  return stale.length === 0 ? overrides : { ...overrides, packages };
}

function describeStoppedPackages({ clusterState: { placements } }: ClusterSnapshot): string {
  const names = Object.keys(placements).filter((name) => placements[name]!.state === 'run');
  return names.length === 0 ? 'no package was running' : `stopped packages: ${names.join(', ')}`;
}

const without = (names: readonly string[], name: string): string[] => names.filter((it) => it !== name);

/** The command does not wait for a package that can start only after another command of the operator. */
function runCluster(snapshot: ClusterSnapshot): PlanningResult {
  const { orders: overrides, placements } = snapshot.clusterState;
  const names = snapshot.packages.map(({ name }) => name);
  const held = names.filter(
    (name) => snapshot.awaited?.[name] && snapshot.needsManualFencing?.(name, placements[name]!.node!),
  );
  return {
    plan: {
      overrides: {
        ...overrides,
        clusterHalted: false,
        ...(overrides.kept && { kept: { ...overrides.kept, phase: 'ending' } }),
      },
      targets: {},
      awaits: names.filter((name) => !held.includes(name)),
      text: [
        'the cluster is running',
        ...held.map((name) => `${name} is down: ${snapshot.wording.reason(snapshot.awaited![name]!)}`),
      ].join('\n'),
    },
  };
}

function runNode(snapshot: ClusterSnapshot, node: string): PlanningResult {
  const { orders: overrides } = snapshot.clusterState;
  const haltedNodes = without(overrides.haltedNodes, node);
  const removedNodes = without(overrides.removedNodes, node);
  const next = { ...overrides, haltedNodes, removedNodes };
  const { verdicts } = decidePlacements(snapshot, next);
  const awaits = Object.keys(verdicts).filter((name) => {
    const verdict = verdicts[name]!;
    return verdict.to === 'node' && verdict.node === node;
  });
  return { plan: { overrides: next, targets: {}, awaits, text: `${node} is in service and can run packages` } };
}

function haltNode(
  snapshot: ClusterSnapshot,
  { node, force, safe }: ClusterRequest & { ask: 'node-halt' },
): PlanningResult {
  const refused = force ? null : whyNodeHaltIsRefused(snapshot, node);
  if (refused !== null) return { code: 'no-destination', refused };
  const { orders: overrides } = snapshot.clusterState;
  const next = { ...overrides, haltedNodes: [...without(overrides.haltedNodes, node), node] };
  const unsafe = safe ? whyHaltIsUnsafe(snapshot, next, node) : null;
  if (unsafe !== null) return { code: 'would-stop-service', refused: unsafe };
  const awaits = packageNamesPlacedOn(snapshot.clusterState.placements, node);
  return {
    plan: {
      overrides: next,
      targets: {},
      awaits,
      text: `${node} is out of service: ${describePackageOutcomes(snapshot, next, node)}`,
    },
  };
}

function removeNode(snapshot: ClusterSnapshot, node: string): PlanningResult {
  const { orders: overrides } = snapshot.clusterState;
  const lives = isNodePresent(snapshot, node);
  const refused = lives ? whyNodeCannotBeRemoved(snapshot, node) : null;
  if (refused !== null) return { code: 'wrong-state', refused };
  const next = { ...overrides, removedNodes: [...without(overrides.removedNodes, node), node] };
  const awaits = packageNamesPlacedOn(snapshot.clusterState.placements, node);
  const then = lives ? `. You can now stop batond on ${node}` : '';
  const text = `${node} is removed from the cluster: ${describePackageOutcomes(snapshot, next, node)}${then}`;
  return { plan: { overrides: next, targets: {}, awaits, text } };
}

/**
 * Returns why a live node cannot be removed yet, or null if it can. It must first be stopped, so that its packages
 * move, and it must give up its vote while it is still running. With two voters left both are needed, so stopping one
 * first would leave no quorum to remove it.
 */
function whyNodeCannotBeRemoved(
  { nodes, clusterState: { orders: overrides }, wording }: ClusterSnapshot,
  node: string,
): string | null {
  const { health } = nodes[node]!;
  const halt = `baton node halt ${node}`;
  if (!overrides.haltedNodes.includes(node) && !overrides.removedNodes.includes(node)) {
    return (
      `${wording.reason({ code: 'node-health', node, health })} and has not been taken out of service. First run "${halt}", then remove the node, and stop batond on it last. ` +
      `If you stop batond earlier, the other nodes may lose their quorum`
    );
  }
  const others = Object.keys(nodes).filter((name) => name !== node && !overrides.removedNodes.includes(name));
  if (others.some((name) => nodes[name]!.health === 'alive')) return null;
  return `${node} cannot be removed, because no other node is online. To stop all packages, run: baton cluster halt`;
}

function planConfirmFenced(snapshot: ClusterSnapshot, node: string): PlanningResult {
  const { orders: overrides, fences } = snapshot.clusterState;
  const { health } = snapshot.nodes[node]!;
  if (isNodePresent(snapshot, node)) {
    return {
      code: 'wrong-state',
      refused: `${node} is not powered off: ${health === 'alive' ? 'it is online' : 'it sent a heartbeat a moment ago'}`,
    };
  }
  // Even if the node is already fenced, record the operator's confirmation that it is off when exclusive storage or
  // maintenance mode is involved. Fencing that only closed switch ports is not enough for storage, and neither is a
  // confirmation given to an earlier coordinator.
  const mayMatter = overrides.kept !== undefined || snapshot.packages.some(({ exclusive }) => exclusive);
  if (fences?.[node]?.state === 'done' && !mayMatter) return { done: `${node} is already fenced` };
  const awaits = packageNamesPlacedOn(snapshot.clusterState.placements, node);
  const text = `${node} is marked as powered off, so its packages (${awaits.join(', ') || 'none'}) can start on other nodes`;
  return { plan: { overrides, targets: {}, awaits, text, fence: { does: 'vouch', node } } };
}

function planUnfence(snapshot: ClusterSnapshot, node: string): PlanningResult {
  const { orders: overrides, placements } = snapshot.clusterState;
  const { health } = snapshot.nodes[node]!;
  const placed = packageNamesPlacedOn(placements, node);
  if (health !== 'alive' && placed.length > 0) {
    return {
      code: 'wrong-state',
      refused: `${node} stays fenced, because it is not online and may still be running ${placed.join(', ')}. To take its packages away from it first, run: baton node halt ${node}`,
    };
  }
  return { plan: { overrides, targets: {}, text: `${node} is unfenced`, fence: { does: 'open', node } } };
}

/** Describes what happens to a node's packages once these operator commands are in effect. */
function describePackageOutcomes(snapshot: ClusterSnapshot, overrides: OperatorOverrides, node: string): string {
  const names = packageNamesPlacedOn(snapshot.clusterState.placements, node);
  if (names.length === 0) return 'it has no packages to move';
  const { verdicts } = decidePlacements(snapshot, overrides);
  const lines = names.map((name) => {
    const verdict = verdicts[name];
    if (verdict?.to === 'node') {
      return verdict.node === node ? `${name} stays on ${node}` : `${name} moves to ${verdict.node}`;
    }
    return `${name} is down (${verdict ? describeReasons(snapshot, verdict.why) : 'unknown'})`;
  });
  return lines.join(', ');
}

function enable(snapshot: ClusterSnapshot, name: string, enabled: boolean): PlanningResult {
  const { orders: overrides } = snapshot.clusterState;
  return {
    plan: {
      overrides: withPackageOverride(overrides, name, { enabled }),
      targets: {},
      awaits: enabled ? [name] : [],
      text: `${name} is ${enabled ? 'enabled' : 'disabled: baton will not start or move it automatically'}`,
    },
  };
}

function resetFailed(snapshot: ClusterSnapshot, name: string): PlanningResult {
  const { orders: overrides } = snapshot.clusterState;
  const cleared = {
    failovers: undefined,
    probeFailovers: undefined,
    optionalMoves: undefined,
    ranTwice: undefined,
    resets: (overrides.packages[name]?.resets ?? 0) + 1,
    ...(isDisabledByFailure(snapshot, name) && { enabled: true }),
  };
  const alarm = overrides.packages[name]?.ranTwice ? ', and so is the alarm that it may have run twice' : '';
  const avoided = avoidedForPackage(snapshot, packageOf(snapshot, name)).map(snapshot.wording.avoidance);
  const ended = avoided.length === 0 ? '' : ` (avoided so far: ${avoided.join('; ')})`;
  const text = `the failures, bans and back-off of ${name} are cleared${ended}${alarm}`;
  return { plan: { overrides: withPackageOverride(overrides, name, cleared), targets: {}, text } };
}

function packageOf(snapshot: ClusterSnapshot, name: string): Package {
  return findPackage(snapshot, name)!;
}

/** Returns why a stopped cluster or `failover: never` forbids running the package there, or null if neither does. */
function whyForbidden(
  { clusterState: { orders: overrides } }: ClusterSnapshot,
  candidate: Package,
  to: string | undefined,
): string | null {
  const { name, failover, nodes } = candidate;
  if (overrides.clusterHalted) return 'the cluster is stopped. To start it, run: baton cluster run';
  if (failover === 'never' && to !== undefined && to !== nodes[0]) {
    return `${name} is configured with "failover: never", so it can run only on ${nodes[0]!}`;
  }
  return null;
}

function start(snapshot: ClusterSnapshot, name: string, to: string | undefined): PlanningResult {
  const candidate = packageOf(snapshot, name);
  const { orders: overrides, placements } = snapshot.clusterState;
  const refusal = whyForbidden(snapshot, candidate, to);
  if (refusal !== null) return { code: 'wrong-state', refused: refusal };
  const placement = placements[name];
  const here = placement?.node ?? null;
  const job = here === null || !isNodePresent(snapshot, here) ? undefined : snapshot.nodes[here]?.jobs[name];
  const runs = placement?.state === 'run' && job?.state === 'running';
  if (runs && overrides.packages[name]?.halted !== true) {
    if (to === undefined || to === here) return { done: `${name} is already running on ${here}` };
    return {
      code: 'wrong-state',
      refused: `${name} is already running on ${here}. To move it, run: baton package move ${name} --to ${to}`,
    };
  }
  const next = withPackageOverride(overrides, name, { halted: false, ...(to === undefined ? {} : { at: to }) });
  const asked =
    to !== undefined
      ? [to]
      : candidate.failover === 'never'
        ? candidate.nodes.slice(0, 1)
        : startOrder(candidate, here);
  const bound = dependencyNode(placements, candidate);
  if (bound?.node === null && to === undefined && mayMoveAutomatically(candidate, next)) {
    return { plan: { overrides: next, targets: {}, text: `${name} will start as soon as possible: ${bound.why}` } };
  }
  const nodes = bound === null ? asked : asked.filter((node) => node === bound.node);
  if (bound !== null && nodes.length === 0) {
    return { code: 'no-destination', refused: `no node can start ${name}: ${bound.why}` };
  }
  const chosen = chooseBestNode({ snapshot, overrides: next, placements, candidate }, nodes, { byOperator: true });
  if (chosen.node === null) {
    const evictions = to === undefined ? evictionsToMakeRoomForPackage(snapshot, next, candidate) : null;
    if (evictions === null) {
      return { code: 'no-destination', refused: `no node can start ${name}: ${describeReasons(snapshot, chosen.why)}` };
    }
    const gone = Object.entries(evictions).map(([second, first]) =>
      first.to === null ? `${second} has stopped` : `${second} has moved from ${first.from} to ${first.to}`,
    );
    return { plan: { overrides: next, targets: {}, text: `${name} will start when ${gone.join(' and ')}` } };
  }
  return {
    plan: {
      overrides: next,
      targets: { [name]: { to: chosen.node, from: here } },
      text: `${name} starts on ${chosen.node}`,
    },
  };
}

/**
 * Returns the node on which the package's dependencies run or are meant to, with an explanation. Returns null if it has
 * no dependencies. The first dependency determines the node.
 */
function dependencyNode(
  placements: Placements,
  { name, dependsOn }: Package,
): { node: string | null; why: string } | null {
  const nodes = dependsOn.map((other) => (placements[other]?.state === 'run' ? placements[other].node : null));
  if (nodes.length === 0) return null;
  const at = nodes.findIndex((node) => node === null || node !== nodes[0]);
  if (at === -1) {
    return { node: nodes[0]!, why: `${name} depends on ${dependsOn.join(', ')}, which runs on ${nodes[0]!}` };
  }
  const why =
    nodes[at] === null
      ? `${dependsOn[at]!}, which is not running`
      : `${dependsOn.join(', ')}, which run on different nodes`;
  return { node: null, why: `${name} depends on ${why}` };
}

/**
 * Returns the nodes to try for a start: the package's last node if it is known, and then the others in configuration
 * order.
 */
function startOrder({ nodes }: Package, here: string | null): string[] {
  return here === null ? nodes : [...nodes.filter((node) => node === here), ...without(nodes, here)];
}

function move(
  snapshot: ClusterSnapshot,
  task: Pick<OperatorRequestTask, 'at'>,
  { package: name, to, endDrain }: Extract<OperatorRequestTask['request'], { ask: 'package-move' }>,
): PlanningResult {
  const { orders: overrides, placements } = snapshot.clusterState;
  const here = placements[name]?.node ?? null;
  const candidate = packageOf(snapshot, name);
  // The request may have been resent to a new coordinator after the previous one already began or completed the move.
  const before = task.at[name];
  if (here !== null && (to === here || (to === undefined && before !== undefined && before !== here))) {
    if (endDrain && drainingNodeOf(placements[name]) !== null && isRunningOnNode(snapshot, name, here)) {
      return { plan: { overrides, targets: {}, text: `${name} is running on ${here}, and its drain is ended` } };
    }
    if (isRunningOnNode(snapshot, name, here)) {
      const done = `${name} is ${to === here ? 'already' : 'now'} running on ${here}`;
      if (to !== here || !mayFailBack(snapshot, candidate, here)) return { done };
      const chosen = withPackageOverride(overrides, name, { at: here });
      return { plan: { overrides: chosen, targets: {}, text: `${done}, and will not fail back from there` } };
    }
    const targets = { [name]: { to: here, from: before ?? here } };
    if (placements[name]!.state === 'run' && isNodePresent(snapshot, here)) {
      return { plan: { overrides, targets, text: describeMoves(targets) } };
    }
    if (to === here && overrides.packages[name]?.halted !== true) {
      const started = start(snapshot, name, to);
      if ('refused' in started) return started;
      return {
        code: 'wrong-state',
        refused: `${name} is not running. To start it, run: baton package start ${name} --to ${to}`,
      };
    }
  }
  const along = here === null ? [] : packagesOn(snapshot, here).filter((pkg) => dependsOn(snapshot, pkg, candidate));
  return planMoves(snapshot, [candidate, ...along], to);
}

/** Returns whether the node is alive or only suspect. What a lost node last reported about its packages is stale. */
export function isNodePresent({ nodes }: ClusterSnapshot, node: string): boolean {
  const health = nodes[node]?.health;
  return health === 'alive' || health === 'suspect';
}

/** Returns whether the package is running on that node under its current placement. */
export function isRunningOnNode(snapshot: ClusterSnapshot, name: string, node: string): boolean {
  const placement = snapshot.clusterState.placements[name];
  const job = isNodePresent(snapshot, node) ? snapshot.nodes[node]?.jobs[name] : undefined;
  if (placement?.node !== node || placement.state !== 'run' || job?.state !== 'running') return false;
  return job.epoch === null || compareVersions(job.epoch, placement.epoch) === 0;
}

/** Plans to move all of these packages to `to`, or else to any of their other nodes. Either all move or none does. */
function planMoves(snapshot: ClusterSnapshot, moved: readonly Package[], to: string | undefined): PlanningResult {
  const refusalPrefix = to === undefined ? 'no other node can take over' : `${to} cannot take over`;
  let { orders: overrides } = snapshot.clusterState;
  const placements: Placements = { ...snapshot.clusterState.placements };
  const targets: OperatorRequestTask['targets'] = {};
  const refused: string[] = [];
  let code: RefusalCode = 'no-destination';
  const staying = new Set<string>();
  for (const candidate of inDependencyOrder(snapshot.packages).filter((pkg) => moved.includes(pkg))) {
    const { name } = candidate;
    // Skip a package whose dependency cannot move, because the dependency's refusal already gives the reason.
    const isBound = candidate.dependsOn.some((other) => staying.has(other));
    staying.add(name);
    if (isBound) continue;
    const here = placements[name]?.node ?? null;
    const refusal =
      overrides.packages[name]?.halted === true
        ? `${name} is stopped. To start it, run: baton package start ${name}`
        : null;
    const forbids =
      refusal ?? whyForbidden(snapshot, candidate, candidate.failover === 'never' ? (to ?? '') : undefined);
    if (forbids !== null) {
      refused.push(forbids);
      code = 'wrong-state';
      continue;
    }
    const bound = dependencyNode(placements, candidate);
    const others = (to === undefined ? candidate.nodes : [to]).filter((node) => node !== here);
    const allowed = bound === null ? others : others.filter((node) => node === bound.node);
    const chosen = chooseBestNode({ snapshot, overrides, placements, candidate }, allowed, { byOperator: true });
    const lost =
      chosen.node === null
        ? null
        : (whyRunningGroupCannotMoveToNode({ snapshot, overrides, placements, candidate }, chosen.node, {
            byOperator: true,
          }) ?? whyPrioritiesUndoMove(snapshot, overrides, candidate, chosen.node));
    if (chosen.node === null || lost !== null) {
      const reasons = lost ? [lost] : chosen.why;
      const nowhere = bound?.why ?? snapshot.wording.reason({ code: 'no-other-node' });
      refused.push(`${refusalPrefix} ${name}: ${reasons.length > 0 ? describeReasons(snapshot, reasons) : nowhere}`);
      continue;
    }
    staying.delete(name);
    placements[name] = { node: chosen.node, state: 'run' };
    overrides = withPackageOverride(overrides, name, { at: chosen.node });
    targets[name] = { to: chosen.node, from: here };
  }
  if (refused.length > 0) return { code: code, refused: refused.join('; ') };
  return { plan: { overrides, targets, text: describeMoves(targets) } };
}

export function describeMoves(targets: OperatorRequestTask['targets']): string {
  return Object.entries(targets)
    .map(([name, { to, from }]) => (from === null ? `${name} starts on ${to}` : `${name} moves from ${from} to ${to}`))
    .join(', ');
}

/** Returns the packages that run on the node, and the ones that an earlier coordinator had begun to move away from it. */
function packagesOn(
  { clusterState: { orders: overrides, placements }, packages }: ClusterSnapshot,
  node: string,
): Package[] {
  return packages.filter(({ name }) => {
    const { at = node, halted } = overrides.packages[name] ?? {};
    return placements[name]?.node === node && (placements[name].state === 'run' || (halted !== true && at !== node));
  });
}

/** Returns whether `first` depends on `second`, directly or indirectly. */
function dependsOn(snapshot: ClusterSnapshot, first: Package, second: Package): boolean {
  return first.dependsOn.some((name) => name === second.name || dependsOn(snapshot, packageOf(snapshot, name), second));
}

function takeover(snapshot: ClusterSnapshot, node: string, here: string): PlanningResult {
  if (node === here) {
    return {
      code: 'invalid-request',
      refused: `${node} is this node. To move its packages to other nodes, run: baton surrender`,
    };
  }
  const moved = packagesOn(snapshot, node);
  if (moved.length === 0) return { done: `${node} is not running any packages` };
  return planMoves(snapshot, moved, here);
}

function surrender(snapshot: ClusterSnapshot, here: string, to: string | undefined): PlanningResult {
  if (to === here) return { code: 'invalid-request', refused: `${here} is this node. Name a different node with --to` };
  const moved = packagesOn(snapshot, here);
  if (moved.length === 0) return { done: `${here} is not running any packages` };
  return planMoves(snapshot, moved, to);
}
