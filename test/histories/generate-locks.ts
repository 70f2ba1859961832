/** Generates a history in which an operator has locked idle interfaces, and the interfaces in use then fail. */

import { Random } from '../../drivers/simulator/random.js';
import type { Ms } from '../../src/base/time.js';
import { chance, pick } from '../../src/simulation/explorer/sampling.js';
import { nodesOf, VM_TIMING, type Site } from '../matrix/sites.js';
import { integer } from './generate.js';
import { START_MS, type History, type TimedFault, type TimedLock } from './history.js';

const FIRST_FAULT_MS: Ms = 12_000;

function generateSite(random: Random): Site {
  const quorum = pick(random, [undefined, undefined, 'arbiter', 'three-nodes'] as const);
  return {
    nics: chance(random, 0.5) ? ['eth0', 'eth1'] : ['eth0', 'eth1', 'hb0'],
    ...(quorum && { quorum }),
    ...(chance(random, 0.3) && { hasPackageOnEachNode: true }),
    ...(chance(random, 0.25) && { programs: [{ systemd: 'vip.service' }] }),
    clients: 2,
    settings: {
      package: chance(random, 0.2) ? { failback: 'automatic' } : {},
      ...(chance(random, 0.3) && { cluster: { timing: VM_TIMING } }),
    },
  };
}

function generateLock(random: Random, node: string): TimedLock {
  const unlock = chance(random, 0.25) && { unlockedMs: integer(random, 25_000, 35_000) };
  return {
    node,
    nic: pick(random, ['eth0', 'eth1'] as const),
    fromMs: START_MS + integer(random, 1000, 3000),
    ...unlock,
  };
}

/** Returns a fault of the interface that the lock has left in use. */
function generateFault(random: Random, site: Site, { node, nic }: TimedLock): TimedFault {
  const fromMs = integer(random, FIRST_FAULT_MS, 20_000);
  const repair = chance(random, 0.4) && { repairedMs: fromMs + pick(random, [200, 2000, 6000, 12_000]) };
  // A deaf port beside a locked one is a documented limit of a pair that has neither a quorum nor a heartbeat link.
  const survivesDeafPort = site.quorum !== undefined || site.nics.includes('hb0');
  const kind = pick(random, ['cut', 'cut', 'drop both', survivesDeafPort ? 'drop in' : 'drop both', 'drop out']);
  return { text: `${kind} ${node}.${nic === 'eth0' ? 'eth1' : 'eth0'}`, node, fromMs, ...repair };
}

export function generateLockHistory(seed: number): History {
  const random = new Random(seed).stream('locks');
  const site = generateSite(random);
  // The package starts on the first node, which therefore always has a lock and a fault.
  const isChosen = (index: number, probability: number): boolean => index === 0 || chance(random, probability);
  const locks = nodesOf(site)
    .filter((_, i) => isChosen(i, 0.5))
    .map((node) => generateLock(random, node));
  const faults = locks.filter((_, i) => isChosen(i, 0.4)).map((lock) => generateFault(random, site, lock));
  return { seed, site, locks, faults: faults.sort((a, b) => a.fromMs - b.fromMs) };
}

/** Returns the same history with a pulled cable in place of each lock. */
export function withCutsForLocks(history: History): History {
  return { ...history, locks: (history.locks ?? []).map((lock) => ({ ...lock, isCut: true })) };
}
