/** Makes sure that only one daemon uses a state directory. */

import { openSync } from 'node:fs';
import { join } from 'node:path';
import { lockFileByteRange } from '../../../drivers/linux/native/disk.js';
import { anotherBatondError, unusableDirectoryError } from '../../host/startup-error.js';

/**
 * Locks the state directory, or throws `StartupError`. Two daemons that shared the directory would have the same voter
 * identity and could each vote, although rule E5 allows one vote per term. The lock file stays open, so the lock lasts
 * until the process exits for any reason.
 */
export function lockStateDirectory(stateDir: string): void {
  try {
    lockFileByteRange(openSync(join(stateDir, 'batond.lock'), 'a', 0o600), 0, 1);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EAGAIN') {
      throw anotherBatondError(`is using the state directory ${stateDir}`);
    }
    throw unusableDirectoryError('state', stateDir, '--state-dir', error);
  }
}
