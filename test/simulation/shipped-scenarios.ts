/** Runs a shipped scenario on the simulator, against its own expectations and the invariants. */

import { expect } from 'vitest';
import type { Scenario } from '../../drivers/scenario/scenario.js';
import { eventSentence } from '../../src/render/events/sentence.js';
import { openScenarioBackend } from '../../src/simulation/labs.js';
import type { ScenarioReport } from '../../src/simulation/report.js';
import { runScenario } from '../../src/simulation/scenario-run.js';

/**
 * These scenarios have a golden trace. They are enough to reveal a slowdown, and few enough to review when one
 * occurs.
 */
export const GOLDEN_SCENARIOS: readonly string[] = [
  'arbiter-dead',
  'boot-dead-primary',
  'cable-pulled',
  'cable-pulled-dual',
  'clock-drift',
  'daemon-killed-switched',
  'disk-node-off',
  'fence-vouched',
  'holder-frozen-1s',
  'home-serviced',
  'host-slow',
  'mac-switched',
  'move-drained',
  'node-off',
  'node-off-dual',
  'package-moved',
  'planned-switch',
  'port-mute',
  'random-loss',
  'split-holder-alone',
  'voters-three',
];

export async function expectToPassInSimulator(scenario: Scenario): Promise<ScenarioReport> {
  const lab = await openScenarioBackend('simulator', scenario);
  if (typeof lab === 'string') throw new Error(lab);
  const report = await runScenario(scenario, lab);
  expect(report.failures).toEqual([]);
  const sentences = report.timeline.flatMap(({ entry }) => (entry ? [eventSentence(entry)] : []));
  expect(sentences).not.toEqual([]);
  expect(
    sentences.filter((text) => text.startsWith('Event ')),
    'Each event needs a sentence of its own.',
  ).toEqual([]);
  return report;
}
