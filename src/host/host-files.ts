/** Reads files on the host. A file that is missing or unreadable for this user is treated as absent. */
import { readdirSync, readFileSync } from 'node:fs';

export function readFileOrNull(path: string): string | null {
  try {
    return readFileSync(path, 'utf8');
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
