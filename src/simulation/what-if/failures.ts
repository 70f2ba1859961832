/**
 * Reproduces the earlier failures of a live cluster's packages in the simulation: the nodes that they are banned from
 * after failing there, and the failover count for `stopAfterMoves`.
 */

import type { ScenarioTestEnvironment } from '../../../drivers/lab.js';
import { parseFault } from '../../../drivers/scenario/scenario.js';
import { SimulatorLab } from '../../../drivers/simulator/lab.js';
import { withPackageOverride } from '../../core/placement/candidates/eligibility.js';
import type { WhatIfSituation } from './situation.js';

/**
 * Recreates each ban (a mark on a node where a package failed) by starting the package on that node and letting the
 * start fail. The caller checks the result.
 */
export async function reproducePackageBansInLab(
  lab: ScenarioTestEnvironment,
  { cluster, deviations }: WhatIfSituation,
): Promise<void> {
  for (const name of new Set(deviations.bans.map((ban) => ban.package))) {
    const run = (verb: string, ...flags: string[]) =>
      lab.runCommand(cluster.nodes[0]!.name, ['package', verb, name, ...flags]);
    // Disable the package first, because an automatic retry on a node would clear the mark (ban) that the failed start
    // leaves there.
    await run('disable');
    for (const { node } of deviations.bans.filter((ban) => ban.package === name)) {
      const fault = parseFault(`program-fail ${node} ${name} start killed`);
      await lab.injectFault(fault);
      await run('halt');
      await run('start', '--to', node);
      // A `service` program counts as running once it is spawned, so the command returns before it fails.
      await lab.runUntil(lab.now() + cluster.timing.nodeTimeoutMs);
      await lab.clearFault(fault);
    }
    await run('halt');
    if (name in deviations.holders) await run('start', '--to', deviations.holders[name]!);
    await run('enable');
  }
}

/**
 * Writes the failover counts into the cluster state of each simulated node, because no command sets them, and real failovers would
 * move other packages too. Returns what could not be restored.
 */
export function reproduceFailoverCountsInLab(lab: ScenarioTestEnvironment, { deviations }: WhatIfSituation): string[] {
  const counts = Object.entries(deviations.failovers);
  if (!(lab instanceof SimulatorLab)) {
    return counts.map(([name]) => `the number of recent failovers of package ${name} could not be reproduced`);
  }
  for (const [name, count] of counts) {
    const failovers = { count, kind: 'node', backOffMs: 0 } as const;
    for (const { node } of lab.network.daemons.values()) {
      const record = node?.state.membership.record;
      if (!record?.document) continue;
      // A simulation may rewrite the record, which no stage of the node can.
      const overrides = withPackageOverride(record.document.orders, name, { failovers });
      Object.assign(record, { document: { ...record.document, orders: overrides } });
    }
  }
  return [];
}
