/** Formats `baton scenario list`. */

import type { Colorizer } from '../../render/text/colors.js';
import { wrapItems, wrapProse } from '../../render/text/wrap.js';
import type { ScenarioSummary } from '../../simulation/included-scenarios.js';

export interface ListedScenario {
  folder: string;
  summary: ScenarioSummary;
}

/** One scenario for each of the main mechanisms. */
export const FIRST_SCENARIOS = ['cable-pulled', 'port-dead', 'heartbeat-cut-both', 'node-off', 'package-moved'];

function byFolder(
  listed: readonly ListedScenario[],
  paint: Colorizer,
  format: (summaries: ScenarioSummary[]) => string[],
): string[] {
  return [...new Set(listed.map(({ folder }) => folder))].sort().flatMap((folder) => {
    const summaries = listed.filter((it) => it.folder === folder).map(({ summary }) => summary);
    return [paint.bold(`${folder} (${summaries.length})`), ...format(summaries), ''];
  });
}

function titleRows(summaries: readonly ScenarioSummary[], width: number): string[] {
  const nameWidth = Math.max(...summaries.map(({ name }) => name.length));
  return summaries.flatMap(({ name, title, labs }) =>
    wrapProse(`  ${name.padEnd(nameWidth)}  `, labs.length === 1 ? `${title} (${labs[0]} only)` : title, width),
  );
}

/** Shows only the names, because all titles would fill many screens. The end stays on the screen, and so has the advice. */
export function scenarioOverviewText(listed: readonly ListedScenario[], paint: Colorizer, width: number): string[] {
  const names = (summaries: ScenarioSummary[]): string[] =>
    wrapItems(
      summaries.map(({ name }, i) => (i < summaries.length - 1 ? `${name},` : name)),
      width - 2,
    ).map((line) => `  ${line}`);
  const first = FIRST_SCENARIOS.flatMap((name) => listed.find(({ summary }) => summary.name === name)?.summary ?? []);
  return [
    ...byFolder(listed, paint, names),
    paint.bold('Begin with these five:'),
    ...titleRows(first, width),
    '',
    `To watch one, run: baton scenario run ${FIRST_SCENARIOS[0]}`,
    'For the titles, add a folder or any word: baton scenario list links',
  ];
}

export function scenarioTitlesText(listed: readonly ListedScenario[], paint: Colorizer, width: number): string[] {
  return byFolder(listed, paint, (summaries) => titleRows(summaries, width)).slice(0, -1);
}
