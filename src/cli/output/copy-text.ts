/** What came of copies, for people. */
import { visible } from '../../config/characters.js';
import type { CopyJob } from '../../config/copy-job.js';
import { showDuration } from '../../config/duration.js';
import type { Wishes } from '../../copy/delivery.js';
import { sentenceOf } from '../../copy/results.js';
import { isTrouble, type Change, type Outcome, type Task } from '../../copy/task.js';
import type { Paint } from './paint.js';

/** The sentence, and below it each file unless they were really copied. */
export function outcomeLines(task: Task, outcome: Outcome, does: Wishes['does'], paint: Paint): string[] {
  const sentence = visible(sentenceOf(task, outcome));
  const extra = does === 'dry-run' && task.job.delete ? 'deleted' : 'only there';
  const line = ({ kind, name }: Change): string =>
    `  ${(kind === 'extra' ? extra : kind).padEnd(10)}  ${visible(name)}`;
  const listed = does === 'copy' ? [] : (outcome.changes ?? []);
  return [isTrouble(outcome) ? paint.bad(sentence) : sentence, ...listed.map(line)];
}

/** `every 5m, at 02:30`. */
export function scheduleText({ does, everyMs, at }: CopyJob): string {
  const two = (number: number): string => String(number).padStart(2, '0');
  return [
    ...(does === 'compare' ? ['compares'] : []),
    ...(everyMs === undefined ? [] : [`every ${showDuration(everyMs)}`]),
    ...at.map((minutes) => `at ${two(Math.floor(minutes / 60))}:${two(minutes % 60)}`),
  ].join(', ');
}
