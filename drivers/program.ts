/** Searches for executables on this host. */

import { accessSync, constants } from 'node:fs';
import { delimiter, join } from 'node:path';

/** Returns whether an executable with this name exists in a directory of PATH. */
export function isProgramInPath(name: string): boolean {
  return (process.env['PATH'] ?? '').split(delimiter).some((folder) => {
    try {
      accessSync(join(folder, name), constants.X_OK);
      return true;
    } catch {
      return false;
    }
  });
}
