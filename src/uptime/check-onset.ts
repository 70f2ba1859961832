/** A health check needs several attempts to change its result, and clients are affected from the first of them. */

import type { Package } from '../base/cluster.js';
import type { Ms } from '../base/time.js';
import { reportedCheckOnset } from '../core/health/checks/check-onset.js';
import type { ReportedCheckOnset } from '../core/health/state.js';
import type { Node } from '../core/node.js';

/** Returns the first attempt of the check whose result on that node has just changed to `passes`, or null if it is not known. */
export function findCheckOnset(
  node: Node,
  { name, checks = [] }: Package,
  where: string,
  passes: boolean,
  now: Ms,
): Ms | null {
  const times = checks.flatMap(({ preference }, index) => {
    const onset = preference ? undefined : lastChange(node, where, name, index);
    return onset?.passes === passes && now - onset.heardAt <= node.cluster.timing.nodeTimeoutMs ? onset.at : [];
  });
  return times.length > 0 ? Math.max(...times) : null;
}

function lastChange(
  { state, options }: Node,
  where: string,
  name: string,
  index: number,
): ReportedCheckOnset | undefined {
  if (where !== options.node) return reportedCheckOnset(state.health, where, name, index);
  const own = state.health.checks.own[name]?.[index];
  return own?.change && { passes: own.passes === true, at: own.change.onsetAt, heardAt: own.change.at };
}
