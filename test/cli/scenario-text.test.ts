/** Tests what `baton scenario list` and `baton scenario run` show. */

import { expect, test } from 'vitest';
import { FIRST_SCENARIOS, scenarioOverviewText, scenarioTitlesText } from '../../src/cli/output/scenario-list-text.js';
import { TimelinePrinter } from '../../src/cli/output/scenario-timeline.js';
import { colorizerFor } from '../../src/render/text/colors.js';
import { summarizeScenarios } from '../../src/simulation/included-scenarios.js';
import type { TimelineLine } from '../../src/simulation/report.js';

const paint = colorizerFor({ isTTY: false });

test('the list names every scenario under its folder, and five to begin with, within 80 columns', () => {
  const listed = summarizeScenarios();
  const overview = scenarioOverviewText(listed, paint, 80);
  expect(overview.join(' ').split(/[ ,]+/)).toEqual(expect.arrayContaining(listed.map((it) => it.summary.name)));
  expect(overview).toContainEqual(expect.stringMatching(/^links \(\d+\)$/));
  for (const name of FIRST_SCENARIOS) expect(overview).toContainEqual(expect.stringMatching(`^ {2}${name} {2}`));
  expect([...overview, ...scenarioTitlesText(listed, paint, 80)].filter((line) => line.length > 80)).toEqual([]);
});

test.each([
  { why: 'a run passes', next: 'fault', verdict: 'passed', isShown: false },
  { why: 'the user asks', next: 'fault', verdict: 'passed', isVerbose: true, isShown: true },
  { why: 'the start fails', next: 'unmet', verdict: 'failed', isShown: true },
  { why: 'a later step fails', next: 'fault', verdict: 'failed', isShown: true },
  { why: 'the cluster starts with a fault', next: 'heal', verdict: 'passed', before: 'cut a.eth0', isShown: true },
] as const)('the start-up is shown if $why: $isShown', (row) => {
  const lines: string[] = [];
  const scenario = { before: 'before' in row ? [row.before] : [], steps: [{ at: 1, fault: 'kill a', exit: 0 }] };
  const printer = new TimelinePrinter(scenario, 'isVerbose' in row, paint, (line) => lines.push(line));
  const timeline: TimelineLine[] = [
    { at: 0, what: 'journal', text: 'early' },
    { at: 1, what: row.next, text: 'step' },
    { at: 2, what: 'journal', text: 'late' },
  ];
  for (const line of timeline) printer.print(line);
  printer.end(row.verdict);
  expect(lines.filter((line) => line.endsWith('early'))).toHaveLength(row.isShown ? 1 : 0);
  expect(lines.filter((line) => /(step|late)$/.test(line))).toHaveLength(2);
});
