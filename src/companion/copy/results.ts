/**
 * Stores the latest result of a copy job for each target node. The results feed `baton copy status` and the alarm, and
 * new ones are written to the event log.
 */

import { join } from 'node:path';
import type { Control } from '../../client/control.js';
import { readRegularFileSync } from '../../config/reading/bounded-file.js';
import { replaceFile } from '../../config/replace-file.js';
import { makeFolder } from '../../host/folder.js';
import { isCopyProblem, labelOf, type CopyOutcome, type CopyTask } from './task.js';

export interface StoredCopyResult extends Omit<CopyOutcome, 'changes'> {
  /** The ownership period in which the copy was attempted, identified by this node and the package's epoch. */
  tenure: string;
  /** The wall-clock time of the attempt, in ISO 8601. */
  triedAt: string;
  /** The time at which the target node was last found or brought up to date. */
  goodAt?: string;
  /** The problem that was last reported in the event log. It is absent once the problem is resolved. */
  told?: CopyOutcome['result'];
}

const resultsPath = ({ stateFolder }: CopyTask): string => join(stateFolder, 'results.json');

/**
 * Returns the stored results, or none if the file is missing or damaged, because no decision to copy depends on it.
 * Throws an `ErrnoException` if this user may not read the file.
 */
export function readCopyResults(task: CopyTask): StoredCopyResult[] {
  try {
    const file = JSON.parse(readRegularFileSync(resultsPath(task)).toString()) as {
      version: number;
      results: StoredCopyResult[];
    };
    return file.version === 1 ? file.results.filter(({ text }) => typeof text === 'string') : [];
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EACCES') throw error;
    return [];
  }
}

export function copyOutcomeSentence(task: CopyTask, { to, text }: Pick<CopyOutcome, 'to' | 'text'>): string {
  return `copy of ${labelOf(task)} (package ${task.package}): ${to} ${text}`;
}

/**
 * Returns the cause of the event to log for an outcome, or null if nothing should be logged. A lasting problem is
 * logged only once.
 */
export function eventCauseForCopyOutcome(
  { result }: Pick<CopyOutcome, 'result'>,
  told: StoredCopyResult['told'],
): string | null {
  if (isCopyProblem({ result })) return result === told ? null : result;
  return result === 'done' || (result === 'same' && told !== undefined) ? 'done' : null;
}

export async function recordCopyOutcomes(
  task: CopyTask,
  tenure: string,
  outcomes: readonly CopyOutcome[],
  control: Pick<Control, 'note'>,
): Promise<void> {
  const results = new Map(readCopyResults(task).map((it) => [it.to, it]));
  const triedAt = new Date().toISOString();
  for (const outcome of outcomes) {
    const { to, result, text } = outcome;
    const last = results.get(to);
    const before = last?.tenure === tenure ? last : undefined;
    // A postponed run (`waits`) has not scanned the files, so the problem that the previous run found, and its alarm,
    // remain valid.
    if (result === 'waits' && (before?.result === 'refused' || before?.result === 'drift')) continue;
    const cause = eventCauseForCopyOutcome(outcome, before?.told);
    const evidence = {
      text: copyOutcomeSentence(task, outcome),
      path: task.job.path,
      ...(cause === 'done' && before?.told && { ends: before.told }),
    };
    // Ignore a failure to log, so that a copy that was canceled because batond exited is still recorded on disk.
    if (cause !== null) {
      await control.note({ event: 'copy', cause, package: task.package, peer: to, evidence }).catch(() => undefined);
    }
    const goodAt = result === 'done' || result === 'same' ? triedAt : before?.goodAt;
    const told = isCopyProblem(outcome) ? result : result === 'waits' ? before?.told : undefined;
    results.set(to, { to, result, text, tenure, triedAt, ...(goodAt && { goodAt }), ...(told && { told }) });
  }
  makeFolder(task.stateFolder, 0o700);
  await replaceFile(resultsPath(task), JSON.stringify({ version: 1, results: [...results.values()] }));
}
