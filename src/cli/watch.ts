/** Implements the `--watch` flag of the commands that have one. */

import { setTimeout as sleep } from 'node:timers/promises';
import { NoDaemon } from '../client/control.js';
import { colorizerFor } from '../render/text/colors.js';
import { exitWhenStdoutCloses } from './interruption.js';
import { redrawScreen } from './terminal.js';

const REFRESH_MS = 1000;

/** Redraws the lines every second and never returns. If the daemon restarts, the loop waits for it. */
export async function watchScreen(
  readLines: () => Promise<string[]>,
  withPathFlags: (line: string) => string,
): Promise<never> {
  const paint = colorizerFor(process.stdout);
  exitWhenStdoutCloses();
  for (;;) {
    const lines = await readLines().catch((error: unknown) => {
      if (!(error instanceof NoDaemon)) throw error;
      return error.message.split('\n').map(paint.bad);
    });
    redrawScreen(lines.map(withPathFlags));
    await sleep(REFRESH_MS);
  }
}
