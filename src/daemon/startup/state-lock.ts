/** Makes sure that only one daemon uses a state directory. */
import { openSync } from 'node:fs';
import { join } from 'node:path';
import { lockRange } from '../../drivers/linux/socket.js';
import { anotherBatond, unusable } from './unready.js';

/**
 * Two daemons of one state directory are one voter with two memories, which may vote twice in a term (rule E5). The file
 * stays open, and the lock with it, until the process is gone, however it ends. Throws Unready.
 */
export function lockState(stateDir: string): void {
  try {
    lockRange(openSync(join(stateDir, 'batond.lock'), 'a', 0o600), 0, 1);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EAGAIN') throw anotherBatond(`has the state directory ${stateDir}`);
    throw unusable('state', stateDir, '--state-dir', error);
  }
}
