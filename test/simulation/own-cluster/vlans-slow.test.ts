/** Tests servers whose networks are VLANs on a bond, in scenarios, what-if and audits. */

import { expect, test } from 'vitest';
import { kernelLabUnavailableReason } from '../../../drivers/namespaces/prerequisites.js';
import { parseFault } from '../../../drivers/scenario/fault.js';
import { SimulatorLab } from '../../../drivers/simulator/lab.js';
import { renderScenarioReport } from '../../../src/simulation/pages/scenario-page.js';
import { runScenario } from '../../../src/simulation/scenario-run.js';
import { listComponents } from '../../../src/simulation/what-if/components.js';
import { buildSimulationModel } from '../../../src/simulation/what-if/model.js';
import { predictFaultImpact } from '../../../src/simulation/what-if/prediction.js';
import { faultsToReproduce } from '../../../src/simulation/what-if/reproduce-state.js';
import { whatIfInputFromConfig, whatIfInputFromStatus } from '../../../src/simulation/what-if/situation.js';
import { buildLab } from '../../kit/simulator.js';
import { PAIR, scenarioFor } from './fixture.js';

const FILE = PAIR.replaceAll('eno1.20', 'bond0.10').replaceAll('eno2', 'bond0.20');

const bonded = (steps: string[], { kind = 'bond', second = 'right', more = '' } = {}) =>
  scenarioFor(
    FILE,
    `topology:
  switches: [left, right]
  trunks: [left-right]
  nodes: { lb-01: { eno1: left, eno2: ${second} }, lb-02: { eno1: left, eno2: ${second} } }
  lags:
    lb-01: { bond0: { ports: [eno1, eno2], kind: ${kind} } }
    lb-02: { bond0: { ports: [eno1, eno2], kind: ${kind} } }
  clients: { client: { switch: right, addresses: [10.77.0.254/24], probes: [10.77.0.100] } }
  ${more}
steps: [${steps.map((step) => `{ ${step} }`).join(', ')}]
until: 6s`,
  );

const LACP = { kind: 'lacp', second: 'left' };
const STAYS = 'holder: { vip: lb-01 }, served: [vip]';

test.each([
  {
    why: 'the bond changes its port',
    fault: 'cut lb-01.eno1',
    expected: `${STAYS}, ports: { lb-01.bond0.20: { eno2: active } }`,
  },
  { why: 'LACP has another member', fault: 'cut lb-01.eno1', expected: STAYS, wiring: LACP },
  {
    why: 'the VLANs are separate',
    fault: 'drop both lb-01.bond0.20',
    expected: `${STAYS}, paths: { lb-01.lb-02.public: up rerouted }`,
  },
  {
    why: 'both VLANs lose their cables',
    fault: 'cut lb-01.bond0',
    expected: 'holder: { vip: lb-02 }, health: { lb-01.bond0.20: down carrier }',
  },
  { why: 'one switch fails', fault: 'switch-off left', expected: STAYS },
])('after $fault, $why', async ({ fault, expected, wiring }) => {
  const report = await runScenario(
    bonded([`at: 3s, fault: ${fault}, expect: { within: 3s, ${expected} }`], wiring),
    new SimulatorLab(),
  );
  expect(report.failures).toEqual([]);
  expect(renderScenarioReport(report)).toContain('bond0.10');
});

test('a client in another VLAN is not served, and the kernel lab skips VLANs', async () => {
  const scenario = bonded(['at: 3s, say: wait'], { more: 'untagged: { client.eth0: 20 }' });
  expect((await runScenario(scenario, new SimulatorLab())).downtime).toMatchObject([{ wasServed: false }]);
  expect(kernelLabUnavailableReason(scenario)).toContain('no VLANs');
});

test("what-if models the live cluster's bond once, and a port that lacks one VLAN", async () => {
  const lab = await buildLab(bonded([]));
  for (const node of ['lb-01', 'lb-02']) await lab.startDaemon(node);
  await lab.runUntil(lab.now() + 4000);
  const live = async () => whatIfInputFromStatus(FILE, 'cluster.yaml', (await lab.status('lb-01'))!);
  const healthy = await live();
  const { nodes, lags, vlans } = buildSimulationModel(healthy).topology;
  expect([nodes, lags, vlans!].map((it) => Object.keys(it['lb-01']!))).toEqual([
    ['eno1', 'eno2'],
    ['bond0'],
    ['bond0.10', 'bond0.20'],
  ]);
  const { packages } = await predictFaultImpact(healthy, [{ at: 0, fault: 'cut lb-01.eno1' }], { rehearsals: 1 });
  expect(packages).toMatchObject([{ before: 'lb-01', after: ['lb-01'], downtime: { forGood: 0 } }]);
  expect(packages[0]!.downtime.ms).toBeGreaterThan(0);
  await lab.injectFault(parseFault('drop-vlan both lb-01.eno2 20'));
  await lab.runUntil(lab.now() + 6000);
  expect(faultsToReproduce(await live()).flat()).toEqual([expect.stringMatching(/^drop-vlan \w+ lb-01.eno2 2$/)]);
});

test.each([
  { listed: '', switches: ['lan'] },
  { listed: 'switches: { left: [lb-01.bond0.10], right: [lb-02.bond0.10] }', switches: ['left', 'right'] },
])('an audit gives the VLANs of a card one switch: $switches', ({ listed, switches }) => {
  const parts = listComponents(whatIfInputFromConfig(FILE + listed, 'cluster.yaml'));
  expect(parts.flatMap(({ kind, name }) => (kind === 'switch' ? name : []))).toEqual(switches);
});

test.each([
  ['client-off 10.77.0.254', ['client-off target1']],
  ['switch-off lan', ['switch-off lan/public', 'switch-off lan/sync']],
  ['cut lb-01.bond0', ['cut lb-01.bond0.10', 'cut lb-01.bond0.20']],
  ['kill lb-01 + client-off target1', ['kill lb-01', 'client-off target1']],
])('a scenario resolves "%s"', (fault, injected) => {
  expect(scenarioFor(FILE, `steps: [{ at: 1s, fault: ${fault} }]\nuntil: 2s`).resolvedFaults).toEqual({
    [fault]: injected,
  });
});

test('every line of an audit is a fault of a scenario', async () => {
  const file = `${FILE}switches: { left: [lb-01.bond0.10], right: [lb-02.bond0.10] }`;
  const lines = listComponents(whatIfInputFromConfig(file, 'cluster.yaml')).flatMap(({ ways }) =>
    ways.map((faults) => faults.join(' + ')),
  );
  const steps = lines.flatMap((line) => [`{ at: 0s, fault: ${line} }`, `{ at: 0s, heal: ${line} }`]);
  const report = await runScenario(scenarioFor(file, `steps: [${steps.join(', ')}]\nuntil: 10ms`), new SimulatorLab());
  expect([report.broken, report.acts.length]).toEqual([undefined, steps.length]);
  expect(renderScenarioReport(report)).toContain('trunk left-core');
});
