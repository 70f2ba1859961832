/**
 * The entry point of `baton daemon` as the service starts it. It does not use oclif, which would stay in memory for as
 * long as the daemon runs.
 */

import { parseArgs } from 'node:util';
import { keeperExecutablePath } from '../../drivers/keeper/unit.js';
import { replaceProcess } from '../../drivers/linux/native/spawn.js';
import { escapeControlCharactersDeep } from '../config/reading/characters.js';
import { resolvePathOption } from '../host/default-paths.js';
import { StartupError } from '../host/startup-error.js';
import { runDaemon } from './batond.js';
import type { DaemonOptions } from './startup/preflight.js';

/**
 * Parses the daemon's arguments. Returns null if the full CLI must handle them, as for `--help`, `--gate-only` or a
 * typo.
 */
export function parseDaemonArgs(args: readonly string[], env: NodeJS.ProcessEnv = process.env): DaemonOptions | null {
  const text = { type: 'string' } as const;
  const options = {
    config: text,
    'run-dir': text,
    'state-dir': text,
    node: text,
    shadow: { type: 'boolean' },
  } as const;
  let values;
  try {
    ({ values } = parseArgs({ args: [...args], options, strict: true }));
  } catch {
    return null;
  }
  return {
    config: resolvePathOption('config', values.config, env),
    runDir: resolvePathOption('run-dir', values['run-dir'], env),
    stateDir: resolvePathOption('state-dir', values['state-dir'], env),
    ...(values.node !== undefined && { node: values.node }),
    shadow: values.shadow ?? false,
  };
}

/** Runs the daemon and then exits the process. Returns immediately if the full CLI must handle the arguments. */
export async function startDaemon(args: readonly string[]): Promise<void> {
  const options = parseDaemonArgs(args);
  if (options === null) return;
  // PID 1 of a container must reap orphans, which Node cannot do. drivers/keeper/init.c does so, with batond as its child.
  if (process.pid === 1) {
    replaceProcess([keeperExecutablePath(), '--init', process.execPath, ...process.execArgv, ...process.argv.slice(1)]);
  }
  try {
    // The process exits explicitly, so that a slow reader of its log cannot keep it alive.
    process.exit(await runDaemon(options));
  } catch (error) {
    if (!(error instanceof StartupError)) throw error;
    for (const line of error.message.split('\n')) console.error(`baton: ${escapeControlCharactersDeep(line)}`);
    process.exit(error.exitCode);
  }
}
