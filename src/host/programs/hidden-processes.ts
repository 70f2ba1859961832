/** Finds the `process` checks that cannot work, because /proc hides other processes from batond. */

import { findProcessHiding } from '../../../drivers/agent/process-hiding.js';
import type { Cluster } from '../../base/cluster.js';
import { processNameOfCheck } from '../../base/configured/check-kinds.js';
import { configuredChecks } from '../../config/configured-checks.js';
import type { AlarmFacts, ProcessHiding } from '../../core/reporting/alarm.js';
import { describeProcessHiding } from '../../render/wording/process-hiding.js';
import type { CommandFinding } from './command-readiness.js';

function packagesWithProcessCheck({ packages }: Cluster, node: string): string[] {
  return packages
    .filter((pkg) =>
      configuredChecks(pkg).some(
        ({ target, nodes = pkg.nodes }) => processNameOfCheck(target) !== null && nodes.includes(node),
      ),
    )
    .map(({ name }) => name);
}

/** Returns null unless the node has a `process` check and this process cannot see the others. */
export function findBlindProcessChecks(
  cluster: Cluster,
  node: string,
  hiding: ProcessHiding | null,
): AlarmFacts['processes-hidden'] | null {
  if (hiding === null) return null;
  const packages = packagesWithProcessCheck(cluster, node);
  return packages.length === 0 ? null : { ...hiding, packages };
}

/** `baton apply` makes this check inside batond's sandbox. What a user other than root can see says nothing about batond. */
export function checkProcessVisibility(cluster: Cluster, node: string): CommandFinding[] {
  const blind = process.getuid?.() === 0 ? findBlindProcessChecks(cluster, node, findProcessHiding()) : null;
  return blind === null ? [] : [{ severity: 'warning', ...describeProcessHiding(blind) }];
}
