/** Defines strategies for faults that spare the active node (rule S25), and for the transfer of the coordinator's role. */

import type { Random } from '../../../../drivers/simulator/random.js';
import type { Ms } from '../../../base/time.js';
import { faultAt, type Injection } from '../injection.js';
import { chance, pick, randomDuration } from '../sampling.js';
import type { GeneratedCluster } from '../topology.js';
import {
  buildClusterFromSpec,
  buildSchedule,
  TWO_PACKAGES,
  type FaultInjectionStrategy,
  type GeneratedClusterAndSchedule,
  type StrategyClusterSpec,
} from './fixture.js';
import { movePackageAt } from './partitions.js';

/** These are the default heartbeats and leases. Polls are rare, because they dominate the simulation time. */
const TIMING = { poll: '600ms', heartbeat: '200ms', nodeTimeout: '1s' };
const MOVED_AT_MS: Ms = 1500;
/** By this time, the move has been verified and the role has followed the package. */
const SETTLED_AT_MS: Ms = 7000;
/** A voter that fails this long after another finds a cluster that has noticed the first failure. */
const NOTICED_MS: Ms = 4100;

const CLUSTERS: readonly StrategyClusterSpec[] = [
  { nodes: 2, file: { quorum: 'none' } },
  { nodes: 2, arbiter: 'etcd' },
  { nodes: 2, arbiter: 'etcd' },
  { nodes: 2, arbiter: 'etcd', quorum: { onArbiterLoss: 'keep' } },
  { nodes: 2, arbiter: 'disk' },
  { nodes: 3 },
  { nodes: 3 },
  { nodes: 4 },
];

function generateCluster(random: Random, name: string, more: Partial<StrategyClusterSpec> = {}): GeneratedCluster {
  return buildClusterFromSpec(name, { ...pick(random, CLUSTERS), timing: TIMING, target: true, ...more });
}

function diskFault(random: Random, node: string): string {
  return pick(random, [`disk-frozen ${node}`, `disk-frozen ${node}`, `disk-full ${node}`, `disk-slow ${node} 300`]);
}

/** A standby whose vote is needed leaves in order, because any other fault would end the quorum. */
function standbyFault(
  random: Random,
  at: Ms,
  { nodes }: GeneratedCluster,
  standby: string,
  isNeeded: boolean,
): Injection {
  const rest = nodes.filter((node) => node !== standby).join(',');
  const on = (how: string): string => `${how} ${standby}`;
  const orderly = ['stop', 'stop', 'restart'].map(on);
  const sudden = [
    ...['power-off', 'kill', 'freeze', 'restart'].map(on),
    `cut ${standby}.eth0`,
    `split ${rest}|${standby}`,
  ];
  const fault = pick(random, isNeeded ? orderly : [...orderly, ...sudden]);
  return faultAt(at, fault, fault.startsWith('restart') ? null : randomDuration(random, [1500, 5000]));
}

/** The package leaves the first coordinator. Disks or another voter then fail, and then a standby does. */
function bystanders(random: Random): GeneratedClusterAndSchedule {
  const generated = generateCluster(random, 'bystanders');
  const { nodes, hasArbiter } = generated;
  const active = pick(random, nodes.slice(1));
  const standbys = nodes.filter((node) => node !== active);
  const injections = [movePackageAt(MOVED_AT_MS, active)];
  let at = SETTLED_AT_MS + Math.round(random.between(0, 400));
  let isNeeded = false;
  if (chance(random, 0.65)) {
    for (const node of pick(random, [[active], standbys, nodes])) {
      injections.push(faultAt(at, diskFault(random, node), 6000));
    }
    at += Math.round(random.between(1, 600));
  } else if (hasArbiter || standbys.length > 1) {
    injections.push(faultAt(at, hasArbiter ? 'arbiter-off' : `power-off ${standbys.at(-1)!}`, 2 * NOTICED_MS));
    at += NOTICED_MS;
    isNeeded = true;
  }
  // Rule V5: a standby that stops lends its vote only if it was halted. Without the halt, the package may go down.
  if (isNeeded && chance(random.stream('halt'), 0.75)) {
    injections.push({ at: at - 1000, do: 'ask', node: active, request: { ask: 'node-halt', node: standbys[0]! } });
  }
  injections.push(standbyFault(random, at, generated, standbys[0]!, isNeeded));
  return { generated, schedule: buildSchedule(injections, { endsAt: at + 4000, stableForMs: 500 }) };
}

/** Every few seconds, a move or an orderly stop makes the role change hands, while messages are late or lost. */
function roleTransfer(random: Random): GeneratedClusterAndSchedule {
  const generated = generateCluster(random, 'role-transfer', { target: false, packages: TWO_PACKAGES });
  const { nodes } = generated;
  const noise = pick(random, ['duplicate 50%', 'reorder 50%', 'loss 20%', 'delay 40ms']);
  const injections = [faultAt(MOVED_AT_MS, noise, Infinity)];
  let at = MOVED_AT_MS;
  for (let round = 0; round < 3; round++, at += 3000) {
    const [node, other] = [pick(random, nodes), pick(random, nodes)];
    for (const name of generated.packages) {
      const request = { ask: 'package-move', package: name, to: pick(random, nodes.slice(round % 2)) } as const;
      injections.push({ at, do: 'ask', node: other, request });
    }
    const rest = nodes.filter((it) => it !== node).join(',');
    const fault = pick(random, [`kill ${node}`, `stop ${node}`, `freeze ${node}`, `split ${node}|${rest}`]);
    injections.push(faultAt(at + Math.round(random.between(900, 1700)), fault, randomDuration(random, [50, 1500])));
  }
  return { generated, schedule: buildSchedule(injections, { stableForMs: 500 }) };
}

export const BYSTANDER_STRATEGIES: Record<string, FaultInjectionStrategy> = {
  bystanders: {
    tries: 'disks, standbys and the arbiter fail around a healthy active node',
    share: 0.08,
    draw: bystanders,
  },
  'role-transfer': {
    tries: "nodes fail while the coordinator's role follows the packages",
    share: 0.04,
    draw: roleTransfer,
  },
};
