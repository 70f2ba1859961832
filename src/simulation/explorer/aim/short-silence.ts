/** Defines a strategy against the rule that no node is fenced before it has been silent for `nodeTimeout` (S27). */

import type { Random } from '../../../../drivers/simulator/random.js';
import type { Ms } from '../../../base/time.js';
import { faultAt, type Injection } from '../injection.js';
import { chance, pick } from '../sampling.js';
import {
  buildClusterFromSpec,
  buildSchedule,
  type FaultInjectionStrategy,
  type GeneratedClusterAndSchedule,
  type StrategyClusterSpec,
} from './fixture.js';
import { movePackageAt } from './partitions.js';

const MOVE_AT_MS: Ms = 1500;

const QUORUMS: readonly StrategyClusterSpec[] = [
  { nodes: 3 },
  { nodes: 3 },
  { nodes: 2, arbiter: 'etcd' },
  { nodes: 2, arbiter: 'disk' },
];

/** The active node falls silent for about `nodeTimeout`, while it is the coordinator, or before the role has followed it. */
function silenceActiveNode(random: Random): GeneratedClusterAndSchedule {
  const between = (from: Ms, to: Ms): Ms => Math.round(random.between(from, to));
  const generated = buildClusterFromSpec('short-silence', {
    ...pick(random, QUORUMS),
    target: true,
    ...(chance(random, 0.5) && { timing: 'default' }),
    topology: { fences: { pdu: { shuts: 'power', takes: '50ms' } } },
    file: { fenceAgents: [{ command: ['/lab/pdu'], action: 'reboot', timeout: '2s' }] },
  });
  const [active, ...others] = chance(random, 0.5) ? ['first', 'second', 'third'] : ['second', 'first', 'third'];
  const at = MOVE_AT_MS + between(500, 3000);
  const forMs = between(450, 1200);
  const silence = pick(random, [
    faultAt(at, `freeze-for ${active} ${forMs}ms`),
    faultAt(at, `freeze-for ${active} ${forMs}ms`),
    faultAt(at, `isolate ${active}`, forMs),
    faultAt(at, `kill ${active}`, forMs - 300),
  ]);
  const other = pick(random, others.slice(0, generated.nodes.length - 1));
  const complications: Injection[][] = [
    [],
    [faultAt(at + between(-300, 600), `freeze-for ${other} ${between(200, 900)}ms`)],
    [faultAt(at + between(-600, 300), `kill ${other}`, 1)],
    [faultAt(at - between(300, 1500), `block ${active} ${other}`, 3000)],
  ];
  const move = movePackageAt(MOVE_AT_MS, active);
  return { generated, schedule: buildSchedule([move, silence, ...pick(random, complications)]) };
}

export const SHORT_SILENCE_STRATEGIES: Record<string, FaultInjectionStrategy> = {
  'short-silence': {
    tries: 'the active node has a fence agent, and is silent for a little less or more than nodeTimeout',
    share: 0.02,
    draw: silenceActiveNode,
  },
};
