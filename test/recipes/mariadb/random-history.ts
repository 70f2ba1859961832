/** Plays a random history of faults and repairs on a MariaDB pair. */

import { setTimeout as sleep } from 'node:timers/promises';
import { Random } from '../../../drivers/simulator/random.js';
import { chance, pick, pickWeighted } from '../../../src/simulation/explorer/sampling.js';
import type { FaultKind, MariadbPair } from './pair.js';

type Target = 'primary' | 'replica' | 'all';

const FAULTS: [weight: number, [FaultKind, Target]][] = [
  [1, ['move', 'primary']],
  [1, ['crash', 'primary']],
  [1, ['crash', 'replica']],
  [1, ['shutdown', 'primary']],
  [1, ['shutdown', 'replica']],
  [1, ['reboot', 'primary']],
  [2, ['power-off', 'primary']],
  [1, ['power-off', 'replica']],
  [1, ['power-off', 'all']],
  [2, ['isolate', 'primary']],
  [1, ['isolate', 'replica']],
  [3, ['block-replication', 'replica']],
  [1, ['freeze', 'primary']],
  [1, ['freeze', 'replica']],
  [2, ['lag', 'replica']],
];

/** The pauses fall before, within and after the time in which baton and the script react. */
const AFTER_FAULT_MS = [300, 2000, 4000, 7000, 11_000];
const AFTER_REPAIR_MS = [300, 2000, 5000];

/** Starts the clients, and ends with every fault repaired. It appends each step to `played`. */
export async function playRandomHistory(pair: MariadbPair, seed: number, played: string[]): Promise<void> {
  const random = new Random(seed);
  const pause = async (choices: number[]): Promise<void> => {
    const ms = pick(random, choices);
    played.push(`${ms} ms`);
    await sleep(ms);
  };
  const repairOne = async (): Promise<void> => {
    const fault = pick(random, [...pair.faults]);
    played.push(`repair ${fault.kind} ${fault.server.name}`);
    await pair.repair(fault);
    await pause(AFTER_REPAIR_MS);
  };

  const hasDdl = chance(random, 1 / 3);
  if (hasDdl) played.push('DDL');
  await (hasDdl ? pair.startClients('ddl') : pair.startClients());
  for (let left = pick(random, [2, 3, 4]); left > 0; left--) {
    const [kind, target] = pickWeighted(random, FAULTS);
    const servers = { primary: [pair.primary], replica: [pair.peerOf(pair.primary)], all: pair.servers }[target];
    played.push(`${kind} ${servers.map(({ name }) => name).join(' ')}`);
    await Promise.all(servers.map((server) => pair.inject(kind, server)));
    await pause(AFTER_FAULT_MS);
    if (chance(random, 0.5)) await repairOne();
  }
  while (pair.faults.size > 0) await repairOne();
}
