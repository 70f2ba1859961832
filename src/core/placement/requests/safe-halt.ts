/**
 * Implements `node halt --safe`. The coordinator plans one request after another, and each sees the orders of those before
 * it. Comparing where the packages end up, and not where they run now, therefore also holds while another halt is in progress.
 */

import type { OperatorOverrides } from '../../membership/replication/cluster-state.js';
import { describeReasons } from '../../reporting/wording.js';
import { decidePlacements } from '../decision.js';
import { rehearsePlacements } from '../reporting/failover-rehearsal.js';
import type { ClusterSnapshot } from '../state.js';

/** Returns which package the orders would leave without a node, and why, or null if there is none. */
export function whyHaltIsUnsafe(snapshot: ClusterSnapshot, overrides: OperatorOverrides, node: string): string | null {
  const before = rehearsePlacements(snapshot);
  const after = rehearsePlacements({ ...snapshot, clusterState: { ...snapshot.clusterState, orders: overrides } });
  const [now, inTheEnd] = [snapshot, after].map((it) => decidePlacements(it, overrides).verdicts);
  for (const { name, dependsOn } of snapshot.packages) {
    if (!runsIn(before, name)) continue;
    // A package that finds room only after others have made way is down in the meantime.
    const mustWait = dependsOn.length === 0 && now![name]!.to === 'rest';
    if (!mustWait && runsIn(after, name)) continue;
    const { why } = (mustWait ? now : inTheEnd)![name]!;
    return `${node} stays in service, because ${name} would be left without a node: ${describeReasons(snapshot, why)}`;
  }
  return null;
}

function runsIn({ clusterState, nodes }: ClusterSnapshot, name: string): boolean {
  const { node = null, state } = clusterState.placements[name] ?? {};
  return state === 'run' && node !== null && nodes[node]?.health !== 'lost';
}
