/**
 * Decides where a package goes when it should not stay on its node, and whether it may go there now. `placement.ts` calls
 * it with the cause, such as a lost node or a failed check. The package is `inputs.candidate`. The verdict sends it to a
 * `node`, stops it (`rest`), or changes nothing (`as-is`).
 *
 * After the loss of a node, the package goes to the best healthy node among its others. `chooseBestNode` prefers a node
 * that passes its readiness tests and loses no frames, and then follows the configured priorities or order. The rest of
 * this file applies if no healthy node is left, or if repeated failovers must be slowed down.
 */
import type { PlacementAlarm } from '../../reporting/alarm.js';
import type { Reason } from '../../reporting/reason.js';
import { findBlocker, packageNets, packageNetsDownOrUnknown } from '../candidates/eligibility.js';
import {
  findCheckFailure,
  failsOnlyOptionalChecks,
  hasLeaderCheck,
  passedChecksSinceFailure,
  unmetRequiredCheck,
} from '../candidates/check-results.js';
import { chooseBestNode, progressivelyRelaxedSnapshots } from '../candidates/choice.js';
import { explainFailoverDelay } from './damping.js';
import { isProgram } from '../programs.js';
import {
  canMoveAutomatically,
  isPackageEnabled,
  hasStableNets,
  type PackagePlacementInputs,
  type PlacementVerdict,
} from '../verdict.js';
import { causeTraits, type PlacementCause } from '../../reporting/placement-causes.js';

/**
 * Returns the verdict for a package that should leave `node`. It stays or is stopped if it cannot or may not go
 * elsewhere yet.
 */
export function decidePackageMoveOffNode(
  inputs: PackagePlacementInputs,
  node: string,
  cause: PlacementCause,
  why: Reason[],
): PlacementVerdict {
  const { snapshot, candidate, allowed } = inputs;
  const failsRequired = cause === 'check-failed' && unmetRequiredCheck(snapshot, candidate, node) !== null;
  // Rule X3: an exclusive package must stop on a node that is leaving, so that the node can still report that the
  // storage is released.
  const must =
    causeTraits(cause).mustLeave || failsRequired || (cause === 'node-leaving' && candidate.exclusive === true);
  const stayOr = (more: Reason[], alarm?: PlacementAlarm): PlacementVerdict => ({
    ...(must ? { to: 'rest' } : stayOnNode(inputs, node, cause)),
    cause,
    why: [...why, ...more],
    ...(alarm === undefined ? {} : { alarm }),
  });
  if (!isPackageEnabled(inputs)) return stayOr([{ code: 'disabled' }]);
  const mayMove = canMoveAutomatically(inputs);
  if (!mayMove && cause !== 'program-failed') return stayOr([{ code: 'no-failover', failover: candidate.failover }]);
  const others = mayMove ? allowed.filter((it) => it !== node) : [];
  const steady = others.filter(
    (it) => isSteadyFor(inputs, cause, node, it) || (failsRequired && isBetterThanStopping(inputs, it)),
  );
  const chosen = destination(inputs, node, cause, steady, failsRequired);
  if (chosen.node === null) {
    const unsteady = others.filter((it) => !steady.includes(it)).map((it) => whyUnsteady(inputs, cause, it));
    const nobody: Reason[] = others.length === 0 ? [{ code: 'no-other-node' }] : [...chosen.why, ...unsteady];
    return stayOr(nobody, cause === 'net-down' || cause === 'check-failed' ? `${cause}-nowhere-to-go` : undefined);
  }
  // Skip the failover back-off if a move is being canceled, because returning the package to the node that still serves
  // it is not a failover.
  const delay = snapshot.sourceNodes[candidate.name] ? null : explainFailoverDelay(inputs, cause, chosen.node);
  if (delay !== null) return { ...stayOr([]), ...delay };
  if (chosen.node === node && !hasHalted(inputs, node)) return stayOr([]);
  return { to: 'node', node: chosen.node, cause, why: [...why, ...chosen.why] };
}

