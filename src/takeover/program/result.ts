/** What the end of a command means (docs/programs.md has the table). */
import type { ProgramRun } from '../../input.js';
import { lastLine, outcomeText } from '../../journal.js';

/** `everywhere`: no other node is to try it. `here`: another node may. */
export type Result = 'done' | 'everywhere' | 'here';

/** Of a start or a halt that has ended. systemctl ends with 1 whatever went wrong, so that says nothing of other nodes. */
export function resultOf({ kind, outcome }: ProgramRun): Result {
  if (outcome?.how !== 'exited') return 'here';
  if (outcome.code === 0) return 'done';
  return outcome.code === 1 && (kind === 'exec' || kind === 'script') ? 'everywhere' : 'here';
}

/** Of a monitor that has ended. One that hung or was killed has said nothing of the program. */
export function findingOf({ outcome }: ProgramRun): 'well' | 'ill' | 'silent' {
  if (outcome?.how !== 'exited') return 'silent';
  return outcome.code === 0 ? 'well' : 'ill';
}

/** `the start of nginx ended with exit code 2: no such file` */
export function endText({ name, kind, does, outcome, endedBy, lastLine: said = '' }: ProgramRun): string {
  if (endedBy === 'loss') return `${name} was ended with its keeper`;
  const what = kind === 'service' ? name : `the ${does} of ${name}`;
  return `${what} ${outcome === null ? 'runs' : outcomeText(outcome)}${lastLine(said)}`;
}
