/**
 * The entry point of `baton arbiter serve`. It does not load oclif, because a restart must be over before the lease of a
 * node that depends on the tie-breaker expires.
 */

import { isIP } from 'node:net';
import { parseArgs } from 'node:util';
import { KeyError } from '../../config/key.js';
import { escapeControlCharactersDeep } from '../../config/reading/characters.js';
import { DEFAULT_CREDENTIALS_PATH, readCredentials } from '../../config/tie-breaker-credentials.js';
import { resolvePathOption } from '../../host/default-paths.js';
import { startTieBreaker, TieBreakerStartError, type TieBreakerOptions } from './server.js';

/** Runs the tie-breaker until SIGTERM or SIGINT. Throws `TieBreakerStartError`. */
export async function serveUntilStopped(options: TieBreakerOptions): Promise<void> {
  await protectFromLoad();
  const server = await startTieBreaker(options);
  const stopped = new Promise((resolve) => process.once('SIGTERM', resolve).once('SIGINT', resolve));
  options.log(`The tie-breaker of cluster ${options.credentials.cluster} is listening on TCP port ${server.port}.`);
  await stopped;
  await server.close();
}

/** The tie-breaker gets no real-time priority, because anyone who reaches its port can keep it busy. */
async function protectFromLoad(): Promise<void> {
  try {
    (await import('../../../drivers/linux/runtime/priority.js')).raiseProcessPriority();
    (await import('../../../drivers/linux/runtime/resident-code.js')).keepCodeInMemory();
  } catch {
    // The tie-breaker also works without the native module and without /proc.
  }
}

/**
 * Runs the tie-breaker and then exits the process. Returns if the full CLI must handle the arguments or explain why the
 * tie-breaker cannot start.
 */
export async function tryServing(args: readonly string[]): Promise<void> {
  const text = { type: 'string' } as const;
  const options = { credentials: text, listen: text, 'state-dir': text };
  let values;
  try {
    ({ values } = parseArgs({ args: [...args], options, strict: true }));
  } catch {
    return;
  }
  const { credentials = DEFAULT_CREDENTIALS_PATH, listen } = values;
  if (listen !== undefined && isIP(listen) === 0) return;
  const stateDir = resolvePathOption('state-dir', values['state-dir']);
  const log = (line: string): void => console.log(escapeControlCharactersDeep(line));
  try {
    await serveUntilStopped({ credentials: readCredentials(credentials), stateDir, listen, log });
  } catch (error) {
    if (error instanceof KeyError || error instanceof TieBreakerStartError) return;
    throw error;
  }
  process.exit(0);
}
