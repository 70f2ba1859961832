/** Runs the shipped scenarios that golden-slow.test.ts does not run. */

import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { packageRoot } from '../../src/config/version.js';
import { listScenarios, loadScenario } from '../../src/simulation/load.js';
import { RELEASE_TAG } from '../suites.js';
import { expectToPassInSimulator, GOLDEN_SCENARIOS } from './shipped-scenarios.js';

/** These scenarios take too long for CI, for the given reasons. The release tier runs them. */
const RELEASE_ONLY: Record<string, string> = {
  'arbiter-slow': 'It tries two delays of the arbiter in 48 s.',
  'bad-network': 'It simulates a minute of loss, which makes every interface probe faster.',
  'clock-drift-beyond': 'The alarm about a clock needs two minutes.',
  demo: 'CI already runs it in demo-slow.test.ts.',
  'disk-refuses': 'It simulates two faults of the arbiter disk in 50 s.',
  'eight-nodes': 'It simulates eight nodes with 24 interfaces.',
  'key-rotation-interrupted': 'It simulates three nodes for 54 s. CI runs key-rotation.',
  'key-rotation-node-away': 'It simulates three nodes for 68 s. CI runs key-rotation.',
  'link-saturated': 'It watches for two minutes that nothing moves.',
  'lossy-cable': 'It waits five minutes for the return to the repaired cable.',
  'lossy-path': 'It simulates a minute of loss between three nodes.',
  'move-target-read-only': 'It simulates five nodes for 28 s.',
  'refused-strays': 'It waits ten minutes for a warning to end. CI runs refused-clients-give-up.',
  'voters-five': 'It simulates five nodes for 27 s. CI runs voters-three.',
  'voters-four': 'It simulates four nodes for 28 s. CI runs voters-three.',
};

const scenarios = listScenarios()
  .map(loadScenario)
  .filter(({ name, labs }) => labs.includes('simulator') && !GOLDEN_SCENARIOS.includes(name));
const names = scenarios.map(({ name }) => name);

test('every exclusion from CI names a scenario that this file runs', () => {
  expect(Object.keys(RELEASE_ONLY).filter((name) => !names.includes(name))).toEqual([]);
});

test('CI runs every scenario that the tour of the source names', () => {
  const tour = readFileSync(new URL('src/README.md', packageRoot()), 'utf8');
  const named = [...tour.matchAll(/scenarios\/[\w/-]*?([\w-]+)\.yaml/g)].map(([, name]) => name!);
  const inCi = [...GOLDEN_SCENARIOS, ...names.filter((name) => !(name in RELEASE_ONLY))];
  expect(named).not.toEqual([]);
  expect(named.filter((name) => !inCi.includes(name))).toEqual([]);
});

for (const scenario of scenarios) {
  const tags = scenario.name in RELEASE_ONLY ? [RELEASE_TAG] : [];
  test(`the scenario ${scenario.name} passes in the simulator`, { tags }, async () => {
    await expectToPassInSimulator(scenario);
  });
}
