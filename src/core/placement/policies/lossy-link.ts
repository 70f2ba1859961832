/** Moves a package away from a node whose link to the clients loses frames, if another node is measured to be clean. */
import { chooseBestNode } from '../candidates/choice.js';
import { lossyNetsOf } from '../candidates/eligibility.js';
import { dependencyGroup, groupHasManualStartPackage, whyRunningGroupCannotMoveToNode } from '../candidates/group.js';
import { mayMoveOnSuspicion } from './unreachable.js';
import { canMoveAutomatically, type PackagePlacementInputs, type PlacementVerdict } from '../verdict.js';

/** The move is a planned one. It counts toward no limit on failovers, because it must never keep a package down later. */
export function moveOffLossyLink(inputs: PackagePlacementInputs, node: string): PlacementVerdict | null {
  const { snapshot, orders, candidate, allowed } = inputs;
  if (snapshot.nodes[node]?.lossyNets === undefined || candidate.dependsOn.length > 0) return null;
  const group = dependencyGroup(snapshot.packages, candidate);
  const lossy = group
    .filter((member) => mayMoveOnSuspicion(member, group))
    .flatMap((member) => lossyNetsOf(snapshot, member, node).filter(({ isLossy }) => isLossy));
  if (lossy.length === 0 || !canMoveAutomatically(inputs) || groupHasManualStartPackage(snapshot, orders, candidate))
    return null;
  const cleaner = allowed.filter(
    (other) =>
      lossy.every((net) => net.cleaner.includes(other)) && whyRunningGroupCannotMoveToNode(inputs, other) === null,
  );
  const { node: to } = chooseBestNode(inputs, cleaner);
  if (to === null) return null;
  return {
    to: 'node',
    node: to,
    cause: 'lossy-link',
    why: [{ code: 'net-lossy', node, net: lossy[0]!.net, cleaner: to }],
  };
}
