/** Formats the results of file replication for the terminal. */

import type { CopyJob } from '../../base/model/copy-job.js';
import type { CopyOptions } from '../../companion/copy/delivery.js';
import { copyOutcomeSentence } from '../../companion/copy/results.js';
import { isCopyProblem, type FileDifference, type CopyOutcome, type CopyTask } from '../../companion/copy/task.js';
import { escapeControlCharacters } from '../../config/reading/characters.js';
import { formatConfigDuration } from '../../config/values/duration.js';
import type { Colorizer } from '../../render/text/colors.js';

/** Returns a summary sentence. For a dry run or a comparison, one line follows for each file that differs. */
export function copyOutcomeLines(
  task: CopyTask,
  outcome: CopyOutcome,
  does: CopyOptions['does'],
  paint: Colorizer,
): string[] {
  const sentence = escapeControlCharacters(copyOutcomeSentence(task, outcome));
  const extra = does === 'dry-run' && task.job.delete ? 'deleted' : 'extra';
  const line = ({ kind, name }: FileDifference): string =>
    `  ${(kind === 'extra' ? extra : kind).padEnd(10)}  ${escapeControlCharacters(name)}`;
  const listed = does === 'copy' ? [] : (outcome.changes ?? []);
  return [isCopyProblem(outcome) ? paint.bad(sentence) : sentence, ...listed.map(line)];
}

/** Formats the schedule of a copy job, such as `every 5m, at 02:30`. */
export function copyScheduleText({ does, everyMs, at }: CopyJob): string {
  const two = (number: number): string => String(number).padStart(2, '0');
  return [
    ...(does === 'compare' ? ['compare only'] : []),
    ...(everyMs === undefined ? [] : [`every ${formatConfigDuration(everyMs)}`]),
    ...at.map((minutes) => `at ${two(Math.floor(minutes / 60))}:${two(minutes % 60)}`),
  ].join(', ');
}
