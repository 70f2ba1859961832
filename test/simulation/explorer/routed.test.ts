import { expect, test } from 'vitest';
import { exploreSeed } from '../../../src/simulation/explorer/exploration.js';
import { formatScenarioYaml, toScenario } from '../../../src/simulation/explorer/recorded-scenario.js';
import { openScenarioBackend } from '../../../src/simulation/labs.js';
import { loadScenario, parseScenario } from '../../../src/simulation/load.js';

test.each(['routed', 'providers'])('a run of the strategy %s can be saved as a scenario file', async (aim) => {
  const { story, violations } = await exploreSeed(1, aim);
  expect(violations).toEqual([]);
  const saved = parseScenario(formatScenarioYaml(toScenario(story)), 'seed-1.yaml');
  expect(saved.topology).toEqual(story.scenario.topology);
  const cutShort = parseScenario(formatScenarioYaml(toScenario({ ...story, peace: null, until: 1 })), 'seed-1.yaml');
  expect(cutShort.steps.length).toBeLessThan(story.acts.length);
});

test('the kernel lab refuses a scenario with a router', async () => {
  expect(await openScenarioBackend('kernel', loadScenario('routed-move'))).toContain('runs only in the simulator');
});
