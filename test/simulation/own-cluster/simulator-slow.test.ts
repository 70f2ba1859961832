import { expect, test } from 'vitest';
import type { Scenario } from '../../../drivers/scenario/scenario.js';
import { SimulatorLab } from '../../../drivers/simulator/lab.js';
import { runScenario } from '../../../src/simulation/scenario-run.js';
import { DIRECT_CABLE, PAIR, powerLossIn, SAMPLES, scenarioFor } from './fixture.js';

const failuresOf = async (scenario: Scenario) => (await runScenario(scenario, new SimulatorLab())).failures;

test.each(SAMPLES)('%s runs with a power loss', async (sample) => {
  expect(await failuresOf(powerLossIn(sample))).toEqual([]);
});

test('a direct cable loses its carrier with its other end, and a switch port does not', async () => {
  expect(await failuresOf(scenarioFor(PAIR, DIRECT_CABLE))).toEqual([]);
  expect(await failuresOf(scenarioFor(PAIR, DIRECT_CABLE.replace('[sync]', '[]')))).toEqual([
    expect.stringContaining('expected down carrier'),
  ]);
});

test('the names of switches may contain dashes', async () => {
  const switches = 'switches: { rack-1: [lb-01.eno1.20], rack-2: [lb-02.eno1.20] }';
  const steps = 'steps: [{ at: 5s, fault: trunk rack-1-core, expect: { holder: { vip: lb-02 } } }]\nuntil: 8s';
  expect(await failuresOf(scenarioFor(PAIR + switches, steps))).toEqual([]);
});

test('a step applies a file by its path', async () => {
  const steps =
    "steps: [{ at: 3s, do: 'lb-01: apply ./next.yaml', expect: { revision: { lb-02: 2 trial } } }]\nuntil: 5s";
  const next = `${PAIR}  mail: { nodes: [lb-02], resources: [{ address: 10.77.0.101 }] }\n`;
  expect(await failuresOf(scenarioFor(PAIR, steps, next))).toEqual([]);
});

test('an onDrain command is no fence agent', async () => {
  const file = `${PAIR}    drain: 1s\n    onDrain: /bin/reload\n`;
  const steps =
    "steps: [{ at: 3s, do: 'lb-01: package move vip --to lb-02', expect: { holder: { vip: lb-02 } } }]\nuntil: 6s";
  const { failures, timeline } = await runScenario(scenarioFor(file, steps), new SimulatorLab());
  expect(timeline.map(({ entry }) => entry?.cause)).toContain('drained');
  expect(failures).toEqual([]);
});
