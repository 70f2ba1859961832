/** Asks the kernel what this process may do with a file. */

import { accessSync } from 'node:fs';

/** `mode` is a constant such as `R_OK`. Any other error, such as a missing file, does not count as a denial. */
export function isAccessDenied(path: string, mode: number): boolean {
  try {
    accessSync(path, mode);
    return false;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EACCES';
  }
}
