/**
 * Runs any command through oclif. The commands and oclif are bundled into a few files (bin/bundle.mjs), because
 * resolving hundreds of modules takes longer than loading them.
 */

import { fileURLToPath } from 'node:url';
import { Config, run, settings } from '@oclif/core';
import { Exit, handle } from '@oclif/core/handle';
import { escapeControlCharacters } from '../config/reading/characters.js';
import { packageRoot } from '../config/version.js';

/** How long an open connection or a hung child process may keep the process alive after its command has finished. */
const EXIT_GRACE_MS = 2000;

function isOwnCommand(config: Config, args: readonly string[]): boolean {
  const ids = [1, 2].map((words) => args.slice(0, words).join(':'));
  return !args.includes('--help') && ids.some((id) => config.findCommand(id)?.pluginName === config.name);
}

export async function runCommand(args: readonly string[]): Promise<void> {
  // Always run the compiled commands, regardless of NODE_ENV.
  settings.enableAutoTranspile = false;
  // Flush the output before exiting. oclif exits immediately, which would lose output that a slow pipe reader has not
  // yet consumed.
  Exit.exit = ((code?: number): void => {
    const flushed = [process.stdout, process.stderr].map((stream) => new Promise((done) => stream.write('', done)));
    void Promise.all(flushed).then(() => process.exit(code));
  }) as typeof Exit.exit;
  try {
    // Never load plugins from the caller's home directory, because batond runs as root.
    const options = { root: fileURLToPath(packageRoot()), userPlugins: false };
    const escaped = args.map(escapeControlCharacters);
    const isPlain = escaped.every((arg, i) => arg === args[i]);
    // oclif and its plugins print arguments as they are, for example the name of an unknown command.
    await run(isPlain || isOwnCommand(await Config.load(options), args) ? [...args] : escaped, options);
    setTimeout(() => Exit.exit(Number(process.exitCode ?? 0)), EXIT_GRACE_MS).unref();
  } catch (error) {
    const { oclif } = error as { oclif?: unknown };
    // An unexpected error may quote any input. oclif's own errors contain its colors.
    if (oclif === undefined && error instanceof Error) {
      Object.defineProperty(error, 'message', { value: escapeControlCharacters(error.message) });
    }
    await handle(error as Error);
  }
}
