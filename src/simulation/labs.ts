/**
 * Opens a lab (the environment that runs scenarios: the simulator or the real kernel) by name, or explains why it
 * cannot run on this machine.
 */

import type { ScenarioTestEnvironment } from '../../drivers/lab.js';
import type { Scenario } from '../../drivers/scenario/scenario.js';

export type ScenarioBackendName = ScenarioTestEnvironment['name'];

/**
 * Returns the lab (the simulator or the real-kernel test environment). If it is unavailable, returns the reason, for
 * the report of the skipped scenario.
 */
export async function openScenarioBackend(
  name: ScenarioBackendName,
  scenario?: Scenario,
): Promise<ScenarioTestEnvironment | string> {
  if (name === 'simulator') {
    const { SimulatorLab } = await import('../../drivers/simulator/lab.js');
    return new SimulatorLab(scenario?.world && { seed: scenario.world.seed });
  }
  const { NamespacesLab, kernelLabUnavailableReason: refusal } = await import('../../drivers/namespaces/lab.js');
  return refusal(scenario) ?? new NamespacesLab({ isIsolated: true });
}
