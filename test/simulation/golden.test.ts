/**
 * Runs every scenario on the simulator, against its own expectations and the invariants. Some scenarios are also compared
 * with their last reviewed trace, to the microsecond. A difference means that the state machine now decides differently.
 * Understand it first, then accept it with `BATON_GOLDEN=1 npx vitest run test/simulation/golden`.
 */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { eventSentence } from '../../src/render/events/sentence.js';
import { runScenario } from '../../src/simulation/scenario-run.js';
import type { ScenarioReport } from '../../src/simulation/report.js';
import { openScenarioBackend } from '../../src/simulation/labs.js';
import { listScenarios, loadScenario } from '../../src/simulation/load.js';

const folder = fileURLToPath(new URL('../golden/', import.meta.url));
const renew = process.env['BATON_GOLDEN'] === '1';

/**
 * These scenarios have a golden trace. They are enough to reveal a slowdown, and few enough to review when one
 * occurs.
 */
const TIMED: readonly string[] = [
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

function traceOf(report: ScenarioReport): string {
  const lines = report.timeline.map(({ at, what, text }) => `${at.toFixed(3).padStart(10)} ${what.padEnd(7)} ${text}`);
  return [`# ${report.title}`, ...lines, `# ${report.verdict}`, ''].join('\n');
}

describe('the shipped scenarios', () => {
  const scenarios = listScenarios()
    .map(loadScenario)
    .filter((scenario) => scenario.labs.includes('simulator'));

  it('every scenario in the list of timed traces exists', () => {
    expect(scenarios.map(({ name }) => name)).toEqual(expect.arrayContaining([...TIMED]));
  });

  it.each(scenarios.map((scenario) => [scenario.name, scenario] as const))(
    'the scenario %s passes, and matches its golden trace if it has one',
    async (name, scenario) => {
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
      if (!TIMED.includes(name)) return;
      const file = `${folder}${name}.txt`;
      const trace = traceOf(report);
      if (renew) {
        mkdirSync(folder, { recursive: true });
        writeFileSync(file, trace);
      }
      expect(trace).toBe(readFileSync(file, 'utf8'));
    },
    300_000,
  );
});
