/** Defines a strategy for packages that compete for room. Each has room on its first node, but perhaps not on the others (L16). */

import type { Random } from '../../../../drivers/simulator/random.js';
import type { Ms } from '../../../base/time.js';
import { faultAt } from '../injection.js';
import { chance, pick, shuffled } from '../sampling.js';
import {
  buildClusterFromSpec,
  buildSchedule,
  FAULT_DURATION_UNTIL_RECOVERY_MS,
  type FaultInjectionStrategy,
  type GeneratedClusterAndSchedule,
} from './fixture.js';

const POWER_LOSS_MS: Ms = 4000;
const NODES = ['alpha', 'beta', 'gamma', 'delta'];
const NAMES = ['web', 'mail', 'files', 'shop', 'wiki'];

interface CompetingPackage extends Record<string, unknown> {
  addresses: string[];
  nodes: string[];
  weight: number;
}

function generatePackages(random: Random, nodes: readonly string[]): Record<string, CompetingPackage> {
  const packages: Record<string, CompetingPackage> = {};
  for (const [i, name] of NAMES.slice(0, pick(random, [2, 3, 4, 5])).entries()) {
    const own: CompetingPackage = {
      addresses: [`10.77.0.${100 + i}`],
      nodes: shuffled(random, nodes).slice(0, pick(random, [2, 2, 3])),
      weight: pick(random, [1, 2, 4]),
      priority: pick(random, [0, 0, 1, 2]),
      ...(chance(random, 0.25) && { givesWay: true }),
      ...(chance(random, 0.2) && { failover: 'min-package-node' }),
    };
    const other = i > 0 && chance(random, 0.4) ? pick(random, Object.keys(packages)) : null;
    if (other === null) packages[name] = own;
    else if (chance(random, 0.4)) packages[name] = { ...own, dependsOn: [other], nodes: packages[other]!.nodes };
    else packages[name] = packages[other]!.nodes[0] === own.nodes[0] ? own : { ...own, excludes: [other] };
  }
  return packages;
}

function scarceRoom(random: Random): GeneratedClusterAndSchedule {
  const nodes = NODES.slice(0, pick(random, [3, 3, 4]));
  const packages = generatePackages(random, nodes);
  const generated = buildClusterFromSpec('scarce-room', { nodes: nodes.length, timing: 'default', packages });
  const entries = generated.scenario.cluster['nodes'] as Record<string, object>;
  for (const node of nodes) {
    const atHome = Object.values(packages).filter((pkg) => pkg.nodes[0] === node);
    const capacity = atHome.reduce((sum, { weight }) => sum + weight, 0) + pick(random, [1, 2, 4, 6]);
    if (chance(random, 0.8)) entries[node] = { ...entries[node], capacity };
  }
  const lost = pick(random, Object.values(packages)).nodes[0]!;
  const loss = faultAt(POWER_LOSS_MS, `power-off ${lost}`, FAULT_DURATION_UNTIL_RECOVERY_MS);
  return { generated, schedule: buildSchedule([loss], { awaitsLiveness: true }) };
}

export const SCARCE_ROOM_STRATEGIES: Record<string, FaultInjectionStrategy> = {
  'scarce-room': {
    tries: 'a node loses its power in a cluster whose packages have weights, exclusions and dependencies',
    share: 0.02,
    draw: scarceRoom,
  },
};
