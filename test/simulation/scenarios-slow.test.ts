/** Runs the shipped scenarios that golden.test.ts does not run. */
import { test } from 'vitest';
import { listScenarios, loadScenario } from '../../src/simulation/load.js';
import { expectToPassInSimulator, GOLDEN_SCENARIOS } from './shipped-scenarios.js';

for (const scenario of listScenarios().map(loadScenario))
  if (scenario.labs.includes('simulator') && !GOLDEN_SCENARIOS.includes(scenario.name))
    test(`the scenario ${scenario.name} passes in the simulator`, async () => {
      await expectToPassInSimulator(scenario);
    });
