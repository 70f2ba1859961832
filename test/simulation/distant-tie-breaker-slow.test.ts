/** Simulates two nodes whose tie-breaker is 50 ms away. The seed and the time of the fault vary the election timers. */

import { expect, it } from 'vitest';
import { SimulatorLab } from '../../drivers/simulator/lab.js';
import { parseScenario } from '../../src/simulation/load.js';
import { runScenario } from '../../src/simulation/scenario-run.js';
import { repetitions } from '../repetitions.js';

const SEEDS = Array.from({ length: repetitions(12) }, (_, i) => i + 1);

it(
  'A4: a coordinator that is active stays active when only the link between the nodes fails',
  async () => {
    let runs = 0;
    for (const seed of SEEDS) {
      const text = `
title: two nodes and a distant tie-breaker
topology:
  switches: [lan]
  nodes: { alpha: { eth0: lan }, beta: { eth0: lan } }
  clients:
    client: { switch: lan, addresses: [10.77.0.254/24] }
    arbiter: { switch: lan, addresses: [10.77.0.9/24] }
  arbiter: arbiter
cluster:
  nets: { public: { heartbeat: public, targets: [10.77.0.254] } }
  nodes:
    alpha: { public: { primary: eth0, address: 10.77.0.1/24 } }
    beta: { public: { primary: eth0, address: 10.77.0.2/24 } }
  quorum: { arbiter: { baton: { address: 10.77.0.9 } }, startWait: 0s }
  packages: { web: { nodes: [alpha, beta], resources: [{ address: 10.77.0.100, net: public }] } }
before: [arbiter-slow 50ms]
steps:
  - { at: 0s, expect: { within: 3s, holder: { web: alpha }, coordinator: alpha } }
  - { at: ${3000 + seed}ms, fault: split alpha|beta }
  - { at: ${4500 + seed}ms, expect: { within: 1ms, holder: { web: alpha } } }
until: ${4600 + seed}ms
always: { unmoved: true }
`;
      const { failures } = await runScenario(parseScenario(text, 'distant.yaml'), new SimulatorLab({ seed }));
      if (failures.some((failure) => failure.startsWith('at 0 ms: alpha reports beta as the coordinator'))) continue;
      expect(failures, `seed ${seed}`).toEqual([]);
      runs++;
    }
    expect(runs).toBeGreaterThan(0);
  },
  30_000 * SEEDS.length,
);
