/**
 * Generates faults of individual health checks: a change of leader, and one check of a package that fails while the
 * other passes.
 */

import type { Random } from '../../../drivers/simulator/random.js';
import type { Ms } from '../../base/time.js';
import { LONG_FAULT_MS, pickNode } from './fault-kinds.js';
import { faultAt, type Injection } from './injection.js';
import { pick, randomDuration } from './sampling.js';
import type { GeneratedCluster } from './topology.js';

interface Checked {
  name: string;
  nodes: string[];
  checks: { leader?: boolean }[];
}

function checkedPackages({ scenario }: GeneratedCluster): Checked[] {
  const packages = scenario.cluster['packages'] as Record<string, Partial<Checked>>;
  return Object.entries(packages).flatMap(([name, { nodes = [], checks }]) =>
    checks ? [{ name, nodes, checks }] : [],
  );
}

/**
 * Returns the faults that make a package's first health check pass on one node at a time, as if an external service
 * elected leaders in turn. Each leader passes until the next one's term begins, and then for `lagMs` more, which may be
 * negative. The last leader stays until all faults are healed.
 */
export function leaderChangeFaults(
  name: string,
  nodes: readonly string[],
  terms: readonly { at: Ms; leader: string }[],
  lagMs: Ms,
): Injection[] {
  return nodes.flatMap((replica) =>
    terms.flatMap(({ at, leader }, i) => {
      if (leader === replica || (i > 0 && terms[i - 1]!.leader !== replica)) return [];
      const from = i === 0 ? at : at + lagMs;
      const until = terms.slice(i).find((term) => term.leader === replica)?.at ?? Infinity;
      return from < until ? [faultAt(from, `service-off ${replica} ${name} 1`, until - from)] : [];
    }),
  );
}

/**
 * Simulates external software that elects a few leaders in turn, for each package that has a leader check (a health
 * check that passes only on that software's leader).
 */
export function generateLeaderChanges(random: Random, generated: GeneratedCluster, at: Ms): Injection[] {
  return checkedPackages(generated).flatMap(({ name, nodes, checks }) => {
    if (checks[0]!.leader !== true) return [];
    const apartMs = randomDuration(random, [500, 2500]);
    const terms = [0, 1, 2].map((n) => ({ at: Math.round(at / 2) + n * apartMs, leader: pick(random, nodes) }));
    return leaderChangeFaults(name, nodes, terms, pick(random, [-300, 0, 300]));
  });
}

export function generateSingleCheckFailures(random: Random, generated: GeneratedCluster, at: Ms): Injection[] {
  return checkedPackages(generated).flatMap(({ name, checks }) =>
    checks.map((_, i) =>
      faultAt(at, `service-off ${pickNode(random, generated)} ${name} ${i + 1}`, randomDuration(random, LONG_FAULT_MS)),
    ),
  );
}
