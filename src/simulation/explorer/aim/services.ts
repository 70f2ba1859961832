/** Defines a strategy in which the service behind an address fails while all networks are healthy. */

import type { Random } from '../../../../drivers/simulator/random.js';
import { faultAt } from '../injection.js';
import { chance, pick, shuffled } from '../sampling.js';
import {
  FIRST_INJECTION_MS,
  buildClusterFromSpec,
  buildSchedule,
  type FaultInjectionStrategy,
  type GeneratedClusterAndSchedule,
} from './fixture.js';

const PLACEHOLDERS = ['first', 'second', 'third'];

/**
 * Makes the service fail on one node after another, or on all at once as from a common cause. Nodes may also go silent
 * in between.
 */
function servicesDie(random: Random): GeneratedClusterAndSchedule {
  const check = {
    tcp: 80,
    every: '200ms',
    timeout: '100ms',
    fall: pick(random, [1, 2, 3]),
    rise: pick(random, [1, 2]),
  };
  // Only a check with the default timing detects crashes.
  const checks = [chance(random.stream('default timing'), 0.4) ? { tcp: 80 } : check];
  const packages = { web: { addresses: ['10.77.0.100'], checks } };
  const generated = buildClusterFromSpec('services-die', { nodes: 3, packages });
  const apartMs = pick(random, [20, 300, 1500]);
  const injections = shuffled(random, PLACEHOLDERS).map((part, n) =>
    faultAt(
      Math.round(FIRST_INJECTION_MS + n * apartMs * random.between(0.5, 1.5)),
      `service-off ${part} web`,
      2000 + 500 * n,
    ),
  );
  if (chance(random, 0.4)) {
    const how = pick(random, ['isolate second', 'freeze second', 'kill second', 'delay 100ms']);
    injections.push(faultAt(Math.round(FIRST_INJECTION_MS + random.between(0, 1500)), how, 1500));
  }
  return { generated, schedule: buildSchedule(injections, { endsAt: FIRST_INJECTION_MS + 6000 }) };
}

export const SERVICE_STRATEGIES: Record<string, FaultInjectionStrategy> = {
  'services-die': {
    tries: 'the service behind a virtual IP fails on one node after another, or on all nodes at once',
    isLater: true,
    draw: servicesDie,
  },
};
