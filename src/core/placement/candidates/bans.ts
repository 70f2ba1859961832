/** Finds the bans of a package from a node. A ban is a preference: it yields to an operator, and never keeps a package down. */

import { endOf, isHeld, type Avoidance, type BanCause } from '../../../base/avoidance.js';
import type { ClusterSnapshot } from '../state.js';

type Ban = Avoidance & { cause: BanCause };

export function bansOf({ nodes, reachability, memory, now }: ClusterSnapshot, name: string, node: string): Ban[] {
  const bans: Ban[] = [];
  const job = nodes[node]?.jobs[name];
  const probed = reachability?.[name];
  const failedStart = memory.failed[`${name}@${node}`];
  if (job?.failure === 'here') bans.push({ cause: 'program-failed', package: name, node, ...endOf(job.ban, now) });
  if (probed?.facts.avoided.includes(node)) {
    bans.push({ cause: 'was-unreachable', package: name, node, ...endOf(probed.holds[node], now) });
  }
  if (isHeld(failedStart, now)) {
    bans.push({ cause: 'start-failed-before', package: name, node, ...endOf(failedStart, now) });
  }
  return bans;
}
