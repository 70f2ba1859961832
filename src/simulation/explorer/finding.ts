/** Reports a seed that violated an invariant: the time of the violation, and a minimal scenario that reproduces it. */

import type { ExploredSeed, SeedReport } from './exploration.js';
import { formatScenarioYaml } from './recorded-scenario.js';
import { shrinkScenario } from './shrink.js';

export interface FailingSeedReport extends SeedReport {
  /** The trace lines around the first violation. */
  around: string[];
  /**
   * The text of the minimal scenario file. It is null if the violation did not reproduce or shrinking was not
   * requested.
   */
  scenario: string | null;
}

const LINES_BEFORE = 30;
const LINES_AFTER = 3;

/** Builds the finding for a seed. `withinMs` is the wall-clock budget for shrinking the scenario, and 0 skips shrinking. */
export async function buildFailingSeedReport(explored: ExploredSeed, withinMs: number): Promise<FailingSeedReport> {
  const { seed, traceHash, simulatedMs, violations, story, text } = explored;
  const first = violations.find(({ isReport }) => !isReport) ?? violations[0];
  const report = { seed, traceHash, simulatedMs, violations };
  if (!first) return { ...report, around: [], scenario: null };
  const around = linesAround(text, first.at);
  const small = withinMs > 0 ? await shrinkScenario(story, first.invariant, withinMs) : null;
  if (small === null) return { ...report, around, scenario: null };
  const title = `explorer seed ${seed} violates ${first.invariant}`;
  return { ...report, around, scenario: formatScenarioYaml({ ...small, title }) };
}

function linesAround(text: string, at: number): string[] {
  const lines = text.split('\n');
  const after = lines.findIndex((line) => /^ *-?\d/.test(line) && Number.parseFloat(line) > at);
  const middle = after < 0 ? lines.length : after;
  return lines.slice(Math.max(0, middle - LINES_BEFORE), middle + LINES_AFTER);
}
