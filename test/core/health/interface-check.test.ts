/** Runs an `interface` check and a check that is limited to one node in the simulator, with all invariants enabled. */
import { expect, test } from 'vitest';
import { SimulatorLab } from '../../../drivers/simulator/lab.js';
import { parseScenario } from '../../../src/simulation/load.js';
import { runScenario } from '../../../src/simulation/scenario-run.js';

/** Runs the steps on a pair whose package has this check, and returns the expectations and invariants that failed. */
async function failuresOf(check: string, steps: string): Promise<string[]> {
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

test('a required interface check moves the package within a second after a link without a virtual IP fails', async () => {
  const steps = `
  - { at: 5s, fault: cut alpha.eth1, expect: { within: 1s, holder: { web: beta } } }
  - { at: 10s, heal: cut alpha.eth1 }
  - { at: 20s, fault: admin-down beta.eth1, expect: { within: 1s, holder: { web: alpha } } }`;
  expect(await failuresOf('{ interface: eth1, required: true }', steps)).toEqual([]);
});

test.each([true, false])('a node that a check does not name ignores it (required: %s)', async (required) => {
  const steps = `
  - { at: 5s, fault: service-off beta web }
  - { at: 15s, fault: service-off alpha web, expect: { within: 8s, holder: { web: beta } } }`;
  expect(await failuresOf(`{ tcp: 80, nodes: [alpha], required: ${required} }`, steps)).toEqual([]);
});
