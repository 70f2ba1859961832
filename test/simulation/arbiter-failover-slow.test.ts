/** Measures, in virtual time, a node failover that closely follows a write to the arbiter. */

import { expect, it } from 'vitest';
import { SimulatorLab } from '../../drivers/simulator/lab.js';
import { parseScenario } from '../../src/simulation/load.js';
import { runScenario } from '../../src/simulation/scenario-run.js';

const ARBITERS = {
  'a tie-breaker': '{ baton: { address: 10.77.0.9 } }',
  etcd: "{ etcd: { endpoints: ['http://10.77.0.9:2379'] } }",
  'a disk': '{ disk: /dev/shared }',
};

/** The move writes a cluster state at 2 s, and beta writes again when it takes the role over, about a second later. */
const POWER_OFF_AT_MS = [3200, 3500];

it.each(Object.entries(ARBITERS))(
  'A4: with %s, a failover just after a transfer of the role takes no longer than the lease',
  async (kind, arbiter) => {
    for (const at of POWER_OFF_AT_MS) {
      const text = `
title: a node loses power just after it has written to the arbiter
topology:
  switches: [lan]
  nodes: { alpha: { eth0: lan }, beta: { eth0: lan } }
  clients:
    client: { switch: lan, addresses: [10.77.0.254/24], probes: [10.77.0.100] }
    arbiter: { switch: lan, addresses: [10.77.0.9/24] }
  ${kind === 'a disk' ? '' : 'arbiter: arbiter'}
cluster:
  nets: { public: { heartbeat: public, targets: [10.77.0.254] } }
  nodes:
    alpha: { public: { primary: eth0, address: 10.77.0.1/24 } }
    beta: { public: { primary: eth0, address: 10.77.0.2/24 } }
  quorum: { arbiter: ${arbiter}, startWait: 0s }
  packages: { web: { nodes: [alpha, beta], resources: [{ address: 10.77.0.100, net: public }] } }
steps:
  - { at: 1900ms, expect: { within: 1ms, holder: { web: alpha }, coordinator: alpha } }
  - { at: 2s, do: 'alpha: package move web --to beta' }
  - { at: ${at - 10}ms, expect: { within: 1ms, holder: { web: beta }, coordinator: beta } }
  - { at: ${at}ms, fault: power-off beta, expect: { within: 1060ms, answers: [10.77.0.100] } }
until: 5s
always: { twoHolders: 0s }
`;
      const { failures } = await runScenario(parseScenario(text, 'failover.yaml'), new SimulatorLab({ seed: 1 }));
      expect(failures, `power lost at ${at} ms`).toEqual([]);
    }
  },
);
