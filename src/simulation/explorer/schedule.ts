/**
 * Generates the injections of one seed in the style of swarm testing: each seed uses its own few kinds of faults and
 * its own pace.
 */

import { Random } from '../../../drivers/simulator/random.js';
import type { Ms } from '../../base/time.js';
import { MULTI_NODE_FAULT_SEQUENCES } from './campaigns.js';
import { applicableFaultKinds } from './fault-kinds.js';
import type { Injection } from './injection.js';
import { generateNetworkNoise } from './network-noise.js';
import { chance, pick, randomDuration } from './sampling.js';
import type { GeneratedCluster } from './topology.js';

export interface InjectionSchedule {
  /** Whether only tolerable network noise is injected, in which case nothing may fail over. */
  isMild: boolean;
  /** The time from which nothing may fail over. By default it is a time by which startup is certainly over. */
  mildFromMs?: Ms;
  injections: Injection[];
  endsAt: Ms;
  /** Whether the faults last beyond `endsAt` while an invariant waits for baton to act on them. */
  awaitsLiveness?: true;
  /** Whether all nodes are healed at the end. Otherwise only a subset may be healed, and the rest stays down. */
  healsAll?: boolean;
  /** The subset to heal, instead of a random one. All nodes are healed if it need not recover by itself. */
  survivors?: readonly string[];
  /** How long the steady state must last, if the default is longer than the strategy needs. */
  stableForMs?: Ms;
  /**
   * The random process pauses to inject: `effect` before a daemon performs an action, and `gate` between two steps of
   * an update to its nftables rules.
   */
  pauses: { effect: Pauses; gate: Pauses };
  /** Whether all daemons start at the same instant. */
  startsTogether: boolean;
  /** The drift of each node's clock, in parts per million. */
  driftPpm: Record<string, number>;
}

/** The probability of a pause and its maximum length. Most pauses are much shorter. */
interface Pauses {
  chance: number;
  maxMs: Ms;
}

const NONE: Pauses = { chance: 0, maxMs: 0 };

/**
 * The time from which faults are injected. Most clusters have a coordinator by then, but some faults still precede the
 * election.
 */
const FROM_MS: Ms = 2500;
const MILD_FROM_MS: Ms = 8000;
const MILD_UNTIL_MS: Ms = 22_000;
/**
 * The typical number of fault kinds per seed. The interval of each kind is multiplied by it, so that all kinds together
 * give the chosen pace.
 */
const KINDS_PER_SEED = 7;

/**
 * Generates the schedule for a seed. Each fault kind has its own random stream, so that adding a kind does not change
 * the injections of the others.
 */
export function generateSchedule(seed: number, generated: GeneratedCluster): InjectionSchedule {
  const random = new Random(seed).stream('schedule');
  const isMild = chance(random.stream('mild'), 0.1);
  const generatedInjections = isMild
    ? noiseInjections(random.stream('weather'), generated)
    : faultInjections(random, generated);
  const injections = generatedInjections
    .map((injection) => ({ ...injection, at: Math.round(injection.at) }))
    .sort((a, b) => a.at - b.at);
  return {
    isMild,
    injections,
    endsAt: isMild ? MILD_UNTIL_MS : Math.max(4000, ...injections.map(({ at }) => at)) + 500,
    pauses: isMild ? { effect: NONE, gate: NONE } : generatePauses(random.stream('pauses')),
    startsTogether: chance(random.stream('start'), 0.5),
    driftPpm: generateDrift(random.stream('drift'), generated.nodes),
  };
}

function generateDrift(random: Random, nodes: readonly string[]): Record<string, number> {
  const isExact = chance(random, 0.5);
  const isExtreme = chance(random, 0.3);
  const ppm = (): number => (isExtreme ? pick(random, [-1000, 1000]) : Math.round(random.between(-1000, 1000)));
  return Object.fromEntries(nodes.map((name) => [name, isExact ? 0 : ppm()]));
}

function generatePauses(random: Random): InjectionSchedule['pauses'] {
  return {
    effect: pick(random, [NONE, NONE, { chance: 0.0005, maxMs: 2000 }, { chance: 0.003, maxMs: 300 }]),
    gate: pick(random, [NONE, NONE, { chance: 0.02, maxMs: 300 }, { chance: 0.01, maxMs: 4000 }]),
  };
}

/**
 * Generates network noise that is mild enough that it must cause no failover (rule S10). It lasts until the end of the
 * run.
 */
function noiseInjections(random: Random, generated: GeneratedCluster): Injection[] {
  return generateNetworkNoise(random, generated).map((fault): Injection => ({
    at: MILD_FROM_MS,
    do: 'inflict',
    fault,
    healAfterMs: MILD_UNTIL_MS,
  }));
}

function faultInjections(random: Random, generated: GeneratedCluster): Injection[] {
  const pace = random.stream('pace');
  const gapMs = pick(pace, [300, 800, 2000, 4000]) * KINDS_PER_SEED;
  const until = pick(pace, generated.nodes.length > 5 ? [10_000, 14_000] : [10_000, 16_000, 24_000]);
  const kinds = applicableFaultKinds(generated);
  const injections = Object.entries(kinds).flatMap(([name, { share, draw }]) => {
    const kindRandom = random.stream(`kind ${name}`);
    if (!chance(kindRandom, share)) return [];
    const mine: Injection[] = [];
    const own = gapMs * randomDuration(kindRandom, [50, 200]) * 0.01;
    for (
      let at = FROM_MS - own * Math.log(1 - kindRandom.unit());
      at < until;
      at -= own * Math.log(1 - kindRandom.unit())
    ) {
      mine.push({ at, do: 'inflict', ...draw(kindRandom, generated) });
    }
    return mine;
  });
  const campaigns = Object.entries(MULTI_NODE_FAULT_SEQUENCES).flatMap(([name, { share, draw }]) => {
    const kindRandom = random.stream(`campaign ${name}`);
    if (!chance(kindRandom, share)) return [];
    return draw(kindRandom, generated, kindRandom.between(FROM_MS, until));
  });
  const all = [...injections, ...campaigns];
  return all.length > 0
    ? all
    : MULTI_NODE_FAULT_SEQUENCES['blackout']!.draw(random.stream('blackout'), generated, FROM_MS);
}
