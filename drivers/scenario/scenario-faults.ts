/** Translates the faults of a scenario to those that a lab injects. */

import { isCableFault, parseFault, type Fault } from './fault.js';
import type { Scenario } from './scenario.js';

/** Returns the faults that one `fault` or `heal` of the scenario stands for. */
export function faultsOf({ resolvedFaults }: Pick<Scenario, 'resolvedFaults'>, written: string): string[] {
  return resolvedFaults?.[written] ?? [written];
}

/** Lists all faults of the scenario, so that a lab can prepare what they need. */
export function scenarioFaults(scenario: Scenario): Fault[] {
  const written = [...scenario.before, ...scenario.steps.flatMap((step) => step.fault ?? [])];
  return written.flatMap((text) => faultsOf(scenario, text)).map(parseFault);
}

/** Returns one fault for each port if the fault names the cable of a bond. Returns null for any other fault. */
export function faultsOnBondPorts({ lags }: Scenario['topology'], fault: Fault): Fault[] | null {
  if (!('at' in fault) || fault.at === undefined || !isCableFault(fault)) return null;
  const { node, nic } = fault.at;
  return lags[node]?.[nic]?.ports.map((port) => ({ ...fault, at: { node, nic: port } })) ?? null;
}
