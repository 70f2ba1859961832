/** Applies configurations that add, change and remove the label of a served virtual IP, in the simulator. */

import { expect, onTestFinished, test, vi } from 'vitest';
import { SimulatorLab } from '../../../drivers/simulator/lab.js';
import { parseScenario } from '../../../src/simulation/load.js';
import { runScenario } from '../../../src/simulation/scenario-run.js';

const packages = (label: string | null): string =>
  `packages: { web: { nodes: [alpha, beta], resources: [{ address: 10.77.0.100, net: public${label ? `, label: '${label}'` : ''} }] } }`;

test.each([
  [null, 'eth0:1', 'eth0:1'],
  ['eth0:1', 'web', 'web'],
  ['eth0:1', null, 'eth0'],
])('applying a change of the label from %s to %s leaves %s in the kernel', async (before, after, expected) => {
  const text = `
title: labels
topology:
  switches: [left]
  nodes:
    alpha: { eth0: left }
    beta: { eth0: left }
  clients:
    client: { switch: left, addresses: [10.77.0.254/24], probes: [10.77.0.100] }
cluster:
  quorum: none
  nets:
    public: { heartbeat: public, targets: [10.77.0.254] }
  nodes:
    alpha: { public: { primary: eth0, address: 10.77.0.1/24 } }
    beta: { public: { primary: eth0, address: 10.77.0.2/24 } }
  ${packages(before)}
files:
  next: { ${packages(after)} }
steps:
  - { at: 0s, expect: { within: 5s, holder: { web: alpha } } }
  - { at: 5s, do: 'beta: apply next' }
until: 20s
always:
  outage: { 10.77.0.100: 10ms }
`;
  const lab = new SimulatorLab();
  // The run ends by destroying the lab, which would remove the hosts.
  const destroy = vi.spyOn(lab, 'destroy').mockResolvedValue();
  onTestFinished(() => {
    destroy.mockRestore();
    return lab.destroy();
  });
  const { failures, broken } = await runScenario(parseScenario(text, 'labels.yaml'), lab);
  expect({ failures, broken }).toEqual({ failures: [] });
  const { addresses } = lab.network.hosts.get('alpha')!.nics.get('eth0')!;
  const labels = addresses.filter(({ local }) => local === '10.77.0.100').map(({ label = 'eth0' }) => label);
  expect(labels).toEqual([expected]);
  expect(JSON.stringify(lab.journal())).not.toContain('-by-other');
});
