/** Formats the problems for the top of `baton status`, and for the standard error of `baton status --check`. */

import { adviceLines, type Problem } from '../../render/diagnosis/diagnose.js';
import type { Finding } from '../../render/diagnosis/finding.js';
import { noColors, type Colorizer } from '../../render/text/colors.js';
import { formatTimeSpan } from '../../render/text/words.js';
import { wrapProse } from '../../render/text/wrap.js';

const RELATED_SHOWN = 3;

/** Returns the related findings that are no alarms, unless the cause already states them. `isVerbose` adds the alarms' codes. */
function briefRelatedLines({ covers = [], related }: Problem, isVerbose: boolean): string[] {
  const codes = isVerbose ? [...new Set(related.flatMap(({ alarm }) => alarm?.code ?? []))] : [];
  // A lock is shown in any case, because the cause does not say whose it is.
  const isNew = ({ topic, isOrdered }: Finding): boolean => isOrdered || topic === undefined || !covers.includes(topic);
  const others = related.filter((it) => it.alarm === undefined && isNew(it)).map(({ text }) => text);
  const hidden = [
    ...(codes.length > 0 ? [`${codes.length === 1 ? 'alarm' : 'alarms'} ${codes.join(', ')}`] : []),
    ...(others.length > RELATED_SHOWN ? [`${others.length - RELATED_SHOWN} more`] : []),
  ];
  const summary = hidden.length === 0 ? [] : [`${hidden.join(', and ')} (add --check for details)`];
  return [...others.slice(0, RELATED_SHOWN), ...summary];
}

/** Leaves out an alarm that only repeats the problem, as `package-down` does. */
function fullRelatedLines({ alike = [], related }: Problem): string[] {
  return related.filter(({ key }) => !alike.some((it) => it.key === key)).map((it) => findingText(it, noColors));
}

function findingText({ text, alarm }: Finding, paint: Colorizer): string {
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

/** The column in which the text after a label such as `CRITICAL` or `HEALTHY` begins. */
export const LABEL_WIDTH = 'CRITICAL  '.length;

export function problemHeadline(problem: Problem, paint: Colorizer, width: number): string[] {
  const label = problem.severity === 'critical' ? paint.bad('CRITICAL') : paint.warn('WARNING ');
  return wrapProse(`${label}  `, findingText(problem, paint), width);
}

export function problemsText(
  problems: readonly Problem[],
  paint: Colorizer,
  width = Infinity,
  isVerbose = false,
): string[] {
  const indent = ' '.repeat(LABEL_WIDTH);
  return problems.flatMap((problem, i) => [
    ...problemHeadline(problem, paint, width),
    ...detailLines(problem, problems[i - 1], paint, briefRelatedLines(problem, isVerbose)).flatMap((line) =>
      wrapProse(indent, line, width),
    ),
    '',
  ]);
}

export function checkText(problems: readonly Problem[]): string[] {
  return problems.flatMap((problem, i) => [
    `baton: ${problem.severity}: ${problem.text}`,
    ...detailLines(problem, problems[i - 1], noColors, fullRelatedLines(problem)).map((line) => `  ${line}`),
  ]);
}
