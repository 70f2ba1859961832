/** What came of a job lately, for each other node: kept for `baton copy status` and the alarm, and told to the journal when it is news. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Control } from '../client/control.js';
import { replaceFile } from '../config/replace-file.js';
import { makeFolder } from '../daemon/folder.js';
import { isTrouble, type Outcome, type Task } from './task.js';

export interface Result extends Omit<Outcome, 'changes'> {
  /** In which it was tried: this node and the package's epoch. */
  tenure: string;
  /** By the wall clock, in ISO form. */
  triedAt: string;
  /** When that node was last found or made up to date. */
  goodAt?: string;
  /** The trouble that the journal has last told of. Absent: it is over. */
  told?: Outcome['result'];
}

const fileOf = ({ stateFolder }: Task): string => join(stateFolder, 'results.json');

/** None if the file is missing or damaged: no decision to copy rests on it. Throws an ErrnoException if this user may not read it. */
export function resultsOf(task: Task): Result[] {
  try {
    const file = JSON.parse(readFileSync(fileOf(task), 'utf8')) as { version: number; results: Result[] };
    return file.version === 1 ? file.results.filter(({ text }) => typeof text === 'string') : [];
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EACCES') throw error;
    return [];
  }
}

export function sentenceOf({ package: name, job }: Task, { to, text }: Pick<Outcome, 'to' | 'text'>): string {
  return `${job.path} of ${name}: ${to} ${text}`;
}

/** The cause of the journal's line; null: there is none. A trouble that lasts is told once. */
export function newsIn({ result }: Pick<Outcome, 'result'>, told: Result['told']): string | null {
  if (isTrouble({ result })) return result === told ? null : result;
  return result === 'done' || (result === 'same' && told !== undefined) ? 'done' : null;
}

export async function record(
  task: Task,
  tenure: string,
  outcomes: readonly Outcome[],
  control: Pick<Control, 'note'>,
): Promise<void> {
  const results = new Map(resultsOf(task).map((it) => [it.to, it]));
  const triedAt = new Date().toISOString();
  for (const outcome of outcomes) {
    const { to, result, text } = outcome;
    const last = results.get(to);
    const before = last?.tenure === tenure ? last : undefined;
    // A round that waits has not looked at the files, so what was found of them stands, and its alarm with it.
    if (result === 'waits' && (before?.result === 'refused' || before?.result === 'drift')) continue;
    const cause = newsIn(outcome, before?.told);
    const evidence = {
      text: sentenceOf(task, outcome),
      path: task.job.path,
      ...(cause === 'done' && before?.told && { ends: before.told }),
    };
    // A copy that was ended because batond is gone is still recorded here.
    if (cause !== null)
      await control.note({ event: 'copy', cause, package: task.package, peer: to, evidence }).catch(() => undefined);
    const goodAt = result === 'done' || result === 'same' ? triedAt : before?.goodAt;
    const told = isTrouble(outcome) ? result : result === 'waits' ? before?.told : undefined;
    results.set(to, { to, result, text, tenure, triedAt, ...(goodAt && { goodAt }), ...(told && { told }) });
  }
  makeFolder(task.stateFolder, 0o700);
  await replaceFile(fileOf(task), JSON.stringify({ version: 1, results: [...results.values()] }));
}
