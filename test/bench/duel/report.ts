/** Compares the plays of the duel, and formats the totals. */

import { formatBenchTable } from '../table.js';
import { BATON_CONTENDERS, CONTENDERS, KEEPALIVED_CONTENDERS, type Contender } from './contenders.js';
import type { Play } from './play.js';

const VERDICTS = ['won', 'level', 'lost'] as const;
type Verdict = (typeof VERDICTS)[number];

/** The cases that both contenders have played, by baton's result. `steps` names the steps that decided a case. */
export type Pairing = { name: string } & Record<Verdict, { case: string; steps: string[] }[]>;

const seconds = (ms: number): string => (ms / 1000).toFixed(1);

const stepsServedOnlyBy = (play: Play, other: Play): string[] =>
  play.steps.filter(({ serves }, i) => serves && !other.steps[i]!.serves).map(({ name }) => name);

/** One step in which only keepalived serves loses the case, whatever happens in the others. */
function compare(plays: readonly Play[], baton: Contender, keepalived: Contender): Pairing {
  const pairing: Pairing = { name: `${baton} against ${keepalived}`, won: [], level: [], lost: [] };
  for (const ours of plays.filter(({ contender }) => contender === baton)) {
    const theirs = plays.find((play) => play.contender === keepalived && play.case === ours.case);
    if (theirs === undefined) continue;
    const lost = stepsServedOnlyBy(theirs, ours);
    const won = stepsServedOnlyBy(ours, theirs);
    if (lost.length > 0) pairing.lost.push({ case: ours.case, steps: lost });
    else pairing[won.length > 0 ? 'won' : 'level'].push({ case: ours.case, steps: won });
  }
  return pairing;
}

export function comparePlays(plays: readonly Play[]): Pairing[] {
  const all = BATON_CONTENDERS.flatMap((baton) => KEEPALIVED_CONTENDERS.map((other) => compare(plays, baton, other)));
  return all.filter((pairing) => VERDICTS.some((verdict) => pairing[verdict].length > 0));
}

export function formatSteps({ steps }: Play): string {
  const texts = steps.map(({ name, serves, downMs, twoHoldersMs }) => {
    const twoHolders = twoHoldersMs > 0 ? ` (two holders for ${seconds(twoHoldersMs)} s)` : '';
    return `${name} ${serves ? `${seconds(downMs)} s` : 'down'}${twoHolders}`;
  });
  return texts.join('; ');
}

function contenderRow(plays: readonly Play[]): string[] {
  const steps = plays.flatMap((play) => play.steps);
  return [
    plays[0]!.contender,
    `${plays.length}`,
    `${steps.filter(({ serves }) => serves).length} of ${steps.length}`,
    seconds(steps.reduce((sum, { downMs }) => sum + downMs, 0)),
    seconds(steps.reduce((sum, { twoHoldersMs }) => sum + twoHoldersMs, 0)),
    `${plays.filter((play) => play.steps.some(({ twoHoldersMs }) => twoHoldersMs > 0)).length}`,
  ];
}

function lostCases({ name, lost }: Pairing): string[] {
  if (lost.length === 0) return [];
  const lines = lost.map((it) => `  ${it.case}: only keepalived serves after ${it.steps.join(' and after ')}`);
  return ['', `Lost by ${name}:`, ...lines];
}

export function formatReport(plays: readonly Play[], pairings: readonly Pairing[]): string[] {
  const byContender = CONTENDERS.map((name) => plays.filter(({ contender }) => contender === name));
  return [
    '',
    ...formatBenchTable([
      ['contender', 'cases', 'steps served', 'without service (s)', 'two holders (s)', 'cases with two holders'],
      ...byContender.filter((own) => own.length > 0).map(contenderRow),
    ]),
    '',
    ...formatBenchTable([
      ['pairing', ...VERDICTS],
      ...pairings.map((pairing) => [pairing.name, ...VERDICTS.map((verdict) => `${pairing[verdict].length}`)]),
    ]),
    ...pairings.flatMap(lostCases),
  ];
}
