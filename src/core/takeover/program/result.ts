/** What the end of a command means (docs/programs.md has the table). */
import type { ProgramRun } from '../../input.js';
import { lastLine, outcomeText } from '../../journal.js';
import { OCF, OCF_DEGRADED, OCF_MEANINGS } from '../../package/ocf.js';
import type { Sight } from './state.js';

/** "Not running", as LSB init scripts and OCF agents say it. */
const NOT_RUNNING: readonly number[] = [3, OCF.notRunning];
/** From here on an exit code is the shell's: it could not run the command, or that was killed. */
const OF_THE_SHELL = 126;

/** `everywhere`: no other node is to try it. `here`: another node may. */
export type Result = 'done' | 'everywhere' | 'here';

/** Of a start or a halt that has ended. systemctl ends with 1 whatever went wrong, so that says nothing of other nodes. */
export function resultOf({ kind, outcome }: ProgramRun): Result {
  if (outcome?.how !== 'exited') return 'here';
  if (outcome.code === 0) return 'done';
  if (kind === 'ocf') return outcome.code === OCF.notConfigured ? 'everywhere' : 'here';
  return outcome.code === 1 && (kind === 'exec' || kind === 'script') ? 'everywhere' : 'here';
}

/** Of a monitor that has ended. One that hung or was killed has said nothing of the program. */
export function findingOf({ kind, outcome }: ProgramRun): 'well' | 'degraded' | 'ill' | 'silent' {
  if (outcome?.how !== 'exited') return 'silent';
  if (kind === 'ocf' && OCF_DEGRADED.includes(outcome.code)) return 'degraded';
  return outcome.code === 0 || (kind === 'ocf' && outcome.code === OCF.promoted) ? 'well' : 'ill';
}

/** Of a look that has ended. A monitor may be missing because it lies on the file system that is not mounted here. */
export function sightOf(look: ProgramRun): Sight {
  const { kind, outcome, lastLine: said = '' } = look;
  if (outcome?.how === 'refused' && outcome.text.endsWith('ENOENT')) return 'unwell';
  if (outcome?.how !== 'exited') return 'unknown';
  if (findingOf(look) !== 'ill') return 'there';
  const { code } = outcome;
  // systemctl ends with 3 for a unit that is still deactivating, too.
  if (kind === 'systemd') return said === 'inactive' || said === 'failed' ? 'gone' : 'unknown';
  if (kind !== 'ocf') return NOT_RUNNING.includes(code) ? 'gone' : code < OF_THE_SHELL ? 'unwell' : 'unknown';
  if (code === OCF.notRunning) return 'gone';
  return code === OCF.notInstalled || code === OCF.wrongArguments ? 'unwell' : 'unknown';
}

/** `the start of nginx ended with exit code 2: no such file` */
export function endText({ name, kind, does, outcome, endedBy, lastLine: said = '' }: ProgramRun): string {
  if (endedBy === 'loss') return `${name} was ended with its keeper`;
  const what = kind === 'service' ? name : `the ${does === 'look' ? 'monitor' : does} of ${name}`;
  const meaning = kind === 'ocf' && outcome?.how === 'exited' ? OCF_MEANINGS[outcome.code] : undefined;
  return `${what} ${outcome === null ? 'runs' : outcomeText(outcome)}${meaning ? ` (${meaning})` : ''}${lastLine(said)}`;
}
