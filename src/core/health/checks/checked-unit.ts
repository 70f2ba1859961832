/** Recognizes the health checks that test a systemd unit or a process, so that the advice can name what to restart. */

import type { CheckTarget } from '../../../base/cluster.js';
import { commandOfCheck, processNameOfCheck } from '../../../base/configured/check-kinds.js';

const UNIT_TEST =
  /^(?:\S*\/)?systemctl (?:-q |--quiet )?(?:is-active|status) (?:-q |--quiet )?(\w[\w@.:-]*)(?: -q| --quiet)?$/;
const PROCESS_TEST = /^(?:\S*\/)?(?:pidof|pgrep(?: -x)?|(?:killall|pkill) -0) (\w[\w.-]*)$/;

/** Returns the unit that the check tests, or null if that is unknown. A unit that is named after a process is a guess. */
export function checkedUnit(check: CheckTarget): { unit: string; isGuess: boolean } | null {
  const name = processNameOfCheck(check);
  if (name !== null) return /^\w[\w.-]*$/.test(name) ? { unit: name, isGuess: true } : null;
  const run = commandOfCheck(check);
  if (run === null) return null;
  const line = run.command.join(' ').replace(/^\S*sh -c /, '');
  const unit = (UNIT_TEST.exec(line) ?? PROCESS_TEST.exec(line))?.[1];
  return unit === undefined ? null : { unit, isGuess: !UNIT_TEST.test(line) };
}
