/** Reads files of the host. One that is missing, or that this user may not read, is treated as absent. */
import { readdirSync, readFileSync } from 'node:fs';

export function readIfAny(path: string): string | null {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return null;
  }
}

/** Names in a folder; none of one that cannot be read. */
export function namesIn(folder: string): string[] {
  try {
    return readdirSync(folder);
  } catch {
    return [];
  }
}
