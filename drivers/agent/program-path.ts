/**
 * Finds the programs that baton itself puts into a package's commands, and that distributions install in different
 * places. The configuration always has the same path, because its digest must be equal on all nodes.
 */

import { existsSync } from 'node:fs';

/** Red Hat installs fuser in /usr/sbin. */
const OTHER_PATHS: ReadonlyMap<string, string> = new Map([['/bin/fuser', '/usr/sbin/fuser']]);

export function programPathOnThisHost(program: string, exists: (path: string) => boolean = existsSync): string {
  const other = OTHER_PATHS.get(program);
  return other !== undefined && !exists(program) && exists(other) ? other : program;
}
