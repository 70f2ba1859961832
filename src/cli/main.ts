/** All commands, by oclif. They and oclif are compiled into few files (bin/bundle.mjs): hundreds of modules take longer to find than to load. */
import { run, settings } from '@oclif/core';
import { Exit, handle } from '@oclif/core/handle';
import { fileURLToPath } from 'node:url';
import { packageRoot } from '../version.js';
import { EXIT } from './exit.js';

/** What the not-found plugin exits with. */
const UNKNOWN_COMMAND = 127;

export async function runCommand(words: readonly string[]): Promise<void> {
  // Commands run as compiled, whatever NODE_ENV says.
  settings.enableAutoTranspile = false;
  // oclif ends the process at once; what a slow reader of a pipe has not taken by then would be lost.
  Exit.exit = ((code?: number): void => {
    const taken = [process.stdout, process.stderr].map((stream) => new Promise((done) => stream.write('', done)));
    void Promise.all(taken).then(() => process.exit(code));
  }) as typeof Exit.exit;
  try {
    // Nothing is loaded from the home directory of whoever calls: batond runs as root.
    await run([...words], { root: fileURLToPath(packageRoot()), userPlugins: false });
  } catch (error) {
    const { oclif } = error as { oclif?: { exit?: number } };
    if (oclif?.exit === UNKNOWN_COMMAND) oclif.exit = EXIT.usage;
    await handle(error as Error);
  }
}
