/**
 * The holder's daemon is stopped again and again, for times of every length. Nobody may see two nodes answer for its
 * address: neither while it sleeps nor when it wakes in the middle of what it was about to do.
 * `BATON_REPEAT=50 npx vitest run test/daemon/frozen-holder-kernel` stops it 200 times.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { NamespacesLab, kernelLabUnavailableReason } from '../../drivers/namespaces/lab.js';
import { nextRandom } from '../../src/base/random.js';
import { parseScenario } from '../../src/simulation/load.js';
import { printJournalOnFailure } from '../journal-on-failure.js';
import { repetitions } from '../repetitions.js';
import { SEED } from '../seed.js';

const FREEZES = repetitions(4);
const SHORTEST_MS = 50;
const LONGEST_MS = 5000;
const ADDRESS = '10.77.0.100';

const scenario = parseScenario(
  `
title: the holder is frozen again and again
topology:
  switches: [left, heart]
  nodes:
    alpha: { eth0: left, hb0: heart }
    beta: { eth0: left, hb0: heart }
    gamma: { eth0: left, hb0: heart }
  clients: { client: { switch: left, addresses: [10.77.0.254/24], probes: [${ADDRESS}] } }
cluster:
  timing: fast
  nets: { public: { heartbeat: public, targets: [10.77.0.254] }, private1: { heartbeat: private } }
  nodes:
    alpha: { public: { primary: eth0, address: 10.77.0.1/24 }, private1: { primary: hb0, address: 10.78.0.1/24 } }
    beta: { public: { primary: eth0, address: 10.77.0.2/24 }, private1: { primary: hb0, address: 10.78.0.2/24 } }
    gamma: { public: { primary: eth0, address: 10.77.0.3/24 }, private1: { primary: hb0, address: 10.78.0.3/24 } }
  packages: { web: { nodes: [alpha, beta, gamma], resources: [{ address: ${ADDRESS}, net: public }] } }
steps: []
until: 1s
`,
  'frozen.yaml',
);

const reason = kernelLabUnavailableReason();

describe.skipIf(reason !== null)(`freezing the active node ${reason ?? ''}`, () => {
  const lab = new NamespacesLab();
  const seed = { seed: SEED };
  const patience = { timeout: 20_000, interval: 20 };

  beforeAll(async () => {
    await lab.build(scenario);
    await Promise.all(['alpha', 'beta', 'gamma'].map((node) => lab.startDaemon(node)));
    lab.begin();
    await vi.waitFor(() => expect(lab.currentOwner(ADDRESS)).not.toBeNull(), patience);
  }, 60_000);

  afterAll(() => lab.destroy());

  it(
    `freezing the active daemon ${FREEZES} times for ${SHORTEST_MS} to ${LONGEST_MS} ms never causes split brain`,
    async () => {
      printJournalOnFailure(lab);
      let moves = 0;
      for (let round = 0; round < FREEZES; round++) {
        await vi.waitFor(() => expect(lab.currentOwner(ADDRESS)).not.toBeNull(), patience);
        const holder = lab.currentOwner(ADDRESS)!;
        // The durations are log-uniform, because the interesting ones are close to the lease duration.
        // Each round draws from its own part of the range, so that every seed tries short and long freezes.
        const forMs = SHORTEST_MS * (LONGEST_MS / SHORTEST_MS) ** ((round + nextRandom(seed)) / FREEZES);
        const fault = { fault: 'freeze', node: holder } as const;
        await lab.injectFault(fault);
        await sleep(forMs);
        await lab.clearFault(fault);
        await sleep(300);
        await vi.waitFor(() => expect(lab.currentOwner(ADDRESS)).not.toBeNull(), patience);
        if (lab.currentOwner(ADDRESS) !== holder) moves++;
        expect(lab.overlaps(), `round ${round}, ${holder} for ${forMs.toFixed(0)} ms`).toEqual([]);
      }
      expect(moves, 'no freeze outlasted the lease').toBeGreaterThan(0);
    },
    60_000 + FREEZES * 30_000,
  );
});
