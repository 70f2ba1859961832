/**
 * kill -9 before each single message of a switch, then a restart. `BATON_REPEAT=20 npx vitest run test/daemon/killed-mid-switch-kernel`
 * plays every step twenty times; without it each is played once.
 *
 * In CI, test/core/takeover/switch/with-floating-slow.test.ts covers this feature.
 * @module-tag release
 */

import { spawnSync } from 'node:child_process';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { NamespacesLab, kernelLabUnavailableReason } from '../../drivers/namespaces/lab.js';
import type { Fault } from '../../drivers/scenario/scenario.js';
import { parseScenario } from '../../src/simulation/load.js';
import { repetitions } from '../repetitions.js';

const ROUNDS = repetitions(1);
/** An upper bound for the number of messages in an interface failover on this network. */
const STEPS_MAX = 60;

const scenario = parseScenario(
  `
title: killed at every step
topology:
  switches: [left, right]
  trunks: [left-right]
  nodes: { alpha: { eth0: left, eth1: right }, beta: { eth0: left, eth1: right } }
  clients: { client: { switch: left, addresses: [10.77.0.254/24, 'fd77::254/64'] } }
  routes:
    alpha:
      - default via 10.77.0.254 dev eth0 metric 100 mtu 1400
      - 10.88.0.0/16 via 10.77.0.254 dev eth0 src 10.77.0.1
      - 10.89.0.0/16 via 10.77.0.254 dev eth0 table 100
      - default via fd77::254 dev eth0
      - 2001:db8:7::/48 via fd77::254 dev eth0 metric 64
cluster:
  nets: { public: { heartbeat: public, upDelay: 100ms, flapMax: 1000 } }
  nodes:
    alpha: { public: { primary: eth0, standby: [eth1], address: [10.77.0.1/24, 'fd77::1/64'] } }
    beta: { public: { primary: eth0, standby: [eth1], address: [10.77.0.2/24, 'fd77::2/64'] } }
  quorum: none
steps: []
until: 1s
`,
  'killed.yaml',
);

const reason =
  kernelLabUnavailableReason() ?? (spawnSync('strace', ['-V']).error ? 'needs strace: apt-get install strace' : null);

describe.skipIf(reason !== null)(`killing the daemon during an interface failover ${reason ?? ''}`, () => {
  const lab = new NamespacesLab();
  const cut: Fault = { fault: 'cut', at: { node: 'alpha', nic: 'eth0' } };
  const patience = { timeout: 20_000, interval: 20 };
  let routes: string[] = [];

  /** Returns whether the addresses are only on `nic`, and the routes are unchanged except for their device. */
  const settledOn = async (nic: string, other: string): Promise<boolean> => {
    const truth = await lab.kernelState('alpha');
    const aside = (lines: string[]): string => lines.map((line) => line.replace(/dev \S+/, 'dev *')).join('\n');
    return (
      JSON.stringify(truth.addresses[nic]) === JSON.stringify(['10.77.0.1/24', 'fd77::1/64']) &&
      (truth.addresses[other] ?? []).length === 0 &&
      aside(truth.routes.sort()) === aside(routes) &&
      truth.routes.every((line) => line.includes(`dev ${nic}`))
    );
  };
  const healthy = async (): Promise<boolean> => {
    const seen = (await lab.status('alpha'))?.nics ?? [];
    return seen.length === 2 && seen.every((nic) => nic.health === 'up');
  };

  beforeAll(async () => {
    await lab.build(scenario);
    await lab.startDaemon('alpha');
    await lab.startDaemon('beta');
    lab.begin();
    await vi.waitUntil(healthy, patience);
    routes = (await lab.kernelState('alpha')).routes.sort();
  });
  afterAll(() => lab.destroy());

  it(
    `a restarted daemon completes an interface failover after kill -9 at any step (${ROUNDS} rounds)`,
    async () => {
      const kills: number[] = [];
      for (let round = 0; round < ROUNDS; round++) {
        for (let step = 1; step <= STEPS_MAX; step++) {
          const killAt: Fault = { fault: 'kill-at', node: 'alpha', step };
          await vi.waitUntil(async () => (await healthy()) && (await settledOn('eth0', 'eth1')), patience);
          await lab.injectFault(killAt);
          await lab.injectFault(cut);
          const dead = await vi.waitUntil(
            async () => (await lab.status('alpha')) === null || ((await settledOn('eth1', 'eth0')) && 'alive'),
            patience,
          );
          // If the daemon survived, the failover needed fewer messages than `step`, so every step has been tested.
          const lived = await lab.clearFault(killAt).then(
            () => false,
            (error: Error) => {
              if (!/ was not killed, because /.test(error.message)) throw error;
              return true;
            },
          );
          if (!lived) {
            kills.push(step);
            await vi
              .waitUntil(() => settledOn('eth1', 'eth0'), patience)
              .catch(async (error: unknown) => {
                throw new Error(`killed at step ${step}: ${JSON.stringify(await lab.kernelState('alpha'))}`, {
                  cause: error,
                });
              });
          }
          await lab.clearFault(cut);
          if (lived || dead === 'alive') break;
        }
      }
      expect(kills.length).toBeGreaterThanOrEqual(5 * ROUNDS);
    },
    ROUNDS * 300_000,
  );
});
