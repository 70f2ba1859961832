/**
 * Runs any command through oclif. The commands and oclif are bundled into a few files (bin/bundle.mjs), because
 * resolving hundreds of modules takes longer than loading them.
 */
import { run, settings } from '@oclif/core';
import { Exit, handle } from '@oclif/core/handle';
import { fileURLToPath } from 'node:url';
import { packageRoot } from '../config/version.js';
import { EXIT } from './exit.js';

/** The exit code of oclif's not-found plugin. */
const UNKNOWN_COMMAND = 127;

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
    await run([...args], { root: fileURLToPath(packageRoot()), userPlugins: false });
  } catch (error) {
    const { oclif } = error as { oclif?: { exit?: number } };
    if (oclif?.exit === UNKNOWN_COMMAND) oclif.exit = EXIT.usage;
    await handle(error as Error);
  }
}
