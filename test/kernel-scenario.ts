import { expect, type TestContext } from 'vitest';
import type { Scenario } from '../drivers/scenario/scenario.js';
import { openScenarioBackend } from '../src/simulation/labs.js';
import { runScenario } from '../src/simulation/scenario-run.js';

/** Runs a scenario to its end with real daemons in network namespaces. If this host cannot, the test is skipped with the reason. */
export async function expectToPassOnKernel(scenario: Scenario, context: TestContext): Promise<void> {
  expect(scenario.labs).toContain('kernel');
  const lab = await openScenarioBackend('kernel', scenario);
  if (typeof lab === 'string') {
    // The default reporter does not print the reason for a skip.
    process.stderr.write(`Skipped "${context.task.name}": ${lab}\n`);
    return context.skip(lab);
  }
  // The length of an outage depends on the host's load. The simulator and the release tier enforce these limits.
  const outage = Object.fromEntries(Object.keys(scenario.always.outage).map((address) => [address, Infinity]));
  const report = await runScenario({ ...scenario, always: { ...scenario.always, outage } }, lab);
  const timeline = report.timeline.map(({ at, what, text }) => `${at.toFixed(0)} ${what} ${text}`).join('\n');
  expect(report.failures, timeline).toEqual([]);
  expect(report.verdict).toBe('passed');
}
