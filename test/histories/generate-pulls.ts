/**
 * Generates a history in which cables are pulled briefly at a site whose program starts slowly. A needless restart then
 * costs far more than the pull itself.
 */

import { Random } from '../../drivers/simulator/random.js';
import type { Ms } from '../../src/base/time.js';
import { chance, pick, pickWeighted } from '../../src/simulation/explorer/sampling.js';
import { nodesOf, SWITCHES, VM_TIMING, type NicName, type Site } from '../matrix/sites.js';
import { integer } from './generate.js';
import { START_MS, type History, type TimedFault } from './history.js';

const DEFAULT_NODE_TIMEOUT_MS: Ms = 1000;

/** With one cable, a node loses its clients and its peers at once, so most sites have no other. */
const LAYOUTS: readonly (readonly [number, NicName[]])[] = [
  [6, ['eth0']],
  [1, ['eth0', 'hb0']],
  [1, ['eth0', 'eth1']],
];

function generateSite(random: Random): Site {
  const quorum = pick(random, [undefined, undefined, undefined, 'arbiter', 'three-nodes'] as const);
  return {
    nics: pickWeighted(random, LAYOUTS),
    ...(quorum && { quorum }),
    ...(chance(random, 0.3) && { suppressesArp: true }),
    ...(chance(random, 0.25) && { hasPackageOnEachNode: true }),
    programs: [pick(random, [{ script: '/lab/program' }, { systemd: 'vip.service' }])],
    clients: 2,
    settings: {
      package: chance(random, 0.2) ? { failback: 'automatic' } : {},
      ...(chance(random, 0.5) && { cluster: { timing: VM_TIMING } }),
    },
  };
}

function slowProgram(random: Random, site: Site): TimedFault[] {
  const delays = [`start ${pick(random, [3, 8, 8])}s`, ...(chance(random, 0.3) ? ['halt 2s'] : [])];
  return nodesOf(site).flatMap((node) =>
    delays.map((delay) => ({ text: `program-slow ${node} vip ${delay}`, node, fromMs: START_MS })),
  );
}

type Part = Pick<TimedFault, 'text' | 'node'>;

/** Returns the parts that lose their carrier together. The package starts on the first node. */
function pickParts(random: Random, site: Site): Part[] {
  const cables = nodesOf(site).map((node) => ({ text: `cut ${node}.eth0`, node }));
  return pickWeighted<Part[]>(random, [
    [4, cables.slice(0, 1)],
    [1, cables.slice(1, 2)],
    [1, cables],
    [2, [{ text: `switch-off ${SWITCHES.eth0}` }]],
  ]);
}

/** Most pulls are long enough for the node to notice, but end before its peers declare it offline. */
function pullLengthMs(random: Random, site: Site): Ms {
  if (chance(random, 0.25)) return pick(random, [300, 1000, 2000, 2800]);
  const nodeTimeoutMs = site.settings?.cluster ? Number.parseInt(VM_TIMING.nodeTimeout) : DEFAULT_NODE_TIMEOUT_MS;
  return integer(random, 0.5 * nodeTimeoutMs, 0.95 * nodeTimeoutMs);
}

export function generatePullHistory(seed: number): History {
  const random = new Random(seed).stream('pulls');
  const site = generateSite(random);
  const faults = slowProgram(random, site);
  const parts = pickParts(random, site);
  let fromMs: Ms = integer(random, 10_000, 14_000);
  for (let left = pick(random, [1, 1, 1, 2, 3, 4]); left > 0; left--) {
    const repairedMs = fromMs + pullLengthMs(random, site);
    // A pull that lasts is the mirror case, in which the package must leave promptly.
    const isLasting = left === 1 && chance(random, 0.15);
    for (const part of parts) faults.push({ ...part, fromMs, ...(!isLasting && { repairedMs }) });
    fromMs = repairedMs + integer(random, 500, 4000);
  }
  return { seed, site, faults };
}
