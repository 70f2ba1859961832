/** Lists the faults of a scenario, so that a lab can prepare what they need. */
import { parseFault, type Fault } from './fault.js';
import type { Scenario } from './scenario.js';

export function scenarioFaults(scenario: Scenario): Fault[] {
  return [...scenario.before, ...scenario.steps.flatMap((step) => step.fault ?? [])].map(parseFault);
}
