/** Generates the group history of a seed. All its times are whole seconds. */

import { Random } from '../../../drivers/simulator/random.js';
import type { Ms } from '../../../src/base/time.js';
import type { Period } from '../../../src/simulation/downtime/periods.js';
import { chance, pick } from '../../../src/simulation/explorer/sampling.js';
import { integer } from '../generate.js';
import { dependenciesOf, packagesOf, SHAPES, type GroupEvent, type GroupHistory, type Shape } from './history.js';

/** Every fault is repaired this long before the end. */
const CALM_END_MS: Ms = 200_000;

/** What the generator of an event may use. */
interface Occasion {
  random: Random;
  shape: Shape;
  nodes: string[];
  /** The packages without dependencies, and all others. */
  roots: string[];
  dependents: string[];
  lastRepairMs: Ms;
}

const timeBetween = (random: Random, fromMs: Ms, toMs: Ms): Ms => 1000 * integer(random, fromMs / 1000, toMs / 1000);

const anyTime = ({ random, lastRepairMs }: Occasion): Ms => timeBetween(random, 210_000, lastRepairMs - 60_000);

function anyPeriod(occasion: Occasion): Period {
  const fromMs = anyTime(occasion);
  return { fromMs, toMs: Math.min(occasion.lastRepairMs, fromMs + timeBetween(occasion.random, 10_000, 200_000)) };
}

function slowPrograms({ random, dependents }: Occasion): GroupEvent[] {
  const events: GroupEvent[] = [];
  if (chance(random, 0.25)) events.push({ is: 'warm-up', lastsMs: 1000 * pick(random, [10, 20, 30, 45, 70]) });
  // The database is slow in every history.
  for (const name of dependents.filter((it) => it !== 'db')) {
    const slow = { is: 'slow', package: name } as const;
    if (chance(random, 0.4)) events.push({ ...slow, command: 'start', lastsMs: pick(random, [3000, 8000, 15_000]) });
    if (chance(random, 0.2)) events.push({ ...slow, command: 'halt', lastsMs: pick(random, [5000, 20_000]) });
  }
  return events;
}

/** The operator sometimes moves only one of two dependencies, which separates them. */
function move({ random, roots }: Occasion, to: string, atMs: Ms): GroupEvent {
  return { is: 'move', packages: chance(random, 0.85) ? roots : [pick(random, roots)], to, atMs };
}

/** A dependent crashes once, or keeps failing on `node` or on all nodes. Each node is repaired at a time of its own. */
function failure(occasion: Occasion, node: string, fromMs: Ms): GroupEvent[] {
  const { random, shape, nodes, dependents, lastRepairMs } = occasion;
  const name = shape === 'chain' && chance(random, 0.6) ? 'app' : pick(random, dependents);
  if (chance(random, 0.15)) return [{ is: 'crash', package: name, atMs: fromMs }];
  const uptimeMs = pick(random, [1000, 1000, 5000, 20_000]);
  const kind = pick(random, [{ is: 'fails' }, { is: 'hangs' }, { is: 'crash-loop', uptimeMs }] as const);
  const isBrief = chance(random, 0.25);
  const repairTime = (): Ms => {
    if (isBrief) return fromMs + timeBetween(random, 5000, 60_000);
    return chance(random, 0.5) ? lastRepairMs : timeBetween(random, fromMs + 60_000, lastRepairMs);
  };
  return (chance(random, 0.5) ? [node] : nodes).flatMap((it): GroupEvent[] => {
    const fault = { ...kind, package: name, node: it, fromMs, toMs: repairTime() };
    if (!chance(random, 0.3)) return [fault];
    return [fault, { is: 'reset-failed', package: name, atMs: fault.toMs + timeBetween(random, 2000, 20_000) }];
  });
}

function disturbances(occasion: Occasion): GroupEvent[] {
  const { random, nodes, dependents } = occasion;
  const events: GroupEvent[] = [
    move(occasion, pick(random, nodes), anyTime(occasion)),
    { is: 'halt', package: pick(random, dependents), ...anyPeriod(occasion) },
    { is: 'reset-failed', package: pick(random, dependents), atMs: anyTime(occasion) },
    { is: pick(random, ['power-off', 'node-halt'] as const), node: pick(random, nodes), ...anyPeriod(occasion) },
  ];
  return events.filter(() => chance(random, 0.15));
}

function generateEvents(occasion: Occasion): GroupEvent[] {
  const { random, nodes } = occasion;
  const events = slowPrograms(occasion);
  const active = chance(random, 0.5) ? nodes[0]! : pick(random, nodes.slice(1));
  if (active !== nodes[0]) events.push(move(occasion, active, timeBetween(random, 100_000, 120_000)));
  if (chance(random, 0.9)) events.push(...failure(occasion, active, timeBetween(random, 200_000, 240_000)));
  if (chance(random, 0.25)) events.push(...failure(occasion, pick(random, nodes), anyTime(occasion)));
  return [...events, ...disturbances(occasion)];
}

export function generateGroupHistory(seed: number): GroupHistory {
  const random = new Random(seed).stream('groups');
  const shapes = Object.keys(SHAPES) as Shape[];
  // Any four consecutive seeds cover all shapes.
  const shape = shapes[seed % shapes.length]!;
  const nodes = ['alpha', 'beta', 'gamma'].slice(0, pick(random, [2, 2, 3]));
  const roots = packagesOf(shape).filter((name) => dependenciesOf(shape, name).length === 0);
  const dependents = packagesOf(shape).filter((name) => !roots.includes(name));
  // In the longer histories, a fault outlasts the ten minutes for which a node is banned after a failure.
  const endMs = chance(random, 0.5) ? timeBetween(random, 600_000, 800_000) : timeBetween(random, 1_100_000, 1_500_000);
  return {
    seed,
    shape,
    nodes,
    nodeTimeoutMs: nodes.length === 2 ? pick(random, [3100, 3100, 5200]) : 5200,
    startTimeoutMs: pick(random, [60_000, 60_000, 20_000]),
    failback: pick(random, ['manual', 'manual', 'automatic'] as const),
    endMs,
    events: generateEvents({ random, shape, nodes, roots, dependents, lastRepairMs: endMs - CALM_END_MS }),
  };
}
