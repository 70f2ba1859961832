/** Parses the `--since` flag of the commands that look back in time. */

import { CommandFailure, EXIT } from './command.js';
import { parseTime } from './event-filter.js';

/** Returns milliseconds since 1970. Throws `CommandFailure` if the value is invalid. */
export function parseSinceFlag(text: string | undefined): number | undefined {
  const ms = text === undefined ? undefined : parseTime(text, Date.now());
  if (ms !== null) return ms;
  throw new CommandFailure(
    `--since: found "${text}"; expected a duration such as 10m, 2h or 7d, or a UTC time such as 05:20, today or 2026-11-01T14:00`,
    EXIT.usage,
  );
}
