/**
 * Runs `baton what-if` and `baton audit` for the web console. Only one runs at a time, because each occupies a CPU on a
 * server that has other work.
 */

import type { CompanionContext } from '../service.js';
import { runBatonCommand } from './child-command.js';
import type { ActionResult } from './protocol.js';

const TIMEOUT_MS = 10 * 60_000;

export class SimulationRunner {
  readonly #context: Pick<CompanionContext, 'runDir' | 'signal'>;
  #isBusy = false;

  constructor(context: Pick<CompanionContext, 'runDir' | 'signal'>) {
    this.#context = context;
  }

  /** Runs `baton what-if`. `faults` uses the syntax of scenario files, with semicolons between the faults. */
  async whatIf(faults: string, signal: AbortSignal): Promise<ActionResult> {
    const args = faults.split(';').flatMap((fault) => fault.trim() || []);
    // A fault must begin with a letter, because it could otherwise be parsed as a command-line option.
    if (args.length === 0 || !args.every((fault) => /^[a-z][ -~]*$/.test(fault))) {
      return { ok: false, text: 'Enter a fault such as "power-off alpha". Separate several faults with semicolons.' };
    }
    // One simulation run is enough, because only the first is shown in detail and further runs only add the range of
    // the downtime.
    return this.#run(['what-if', ...args, '--rehearsals', '1'], signal);
  }

  audit(signal: AbortSignal): Promise<ActionResult> {
    return this.#run(['audit', '--jobs', '1'], signal);
  }

  async #run(args: string[], signal: AbortSignal): Promise<ActionResult> {
    if (this.#isBusy) {
      return { ok: false, text: 'Another simulation is running on this node. Try again when it has finished.' };
    }
    this.#isBusy = true;
    const ending = new AbortController();
    const end = (): void => ending.abort();
    const limits = { signal: ending.signal, timeoutMs: TIMEOUT_MS };
    // Also cancel the simulation when the console service stops, because its process exits before the browser
    // connections report that they are closed.
    const reasons = [signal, this.#context.signal];
    for (const reason of reasons) reason.addEventListener('abort', end);
    if (reasons.some(({ aborted }) => aborted)) end();
    try {
      const { ok, stdout, stderr } = await runBatonCommand([...args, '--run-dir', this.#context.runDir], limits);
      // If the command printed a result, its standard error contains only progress messages.
      return { ok, text: (stdout || stderr).trimEnd() };
    } finally {
      for (const reason of reasons) reason.removeEventListener('abort', end);
      this.#isBusy = false;
    }
  }
}
