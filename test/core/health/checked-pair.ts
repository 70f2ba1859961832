/** Simulates two nodes with a health check, with all invariants enabled. */

import { SimulatorLab } from '../../../drivers/simulator/lab.js';
import { parseScenario } from '../../../src/simulation/load.js';
import { runScenario } from '../../../src/simulation/scenario-run.js';

/** Runs the steps on a pair whose package has this check, and returns the expectations and invariants that failed. */
export async function failuresOf(check: string, steps: string): Promise<string[]> {
  const text = `
title: checks
topology:
  switches: [left, uplink]
  nodes:
    alpha: { eth0: left, eth1: uplink }
    beta: { eth0: left, eth1: uplink }
  clients:
    client: { switch: left, addresses: [10.77.0.254/24] }
cluster:
  quorum: none
  nets:
    public: { heartbeat: public, targets: [10.77.0.254] }
  nodes:
    alpha: { public: { primary: eth0, address: 10.77.0.1/24 } }
    beta: { public: { primary: eth0, address: 10.77.0.2/24 } }
  packages:
    web: { nodes: [alpha, beta], checks: [${check}], resources: [{ address: 10.77.0.100, net: public }] }
steps:
  - { at: 0s, expect: { within: 5s, holder: { web: alpha } } }${steps}
until: 40s
`;
  const { failures, broken } = await runScenario(parseScenario(text, 'checks.yaml'), new SimulatorLab());
  return [...failures, ...(broken === undefined ? [] : [broken])];
}
