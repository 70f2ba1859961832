/** Words the remedy for a command on a noexec mount. */

import type { ExpectedRefusal } from '../../../drivers/agent/expected-refusal.js';
import { shellWord } from '../../config/shell-quote.js';

/** Returns undefined if the command was refused for another reason. */
export function noexecFix({ noexecMount }: ExpectedRefusal): string | undefined {
  if (noexecMount === undefined) return undefined;
  return `move the file to a file system without noexec, or remove that option from /etc/fstab and run: mount -o remount,exec ${shellWord(noexecMount)}`;
}
