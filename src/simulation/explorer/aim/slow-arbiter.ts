/** Defines a strategy against the rules that let a node rely on a slow or pausing arbiter (A9 to A11). */

import type { Random } from '../../../../drivers/simulator/random.js';
import type { Ms } from '../../../base/time.js';
import { faultAt } from '../injection.js';
import { chance, pick } from '../sampling.js';
import {
  buildClusterFromSpec,
  buildSchedule,
  FAULT_DURATION_UNTIL_RECOVERY_MS,
  TWO_PACKAGES,
  type FaultInjectionStrategy,
  type GeneratedClusterAndSchedule,
} from './fixture.js';
import { movePackageAt, movePackageToCoordinatorAt } from './partitions.js';

const SPLIT_AT_MS: Ms = 4200;

/** Both halves serve a package and race for the arbiter. Later, the coordinator or the arbiter falls silent for a while. */
function raceForSlowArbiter(random: Random): GeneratedClusterAndSchedule {
  const kind = pick(random, ['baton', 'baton', 'etcd', 'disk'] as const);
  const generated = buildClusterFromSpec('slow-arbiter', {
    nodes: pick(random, [2, 2, 2, 4]),
    arbiter: kind === 'disk' ? 'disk' : 'etcd',
    target: true,
    packages: TWO_PACKAGES,
    ...(chance(random, 0.5) && { timing: 'default' }),
    quorum: { ...(kind === 'baton' && { arbiter: { baton: { address: '10.77.0.9' } } }) },
  });
  const between = (from: Ms, to: Ms): Ms => Math.round(random.between(from, to));
  const apart = generated.nodes.length === 2 ? 'split first|second' : 'split first,second|third,fourth';
  const at = SPLIT_AT_MS + pick(random, [between(-100, 500), between(1000, 2000)]);
  const forMs = between(600, 3000);
  const silence = pick(random, [
    faultAt(at, `freeze-for first ${forMs}ms`),
    faultAt(at, 'arbiter-freeze', forMs),
    faultAt(at, kind === 'disk' ? 'arbiter-freeze' : 'block first arbiter', forMs),
  ]);
  const injections = [
    movePackageToCoordinatorAt(1500),
    movePackageAt(1700, generated.nodes.length === 2 ? 'second' : 'third', 'mail'),
    faultAt(2000, `arbiter-slow ${between(60, kind === 'disk' ? 200 : 450)}ms`, FAULT_DURATION_UNTIL_RECOVERY_MS),
    faultAt(SPLIT_AT_MS, apart, pick(random, [FAULT_DURATION_UNTIL_RECOVERY_MS, between(400, 4000)])),
    silence,
  ];
  return { generated, schedule: buildSchedule(injections, { endsAt: at + forMs + 2000 }) };
}

export const SLOW_ARBITER_STRATEGIES: Record<string, FaultInjectionStrategy> = {
  'slow-arbiter': {
    tries: 'two halves race for a slow arbiter, which then pauses or loses the coordinator',
    isLater: true,
    draw: raceForSlowArbiter,
  },
};
