/** Simulates the command that generates cluster keys, for scenario runs. */

import type { CommandResult } from '../../lab.js';
import type { Daemon } from './daemon.js';

/** Simulates `baton keygen --rotate` and `baton keygen --rotate --finish` on the daemon's node. */
export function simulateKeygen(daemon: Daemon, command: readonly string[]): CommandResult {
  const { keys } = daemon.keys;
  const refused = (text: string): CommandResult => ({ code: 1, stdout: '', stderr: `${text}\n` });
  const written = (next: readonly number[]): CommandResult => {
    daemon.writeKeys(next);
    return { code: 0, stdout: '', stderr: '' };
  };
  if (!command.includes('--rotate')) return refused('the key file already exists and was not changed');
  if (!command.includes('--finish')) {
    return keys.length > 1 ? refused('a key rotation is already in progress') : written([...keys, keys[0]! + 1000]);
  }
  if (keys.length < 2) return refused('no key rotation is in progress');
  if (!command.includes('--force')) {
    const status = daemon.status();
    if (status === null) return { code: 3, stdout: '', stderr: 'cannot connect to batond: it is not running\n' };
    const { lacking, unheard, file } = status.keys;
    if (file.length < 2) return refused('batond has not read the key file yet');
    if (lacking.length + unheard.length > 0) {
      return refused(`these nodes have not confirmed the new key: ${[...lacking, ...unheard].join()}`);
    }
  }
  return written(keys.slice(-1));
}
