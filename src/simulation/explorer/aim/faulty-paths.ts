/**
 * Defines the strategy for the table of paths. One cable, trunk, switch, router's link or node of a link monitor is dead,
 * works in one direction, loses frames or is slow, amid noise that must not change the place that baton names (rule S26).
 */

import { scenarioSchema } from '../../../../drivers/scenario/scenario.js';
import type { Random } from '../../../../drivers/simulator/random.js';
import type { Ms } from '../../../base/time.js';
import { faultAt } from '../injection.js';
import { chance, pick, pickWeighted } from '../sampling.js';
import type { GeneratedCluster } from '../topology.js';
import {
  FAULT_DURATION_UNTIL_RECOVERY_MS,
  ROUTER_ADDRESS,
  buildSchedule,
  type FaultInjectionStrategy,
  type GeneratedClusterAndSchedule,
} from './fixture.js';

const NAME = 'faulty-paths';
const NODES = ['alpha', 'beta', 'gamma', 'delta', 'epsilon'];
const SWITCHES = ['left', 'middle', 'right'];
/** The cluster has measured its idle round trips by this time. */
const MEASURED_BY_MS: Ms = 7000;

/** A fault, and the time that baton needs to name a place for it. */
type Draw = (random: Random, generated: GeneratedCluster) => [fault: string, forMs: Ms];

const [DEAD_MS, LOSSY_MS, SLOW_MS] = [8000, 9000, 16_000];

const trunk = (random: Random, { scenario }: GeneratedCluster): string => pick(random, scenario.topology.trunks);
const link = (random: Random, generated: GeneratedCluster): string =>
  pick(random, [pick(random, generated.nics), trunk(random, generated), 'router.eth0']);

const CULPRITS: [number, Draw][] = [
  [2, (r, d) => [`cut ${pick(r, d.nics)}`, DEAD_MS]],
  [3, (r, d) => [`drop ${pick(r, ['in', 'out', 'both'])} ${pick(r, d.nics)}`, DEAD_MS]],
  [2, (r, d) => [`trunk ${trunk(r, d)}`, DEAD_MS]],
  [2, (r, d) => [`loss 100% ${trunk(r, d)} ${pick(r, ['in', 'out'])}`, DEAD_MS]],
  [2, (r, d) => [`${pick(r, ['switch-off', 'switch-mute'])} ${pick(r, d.switches)}`, DEAD_MS]],
  [1, () => ['client-off router', DEAD_MS]],
  [1, (r, d) => [`power-off ${pick(r, d.nodes)}`, DEAD_MS]],
  [2, (r, d) => [`loss ${pick(r, [10, 20])}% ${link(r, d)} ${pick(r, ['in', 'out', 'both'])}`, LOSSY_MS]],
  [5, (r, d) => [`delay ${pick(r, [30, 40, 80])}ms ${link(r, d)}`, SLOW_MS]],
];

const NOISE: readonly ((random: Random, generated: GeneratedCluster) => string)[] = [
  () => 'loss 0.1%',
  (r) => `limit-pings router ${pick(r, [1, 5, 10])}`,
  (r, d) => `loss ${pick(r, [30, 100])}% ${pick(r, d.nics)} for ${pick(r, [200, 500])}ms`,
  (r, d) => `delay ${pick(r, [2, 10])}ms ${pick(r, d.nics)}`,
  (r, d) => `freeze-for ${pick(r, d.nodes)} ${pick(r, [100, 400])}ms`,
  () => 'duplicate 10%',
];

/** Spreads the NICs over a chain of switches. The configuration file names the switches in most seeds. */
function generateCluster(random: Random): GeneratedCluster {
  const [count, hasStandby] = pickWeighted<[number, boolean]>(random, [
    [2, [2, true]],
    [2, [3, false]],
    [3, [4, false]],
    [1, [5, false]],
  ]);
  const nodes = NODES.slice(0, count);
  const switches = SWITCHES.slice(0, pick(random, [2, 2, 3]));
  const names = hasStandby ? ['eth0', 'eth1'] : ['eth0'];
  const nics = nodes.flatMap((node) => names.map((nic) => `${node}.${nic}`));
  const switchOf = Object.fromEntries(
    nics.map((nic, i) => [nic, chance(random, 0.8) ? switches[i % switches.length]! : pick(random, switches)]),
  );
  const byNode = (of: (node: string, i: number) => object): object =>
    Object.fromEntries(nodes.map((it, i) => [it, of(it, i)]));
  const nicsBySwitch = switches.map((name) => [name, nics.filter((nic) => switchOf[nic] === name)] as const);
  const scenario = scenarioSchema.parse({
    title: `explorer strategy ${NAME}`,
    topology: {
      switches,
      trunks: switches.slice(1).map((name, i) => `${switches[i]}-${name}`),
      nodes: byNode((node) => Object.fromEntries(names.map((nic) => [nic, switchOf[`${node}.${nic}`]]))),
      clients: { router: { switch: pick(random, switches), addresses: [`${ROUTER_ADDRESS}/24`] } },
    },
    cluster: {
      nets: { public: { heartbeat: 'public', ...(chance(random, 0.8) && { targets: [ROUTER_ADDRESS] }) } },
      nodes: byNode((_, i) => ({
        public: { primary: 'eth0', ...(hasStandby && { standby: ['eth1'] }), address: `10.77.0.${i + 1}/24` },
      })),
      ...(chance(random, 0.7) && { switches: Object.fromEntries(nicsBySwitch.filter(([, on]) => on.length > 0)) }),
    },
    steps: [{ at: '0s', say: 'begin' }],
    until: '1m',
  });
  return {
    scenario: { ...scenario, name: `aim-${NAME}` },
    nodes,
    nics,
    switches,
    packages: [],
    addresses: [],
    hasArbiter: false,
    hasLine: false,
    hasDisk: false,
    mayLose: 0,
  };
}

function faultyPaths(random: Random): GeneratedClusterAndSchedule {
  const generated = generateCluster(random.stream('cluster'));
  const [culprit, forMs] = pickWeighted(random, CULPRITS)(random, generated);
  const noise = chance(random, 0.5) ? [pick(random, NOISE)(random, generated)] : [];
  const injections = [culprit, ...noise].map((fault) =>
    faultAt(
      MEASURED_BY_MS + random.between(0, 2000),
      fault,
      /for( \w+)? \d+ms$/.test(fault) ? null : FAULT_DURATION_UNTIL_RECOVERY_MS,
    ),
  );
  const schedule = buildSchedule(injections, {
    endsAt: MEASURED_BY_MS + 1000 + forMs,
    survivors: generated.nodes,
    stableForMs: 500,
  });
  return { generated, schedule };
}

export const FAULTY_PATH_STRATEGIES: Record<string, FaultInjectionStrategy> = {
  [NAME]: {
    tries: "a cable, a trunk, a switch or the router's link is dead, one-way, lossy or slow in a link monitor",
    isByNameOnly: true,
    draw: faultyPaths,
  },
};
