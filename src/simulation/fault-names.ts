/** Resolves the faults of a scenario that use the names of `baton what-if` and `baton audit` instead of those of its topology. */

import { parsedCluster } from '../../drivers/scenario/parsed-cluster.js';
import { parseFault, splitFaultLine, type Fault, type Scenario } from '../../drivers/scenario/scenario.js';
import { resolveComponentNames } from './what-if/component-names.js';
import { routingDaemonCheckFaults } from './what-if/routing.js';
import type { InferredWiring } from './what-if/wiring.js';

/** `wiring` is given if the scenario's topology was derived from it. */
export function withResolvedFaults(scenario: Scenario, wiring?: InferredWiring): Scenario {
  const lines = [...scenario.before, ...scenario.steps.flatMap(({ fault, heal }) => [fault ?? [], heal ?? []].flat())];
  const resolve = (text: string): string[] => {
    const fault = tryToParse(text);
    if (fault === null) return [text];
    if (fault.fault !== 'bgp-off' || wiring === undefined) {
      return resolveComponentNames(text, scenario.topology, wiring);
    }
    const checks = routingDaemonCheckFaults(parsedCluster(scenario.cluster)!, fault.node);
    return [text, ...checks.filter((check) => !lines.some((line) => splitFaultLine(line).includes(check)))];
  };
  const changed = lines
    .map((line): [string, string[]] => [line, [...new Set(splitFaultLine(line).flatMap(resolve))]])
    .filter(([line, faults]) => faults.length > 1 || faults[0] !== line);
  return changed.length === 0 ? scenario : { ...scenario, resolvedFaults: Object.fromEntries(changed) };
}

/** An invalid fault is reported later, with its line. */
function tryToParse(text: string): Fault | null {
  try {
    return parseFault(text);
  } catch {
    return null;
  }
}
