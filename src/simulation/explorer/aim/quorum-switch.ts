/** Defines the strategy that injects faults while a pair switches from `quorum: none` to a quorum (rules F10 to F13). */

import type { Random } from '../../../../drivers/simulator/random.js';
import type { Ms } from '../../../base/time.js';
import { COORDINATOR_PLACEHOLDER } from '../fault-kinds.js';
import { faultAt, type Injection } from '../injection.js';
import { chance, pick } from '../sampling.js';
import { CONFIG_CHANGE_TIMING, CONFIG_PLAN_TO_APPLY_DELAY_MS } from './config-changes.js';
import {
  buildClusterFromSpec,
  buildSchedule,
  type FaultInjectionStrategy,
  type GeneratedClusterAndSchedule,
} from './fixture.js';

export const QUORUM_SWITCH_STRATEGIES: Readonly<Record<string, FaultInjectionStrategy>> = {
  'quorum-begins': {
    tries: 'a pair with quorum: none gets an arbiter or a third node, and is split or crashes during the switch',
    isLater: true,
    draw: quorumBegins,
  },
};

const APPLY_AT_MS: Ms = 2500;
/** The period after the command in which the probation ends, and the voters change. */
const SWITCH_AFTER_MS = [1400, 1900] as const;

function quorumBegins(random: Random): GeneratedClusterAndSchedule {
  const hasThirdNode = chance(random, 0.3);
  const spec = {
    ...(hasThirdNode ? { nodes: 3 } : { nodes: 2, arbiter: 'etcd' as const }),
    target: true,
    timing: CONFIG_CHANGE_TIMING,
    packages: {
      web: {
        nodes: pick(random, [
          ['alpha', 'beta'],
          ['beta', 'alpha'],
        ]),
        addresses: ['10.77.0.100'],
      },
    },
  };
  const generated = buildClusterFromSpec('quorum-begins', spec);
  const pair = buildClusterFromSpec('quorum-begins', { ...spec, nodes: 2, file: { quorum: 'none' } }).scenario.cluster;
  const next = { quorum: undefined, ...generated.scenario.cluster };
  const scenario = {
    ...generated.scenario,
    cluster: pair,
    files: { next },
    differs: hasThirdNode ? { gamma: next } : {},
  };
  const node = (): string => pick(random, ['alpha', 'beta', COORDINATOR_PLACEHOLDER]);
  const at = APPLY_AT_MS + (chance(random, 0.8) ? random.between(...SWITCH_AFTER_MS) : random.between(0, 1500));
  const split = faultAt(at, pick(random, ['split alpha|beta', `isolate ${node()}`]), random.between(1500, 7000));
  const crash = faultAt(
    at + random.between(0, 50),
    `${pick(random, ['kill', 'power-off', 'freeze'])} ${node()}`,
    random.between(50, 2500),
  );
  const on = pick(random, ['alpha', 'beta']);
  const injections: Injection[] = [
    { at: APPLY_AT_MS - CONFIG_PLAN_TO_APPLY_DELAY_MS, do: 'command', node: on, command: 'plan next' },
    { at: APPLY_AT_MS, do: 'command', node: on, command: 'apply next' },
    // Slow disks stretch the steps of the switch, which otherwise take a few milliseconds.
    ...['alpha', 'beta'].map((name) => faultAt(APPLY_AT_MS + 1000, `disk-slow ${name} ${pick(random, [5, 40])}`, 1500)),
    ...pick(random, [[split], [split], [crash], [split, crash]]),
  ];
  return { generated: { ...generated, scenario }, schedule: buildSchedule(injections, { endsAt: at + 7000 }) };
}
