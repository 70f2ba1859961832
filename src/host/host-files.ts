/** Reads files on the host. A file that is missing or unreadable for this user is treated as absent. */

import { readdirSync } from 'node:fs';
import { readRegularFileSync } from '../config/reading/bounded-file.js';

export function readFileOrNull(path: string): string | null {
  try {
    return readRegularFileSync(path).toString();
  } catch {
    return null;
  }
}

/** Returns the names in a directory, or an empty list if it cannot be read. */
export function listDirectoryOrEmpty(folder: string): string[] {
  try {
    return readdirSync(folder);
  } catch {
    return [];
  }
}
