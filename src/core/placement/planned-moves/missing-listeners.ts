/** Warns an operator of ports that serve clients, and on which the destination of a planned move has no listener. */

import type { Package } from '../../../base/cluster.js';
import { isProgram } from '../../../base/configured/package-programs.js';
import { findPackage } from '../../../base/lookup.js';
import { dependencyGroup } from '../candidates/group.js';
import { decidePlacements, type PlacementDecision } from '../decision.js';
import type { ClusterSnapshot, OperatorRequestTask, RequestPlan } from '../state.js';
import { MOVING_REQUESTS } from './move-verification.js';

/** Returns one line for each package. The move goes ahead, because many services bind when the address arrives. */
export function describeMissingListeners(
  snapshot: ClusterSnapshot,
  { request }: Pick<OperatorRequestTask, 'request'>,
  { overrides, targets, awaits = [] }: RequestPlan,
): string[] {
  if (!MOVING_REQUESTS.includes(request.ask)) return [];
  const warnings = new Map<string, string>();
  let decided: PlacementDecision | undefined;
  const destinationOf = (name: string): string | undefined => {
    if (targets[name] !== undefined) return targets[name].to;
    const verdict = (decided ??= decidePlacements(snapshot, overrides)).verdicts[name];
    return verdict?.to === 'node' ? verdict.node : undefined;
  };
  for (const moved of [...Object.keys(targets), ...awaits].flatMap((name) => findPackage(snapshot, name) ?? [])) {
    const group = dependencyGroup(snapshot.packages, moved);
    if (group.some(startsPrograms)) continue;
    for (const { name } of group) {
      const missing = snapshot.reachability?.[name]?.facts.missingListeners ?? {};
      const node = Object.keys(missing).length === 0 ? undefined : destinationOf(moved.name);
      if (node === undefined || missing[node] === undefined) continue;
      warnings.set(name, snapshot.wording.reason({ code: 'no-listener', node, package: name, ports: missing[node] }));
    }
  }
  return [...warnings.values()].map((text) => `Warning: ${text}`);
}

/** A program that runs only on the active node is not expected to listen on a standby node. */
function startsPrograms({ resources }: Package): boolean {
  return resources.some((it) => isProgram(it) && !it.warm);
}
