/** Returns whether files in the temporary directory support direct I/O. Files on a tmpfs do not before Linux 6.6. */

import { closeSync, constants, openSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

function probeDirectIo(): boolean {
  const path = join(tmpdir(), `baton-direct-${process.pid}`);
  try {
    closeSync(openSync(path, constants.O_CREAT | constants.O_RDWR | constants.O_DIRECT));
    return true;
  } catch {
    return false;
  } finally {
    rmSync(path, { force: true });
  }
}

export const supportsDirectIo = probeDirectIo();
