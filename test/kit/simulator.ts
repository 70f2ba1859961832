/**
 * Builds simulated clusters that check the safety invariants while a test drives them. A lab that is passed to
 * `runScenario` needs none of this, because the run checks it. A lab lives only in memory, and needs no clean-up.
 *
 * A test may end in the middle of a failover, so the checks of a final steady state (`Invariant.ended`) do not run.
 */

import { onTestFinished, TestRunner } from 'vitest';
import type { Scenario } from '../../drivers/scenario/scenario.js';
import { SimulatorLab, type SimulatorOptions } from '../../drivers/simulator/lab.js';
import type { InvariantName } from '../../src/simulation/invariant/invariant.js';
import { SimulatedClusterFacts } from '../../src/simulation/invariant/scene.js';

export interface LabOptions extends SimulatorOptions {
  /** Whether a violated liveness invariant fails the test too. */
  checksLiveness?: boolean;
  /** The directory for flight recordings, which are complete after `lab.destroy()`. */
  recordTo?: string;
}

const exemptionsByTest = new WeakMap<object, Partial<Record<InvariantName, string>>>();

/** Lets the labs of the current test violate one invariant from now on. */
export function allowViolation(invariant: InvariantName, reason: string): void {
  const test = TestRunner.getCurrentTest();
  if (!test) throw new Error('allowViolation must be called in a test');
  exemptionsByTest.set(test, { ...exemptionsByTest.get(test), [invariant]: reason });
}

function isAllowed(invariant: InvariantName): boolean {
  const test = TestRunner.getCurrentTest();
  return test !== undefined && exemptionsByTest.get(test)?.[invariant] !== undefined;
}

/** A test fails when it ends, because the code under test could catch an exception. `beforeAll` fails at once. */
function failWith(error: Error): void {
  if (!TestRunner.getCurrentTest()) throw error;
  onTestFinished(() => {
    throw error;
  });
}

/** Like `buildLab`, but returns the invariants' view of the lab. */
export async function buildClusterFacts(scenario: Scenario, options: LabOptions = {}): Promise<SimulatedClusterFacts> {
  const { checksLiveness = false, recordTo, ...simulatorOptions } = options;
  const lab = new SimulatorLab(simulatorOptions);
  if (recordTo) lab.record(recordTo);
  await lab.build(scenario);
  const reported = new Set<InvariantName>();
  return new SimulatedClusterFacts(lab, (invariant, text) => {
    const isChecked = checksLiveness || invariant.startsWith('S');
    if (!isChecked || isAllowed(invariant) || reported.has(invariant)) return;
    reported.add(invariant);
    failWith(new Error(`${invariant} is violated at ${lab.now().toFixed(0)} ms: ${text}`));
  });
}

/** Builds the scenario's network and hosts, and starts no daemon. */
export async function buildLab(scenario: Scenario, options: LabOptions = {}): Promise<SimulatorLab> {
  return (await buildClusterFacts(scenario, options)).lab;
}

/** Builds a lab, starts its daemons one after another, and then starts the clients and the scenario's clock. */
export async function startLab(scenario: Scenario, options: LabOptions = {}): Promise<SimulatorLab> {
  const lab = await buildLab(scenario, options);
  for (const node of lab.network.daemons.keys()) await lab.startDaemon(node);
  lab.begin();
  return lab;
}

/** Like `startLab`, but all daemons start at the same instant. */
export async function startLabAtOnce(scenario: Scenario, options: LabOptions = {}): Promise<SimulatorLab> {
  const lab = await buildLab(scenario, options);
  for (const daemon of lab.network.daemons.values()) daemon.start();
  lab.begin();
  return lab;
}
