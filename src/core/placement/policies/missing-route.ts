/**
 * Moves a routed package away from a node that has no route to its clients. baton does not restore the route, which
 * belongs to the host's network configuration.
 */

import type { Ms } from '../../../base/time.js';
import type { NamedMissingRoute } from '../../membership/peers/node-view.js';
import type { Reason } from '../../reporting/reason.js';
import { dependencyGroup, shouldRunAutomatically, whyRunningGroupCannotMoveToNode } from '../candidates/group.js';
import { missingRoutesOf } from '../candidates/readiness-tests.js';
import type { PackagePlacementInputs, PlacementVerdict } from '../verdict.js';
import { decidePackageMoveOffNode } from './leaving.js';

/** The time that a DHCP client, a network manager or a routing daemon gets to put the route back. */
const RESTORE_WAIT_MS: Ms = 5000;

/** Returns null unless the package, or one that depends on it, is cut off on `node` and another node is better off. */
export function moveIfRouteIsMissing(inputs: PackagePlacementInputs, node: string): PlacementVerdict | null {
  const { snapshot, overrides, candidate, allowed } = inputs;
  if (snapshot.nodes[node]?.missingRoutes === undefined || candidate.dependsOn.length > 0) return null;
  const group = dependencyGroup(snapshot.packages, candidate).filter(
    (member) => member === candidate || shouldRunAutomatically(snapshot, overrides, member),
  );
  const missingOn = (other: string): NamedMissingRoute[] =>
    group.flatMap((member) => missingRoutesOf(snapshot, member, other));
  const missing = missingOn(node);
  const lost = missing.find(({ isCutOff }) => isCutOff);
  if (lost === undefined) return null;
  const isAlsoMissingHere = ({ net, family }: NamedMissingRoute): boolean =>
    missing.some((route) => route.net === net && route.family === family);
  const better = allowed.filter(
    (other) =>
      missingOn(other).every((route) => route.family !== lost.family && isAlsoMissingHere(route)) &&
      whyRunningGroupCannotMoveToNode(inputs, other) === null,
  );
  if (better.length === 0 || !snapshot.lasts(`no-route ${candidate.name}@${node}`, RESTORE_WAIT_MS)) return null;
  const why: Reason[] = [{ code: 'no-route', node, family: lost.family }];
  const verdict = decidePackageMoveOffNode({ ...inputs, allowed: better }, node, 'net-down', why);
  return verdict.to === 'node' && verdict.node !== node ? verdict : null;
}
