/**
 * Defines the strategy for links that are bad but not dead. It combines at most one fault that baton must locate with
 * faults that must not be blamed on any interface (rules S26 and L13).
 */

import type { Random } from '../../../../drivers/simulator/random.js';
import type { Ms } from '../../../base/time.js';
import { faultAt, type Injection } from '../injection.js';
import { chance, pick, pickWeighted } from '../sampling.js';
import type { GeneratedCluster } from '../topology.js';
import {
  FAULT_DURATION_UNTIL_RECOVERY_MS,
  ONE_PACKAGE,
  buildClusterFromSpec,
  buildSchedule,
  type FaultInjectionStrategy,
  type GeneratedClusterAndSchedule,
} from './fixture.js';
import { generateRoutedCluster } from './routed.js';

const NAME = 'lossy-links';
/** The cluster has measured its idle round trips by this time. */
const MEASURED_BY_MS: Ms = 7000;
/** This is long enough for a test to blame an interface, rightly or not. */
const FAULTS_FOR_MS: Ms = 6000;

type Draw = (random: Random, generated: GeneratedCluster) => string;

const direction = (random: Random): string => pick(random, ['in', 'out', 'out', 'both']);
const percent = (random: Random): number => pick(random, [5, 10, 20, 20, 30]);
/** alpha serves the package, so most faults strike its primary NIC. */
const cable: Draw = (random, { nics }) => (chance(random, 0.6) ? 'alpha.eth0' : pick(random, nics));

const lossyCable: Draw = (r, d) => `loss ${percent(r)}% ${cable(r, d)} ${direction(r)}`;
const largeFrames: Draw = (r, d) => `loss ${pick(r, [30, 40, 100])}% ${cable(r, d)} ${direction(r)} large`;
const periodicBursts: Draw = (r, d) => `loss 50% ${cable(r, d)} ${direction(r)} for 500ms every 3s`;
const lossyTrunk: Draw = (r) => `loss ${percent(r)}% left-right ${direction(r)}`;

const INNOCENT_FAULTS: readonly Draw[] = [
  () => 'loss 0.1%',
  (r) => `loss ${pick(r, [1, 3, 7])}%`,
  (r, d) => `loss ${pick(r, [30, 60, 100])}% ${cable(r, d)} ${direction(r)} for ${pick(r, [200, 500, 1000])}ms`,
  (r, d) => `saturate ${direction(r)} ${cable(r, d)}`,
  (r, d) => `delay ${pick(r, [2, 10, 30])}ms ${cable(r, d)}`,
  (r, d) => `freeze-for ${pick(r, d.nodes)} ${pick(r, [100, 400, 1500])}ms`,
  (r) => `${pick(r, ['duplicate', 'reorder'])} 10%`,
];

function generateCluster(random: Random): GeneratedCluster {
  if (chance(random, 0.15)) {
    return generateRoutedCluster(random, NAME, () => ({ web: { addresses: ['192.0.2.100'] } }), { timing: 'default' });
  }
  const [nodes, standby] = pickWeighted<[number, boolean]>(random, [
    [4, [2, true]],
    [3, [2, false]],
    [3, [3, false]],
  ]);
  const routerSwitch = standby ? pick(random, ['left', 'right']) : 'left';
  return buildClusterFromSpec(NAME, {
    nodes,
    standby,
    timing: 'default',
    target: chance(random, 0.75),
    packages: standby && chance(random, 0.5) ? {} : ONE_PACKAGE,
    ...(nodes === 2 && { file: { quorum: 'none' } }),
    clients: { router: { switch: routerSwitch, addresses: ['10.77.0.254/24'] } },
  });
}

function lossyLinks(random: Random): GeneratedClusterAndSchedule {
  const generated = generateCluster(random.stream('cluster'));
  const culprit = pickWeighted<Draw | null>(random, [
    [8, lossyCable],
    [2, largeFrames],
    [1, periodicBursts],
    [generated.switches.includes('right') ? 5 : 0, lossyTrunk],
    [6, null],
  ]);
  const others = pick(random, culprit === null ? [1, 2, 3] : [0, 0, 1, 2]);
  const draws = [...(culprit ? [culprit] : []), ...Array.from({ length: others }, () => pick(random, INNOCENT_FAULTS))];
  const injections = draws.map((draw): Injection => {
    const fault = draw(random, generated);
    const endsByItself = /for( \w+)? \d+ms$/.test(fault);
    return faultAt(
      MEASURED_BY_MS + random.between(0, 2000),
      fault,
      endsByItself ? null : FAULT_DURATION_UNTIL_RECOVERY_MS,
    );
  });
  const schedule = buildSchedule(injections, {
    endsAt: MEASURED_BY_MS + 1000 + FAULTS_FOR_MS,
    awaitsLiveness: true,
    stableForMs: 500,
    driftPpm: chance(random, 0.2)
      ? Object.fromEntries(generated.nodes.map((it) => [it, pick(random, [-1000, 1000])]))
      : {},
  });
  return { generated, schedule };
}

export const LOSSY_LINK_STRATEGIES: Record<string, FaultInjectionStrategy> = {
  [NAME]: {
    tries: 'a cable or a trunk loses some frames, amid background loss, bursts, delay, saturation and stalls',
    isByNameOnly: true,
    draw: lossyLinks,
  },
};
