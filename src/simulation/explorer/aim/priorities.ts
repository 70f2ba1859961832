/** Defines a fault injection strategy for node priorities, weighted health checks and `failbackDelay`. */

import type { Random } from '../../../../drivers/simulator/random.js';
import { faultAt } from '../injection.js';
import { chance, pick, randomDuration } from '../sampling.js';
import {
  FIRST_INJECTION_MS,
  buildClusterFromSpec,
  buildSchedule,
  type FaultInjectionStrategy,
  type GeneratedClusterAndSchedule,
} from './fixture.js';

function changingPriorities(random: Random): GeneratedClusterAndSchedule {
  const nodes = ['alpha', 'beta', 'gamma'].slice(0, pick(random, [2, 3, 3]));
  const timing = { every: '200ms', timeout: '100ms', fall: pick(random, [1, 2]), rise: pick(random, [1, 2]) };
  const checks: object[] = [80, 81].map((tcp) => ({ tcp, ...timing, weight: pick(random, [-200, -20, -1, 2, 20]) }));
  if (chance(random, 0.3)) checks.push({ tcp: 82, ...timing, required: chance(random, 0.5) });
  const web = {
    addresses: ['10.77.0.100'],
    nodePriorities: Object.fromEntries(nodes.map((node) => [node, pick(random, [90, 100, 100, 101, 250])])),
    checks,
    ...(chance(random, 0.8) && { failback: 'automatic', failbackDelay: pick(random, ['0s', '1s', '3s', '7s']) }),
  };
  const generated = buildClusterFromSpec('changing-priorities', {
    nodes: nodes.length,
    packages: { web },
    ...(nodes.length === 2 && { arbiter: 'etcd' }),
  });
  let at = FIRST_INJECTION_MS;
  const injections = Array.from({ length: 6 }, () => {
    const node = pick(random, [...nodes, 'holder']);
    const fault = chance(random, 0.7)
      ? `service-off ${node} web ${pick(random, [1, 2, checks.length])}`
      : `${pick(random, ['kill', 'stop', 'freeze', 'power-off'])} ${node}`;
    at += randomDuration(random, [100, 2500]);
    return faultAt(at, fault, randomDuration(random, [300, 5000]));
  });
  return { generated, schedule: buildSchedule(injections, { endsAt: at + 5000 }) };
}

export const PRIORITY_STRATEGIES: Record<string, FaultInjectionStrategy> = {
  'changing-priorities': {
    tries: 'weighted health checks change the priorities of the nodes, while nodes fail and failbacks wait',
    isByNameOnly: true,
    draw: changingPriorities,
  },
};
