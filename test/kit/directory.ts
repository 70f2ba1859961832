/** Creates and removes temporary directories, in tests and in plain Node programs. */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/** Creates `PARENT/baton-NAME-XXXXXX` with mode 0700. The caller must remove it. */
export function createTempDirectory(name: string, parent: string = tmpdir()): string {
  return mkdtempSync(join(parent, `baton-${name}-`));
}

/** Removes a directory if it exists. It retries, because a process that is exiting can still create files there. */
export function removeDirectory(path: string): void {
  rmSync(path, { recursive: true, force: true, maxRetries: 5 });
}
