/** Renders the index page for many scenario runs, with one row per run that links to its report. */

import { markup, type Markup } from '../../render/html/markup.js';
import { renderPage, renderSection, renderTable } from '../../render/html/page.js';
import type { PaletteColorName } from '../../render/html/palette.js';
import type { ScenarioReport } from '../report.js';
import { longestPingGapLabel, worstDowntimeLabel } from './downtime-labels.js';

export interface IndexedScenarioRun {
  report: ScenarioReport;
  /** The file name of the run's HTML report, in the same folder as the index. */
  file: string;
}

const TONES: Record<ScenarioReport['verdict'], PaletteColorName> = { passed: 'good', failed: 'bad', skipped: 'warn' };

/** Returns the index page, with the failed runs first. */
export function renderScenarioIndex(runs: readonly IndexedScenarioRun[]): string {
  const count = (verdict: ScenarioReport['verdict']): number =>
    runs.filter(({ report }) => report.verdict === verdict).length;
  const failed = count('failed');
  const columns = [
    { title: 'scenario' },
    { title: 'description' },
    { title: 'run on' },
    { title: 'result' },
    { title: 'downtime', number: true },
    { title: 'longest ping gap', number: true },
  ];
  const sorted = [...runs].sort(
    (a, b) => Number(b.report.verdict === 'failed') - Number(a.report.verdict === 'failed'),
  );
  return renderPage({
    title: `${runs.length} scenario ${runs.length === 1 ? 'run' : 'runs'}`,
    lead: 'Each row links to the report of one scenario run. Failed runs are listed first.',
    facts: [
      { name: 'passed', value: String(count('passed')) },
      { name: 'failed', value: String(failed), ...(failed > 0 && { tone: 'bad' as const }) },
      { name: 'skipped', value: String(count('skipped')) },
    ],
    failures: [],
    body: renderSection('Scenario runs', renderTable('Scenario runs', columns, sorted.map(runRow))),
  });
}

function runRow({ report, file }: IndexedScenarioRun): Markup {
  const { scenario, title, lab, verdict, reason, downtime, outages } = report;
  const down = downtime.length === 0 ? '' : worstDowntimeLabel(downtime);
  const gap = outages.length === 0 ? '' : longestPingGapLabel(outages);
  const description = reason === undefined ? title : `${title} (${reason})`;
  return markup`<tr><td><a href="${encodeURI(file)}">${scenario}</a></td><td>${description}</td><td>${lab}</td><td><span class="verdict ${TONES[verdict]}">${verdict}</span></td><td class="number">${down}</td><td class="number">${gap}</td></tr>`;
}
