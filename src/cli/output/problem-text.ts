/** Formats the problems for the top of `baton status`, and for the standard error of `baton status --check`. */
import { adviceLines, type Problem } from '../../render/diagnosis/diagnose.js';
import { noColors, type Colorizer } from '../../render/text/colors.js';
import { formatTimeSpan } from '../../render/text/words.js';

const RELATED_SHOWN = 3;

/** Returns the codes of the related alarms on one line, and the other findings unless the cause already states them. */
function briefRelatedLines({ text: cause, related }: Problem): string[] {
  const codes = [...new Set(related.flatMap(({ alarm }) => alarm?.code ?? []))];
  const isNew = (text: string): boolean => !cause.toLowerCase().includes(text.toLowerCase().slice(0, -1));
  const others = related.flatMap(({ text, alarm }) => (alarm === undefined && isNew(text) ? text : []));
  const hidden = [
    ...(codes.length > 0 ? [`${codes.length === 1 ? 'alarm' : 'alarms'} ${codes.join(', ')}`] : []),
    ...(others.length > RELATED_SHOWN ? [`${others.length - RELATED_SHOWN} more`] : []),
  ];
  const summary = hidden.length === 0 ? [] : [`${hidden.join(', and ')} (add --check for details)`];
  return [...others.slice(0, RELATED_SHOWN), ...summary];
}

function findingText({ text, alarm }: Problem['related'][number], paint: Colorizer): string {
  return alarm ? `${text} ${paint.dim(`[${alarm.code}, for ${formatTimeSpan(alarm.ageMs)}]`)}` : text;
}

function labeled(label: string, lines: readonly string[]): string[] {
  return lines.map((line, i) => `${i === 0 ? label : ' '.repeat(label.length)} ${line}`);
}

function detailLines(problem: Problem, previous: Problem | undefined, paint: Colorizer, related: string[]): string[] {
  return [
    ...labeled('Effect:', problem.effect === '' || problem.effect === previous?.effect ? [] : [problem.effect]),
    ...labeled('What to do:', adviceLines(problem)),
    ...labeled('Related:', related).map((line) => paint.dim(line)),
  ];
}

export function problemsText(problems: readonly Problem[], paint: Colorizer): string[] {
  const indent = ' '.repeat('CRITICAL  '.length);
  return problems.flatMap((problem, i) => [
    `${problem.severity === 'critical' ? paint.bad('CRITICAL') : paint.warn('WARNING ')}  ${findingText(problem, paint)}`,
    ...detailLines(problem, problems[i - 1], paint, briefRelatedLines(problem)).map((line) => `${indent}${line}`),
    '',
  ]);
}

export function checkText(problems: readonly Problem[]): string[] {
  return problems.flatMap((problem, i) => [
    `baton: ${problem.severity}: ${problem.text}`,
    ...detailLines(
      problem,
      problems[i - 1],
      noColors,
      problem.related.map((it) => findingText(it, noColors)),
    ).map((line) => `  ${line}`),
  ]);
}
