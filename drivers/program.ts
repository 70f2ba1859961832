/** Looks for programs on this host. */
import { accessSync, constants } from 'node:fs';
import { delimiter, join } from 'node:path';

/** Can it be run from one of the folders of PATH? */
export function hasProgram(name: string): boolean {
  return (process.env['PATH'] ?? '').split(delimiter).some((folder) => {
    try {
      accessSync(join(folder, name), constants.X_OK);
      return true;
    } catch {
      return false;
    }
  });
}