/** Returns the best of `nodes`, relaxing the requirements step by step as long as the result is better than staying. */
function destination(
  inputs: PackagePlacementInputs,
  node: string,
  cause: PlacementCause,
  nodes: readonly string[],
  failsRequired: boolean,
): ReturnType<typeof chooseBestNode> {
  const { snapshot, candidate } = inputs;
  const healthy = chooseBestNode(inputs, nodes);
  const { accepts, isRetriedInTurn } = causeTraits(cause);
  if (healthy.node !== null || accepts === 'healthy') return healthy;
  // Accept a node on which the package has failed before and then, if the cause allows it, an unhealthy one.
  const [, withBannedNodes, withUnhealthyNodes] = progressivelyRelaxedSnapshots(snapshot);
  const views = accepts === 'banned' && !failsRequired ? [withBannedNodes!] : [withBannedNodes!, withUnhealthyNodes!];
  if (isRetriedInTurn) {
    const at = candidate.nodes.indexOf(node) + 1;
    const inTurn = [...candidate.nodes.slice(at), ...candidate.nodes.slice(0, at)].filter(
      (it) => nodes.includes(it) || (it === node && cause === 'program-failed'),
    );
    const [next = null] = views.flatMap((view) =>
      inTurn.filter((it) => findBlocker({ ...inputs, snapshot: view }, it) === null),
    );
    return { node: next, why: healthy.why };
  }
  const choices = views.map((view) => chooseBestNode({ ...inputs, snapshot: view }, nodes));
  return choices.find((choice) => choice.node !== null) ?? choices.at(-1)!;
}

/**
 * Returns whether the package has stopped on its node. Only then can it be retried there, because a retry needs a new
 * placement.
 */
function hasHalted({ snapshot, placements, candidate: { name } }: PackagePlacementInputs, node: string): boolean {
  return placements[name]!.state === 'halt' && snapshot.nodes[node]!.jobs[name]?.held === false;
}

/**
 * Returns whether `to` is reliably better than `from`. A fault that affects all nodes does not reach them at the same
 * moment, so a package must not move to a node that only seems better.
 */
function isSteadyFor(
  { snapshot, candidate }: PackagePlacementInputs,
  cause: PlacementCause,
  from: string,
  to: string,
): boolean {
  if (cause === 'net-down') return hasStableNets(snapshot, candidate, to);
  return cause !== 'check-failed' || passedChecksSinceFailure(snapshot, candidate, to, from);
}

/**
 * Returns whether a package that a required check stops may go to `node` without a new pass there. Addresses lose nothing
 * if that node is about to fail too, but programs, storage and the clients of a former leader could.
 */
function isBetterThanStopping({ snapshot, candidate }: PackagePlacementInputs, node: string): boolean {
  if (candidate.exclusive || candidate.resources.some(isProgram) || hasLeaderCheck(candidate))
    return failsOnlyOptionalChecks(snapshot, candidate, node);
  return unmetRequiredCheck(snapshot, candidate, node) === null;
}

function whyUnsteady({ snapshot, candidate }: PackagePlacementInputs, cause: PlacementCause, node: string): Reason {
  const down = packageNetsDownOrUnknown(snapshot, candidate, node, false);
  const health = snapshot.nodes[node]?.health ?? 'unheard';
  if (health !== 'alive') return { code: 'node-health', node, health };
  if (cause === 'check-failed') return findCheckFailure(snapshot, candidate, node) ?? { code: 'checks-pending', node };
  if (down.length > 0) return { code: 'net-down', node, nets: down };
  return { code: 'net-unsteady', node, nets: packageNets(snapshot, candidate) };
}

/** Cancels a halt that began as part of a move, if the package can still run on its node. */
function stayOnNode(
  { snapshot }: PackagePlacementInputs,
  node: string,
  cause: PlacementCause,
): { to: 'node'; node: string } | { to: 'as-is' } {
  const isThere = snapshot.nodes[node]?.health === 'alive' && cause !== 'node-leaving';
  return isThere ? { to: 'node', node } : { to: 'as-is' };
}
