/**
 * Compares scenarios with their last reviewed trace, to the microsecond. A difference means that the state machine now
 * decides differently.
 * Understand it first, then accept it with `BATON_GOLDEN=1 npx vitest run test/simulation/golden`.
 */

import { readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { loadScenario } from '../../src/simulation/load.js';
import type { ScenarioReport } from '../../src/simulation/report.js';
import { expectToPassInSimulator, GOLDEN_SCENARIOS } from './shipped-scenarios.js';

const folder = fileURLToPath(new URL('../golden/', import.meta.url));
const renew = process.env['BATON_GOLDEN'] === '1';

function traceOf(report: ScenarioReport): string {
  const lines = report.timeline.map(({ at, what, text }) => `${at.toFixed(3).padStart(10)} ${what.padEnd(7)} ${text}`);
  return [`# ${report.title}`, ...lines, `# ${report.verdict}`, ''].join('\n');
}

it.each(GOLDEN_SCENARIOS)('the scenario %s passes, and matches its golden trace', async (name) => {
  const trace = traceOf(await expectToPassInSimulator(loadScenario(name)));
  const file = `${folder}${name}.txt`;
  if (renew) writeFileSync(file, trace);
  expect(trace).toBe(readFileSync(file, 'utf8'));
});
