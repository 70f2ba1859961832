/** Runs the shipped scenarios that golden-slow.test.ts does not run. */
import { test } from 'vitest';
import type { Scenario } from '../../drivers/scenario/scenario.js';
import { listScenarios, loadScenario } from '../../src/simulation/load.js';
import { RELEASE_TAG } from '../suites.js';
import { expectToPassInSimulator, GOLDEN_SCENARIOS } from './shipped-scenarios.js';

/** The time of a simulation grows with its interfaces and its length. The larger ones are left to the release tier. */
const CI_INTERFACE_SECONDS_MAX = 100;

const interfaceSeconds = ({ topology, until }: Scenario): number =>
  (Object.values(topology.nodes).flatMap((nics) => Object.keys(nics)).length * until) / 1000;

for (const scenario of listScenarios().map(loadScenario)) {
  if (!scenario.labs.includes('simulator') || GOLDEN_SCENARIOS.includes(scenario.name)) continue;
  const tags = interfaceSeconds(scenario) > CI_INTERFACE_SECONDS_MAX ? [RELEASE_TAG] : [];
  test(`the scenario ${scenario.name} passes in the simulator`, { tags }, async () => {
    await expectToPassInSimulator(scenario);
  });
}
