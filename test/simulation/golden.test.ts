/**
 * Every scenario on the simulator, line by line as it was when last looked at: what happened, in its order, and of some scenarios
 * also when, to the microsecond. A difference means that the machine decides otherwise than before: understand it first, then
 * take it over with `BATON_GOLDEN=1 npx vitest run test/drill/golden`.
 */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { runDrill } from '../../src/drill/drill.js';
import type { DrillReport } from '../../src/drill/report.js';
import { openLab } from '../../src/drill/labs.js';
import { listScenarios, loadScenario } from '../../src/drill/load.js';

const folder = fileURLToPath(new URL('../golden/', import.meta.url));
const renew = process.env['BATON_GOLDEN'] === '1';

/** Told with their times: they are enough to show that something takes longer, and few to look through when it does. */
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
  'node-off',
  'node-off-dual',
  'package-moved',
  'planned-switch',
  'port-mute',
  'random-loss',
  'split-holder-alone',
  'voters-three',
];
const MEASURED = / for \d+(\.\d+)? ms/g;

function traceOf(name: string, report: DrillReport): string {
  const lines = report.timeline.map(({ at, what, text }) =>
    TIMED.includes(name)
      ? `${at.toFixed(3).padStart(10)} ${what.padEnd(7)} ${text}`
      : `${what.padEnd(7)} ${text.replace(MEASURED, '')}`,
  );
  return [`# ${report.title}`, ...lines, `# ${report.verdict}`, ''].join('\n');
}

describe('golden traces', () => {
  const scenarios = listScenarios()
    .map(loadScenario)
    .filter((scenario) => scenario.labs.includes('simulator'));

  it('those with times are there', () => {
    expect(scenarios.map(({ name }) => name)).toEqual(expect.arrayContaining([...TIMED]));
  });

  it.each(scenarios.map((scenario) => [scenario.name, scenario] as const))(
    '%s',
    async (name, scenario) => {
      const lab = await openLab('simulator', scenario);
      if (typeof lab === 'string') throw new Error(lab);
      const report = await runDrill(scenario, lab);
      expect(report.failures).toEqual([]);
      const file = `${folder}${name}.txt`;
      const trace = traceOf(name, report);
      if (renew) {
        mkdirSync(folder, { recursive: true });
        writeFileSync(file, trace);
      }
      expect(trace).toBe(readFileSync(file, 'utf8'));
    },
    300_000,
  );
});
