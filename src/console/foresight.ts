/** `baton what-if` and `baton audit` for the page. They take a processor of a server that has other work, so only one runs at a time. */
import type { Charge } from '../companion/duty.js';
import { runBaton } from './child-command.js';
import type { Outcome } from './wire.js';

const WITHIN_MS = 10 * 60_000;

export class Foresight {
  readonly #charge: Pick<Charge, 'runDir' | 'signal'>;
  #isBusy = false;

  constructor(charge: Pick<Charge, 'runDir' | 'signal'>) {
    this.#charge = charge;
  }

  /** `faults`: as in scenarios, parted by semicolons. */
  async whatIf(faults: string, signal: AbortSignal): Promise<Outcome> {
    const words = faults.split(';').flatMap((fault) => fault.trim() || []);
    // One that begins otherwise could be taken for an option of the command.
    if (words.length === 0 || !words.every((fault) => /^[a-z][ -~]*$/.test(fault)))
      return { ok: false, text: 'name a fault such as "power-off alpha", or several with semicolons between them' };
    // Only the first rehearsal is told; more of them add just the spread of the outage.
    return this.#run(['what-if', ...words, '--rehearsals', '1'], signal);
  }

  audit(signal: AbortSignal): Promise<Outcome> {
    return this.#run(['audit', '--jobs', '1'], signal);
  }

  async #run(words: string[], signal: AbortSignal): Promise<Outcome> {
    if (this.#isBusy)
      return { ok: false, text: 'another what-if or audit runs on this node; ask again when it is done' };
    this.#isBusy = true;
    const ending = new AbortController();
    const end = (): void => ending.abort();
    const timer = setTimeout(end, WITHIN_MS);
    // The companion exits before its connections have told that they are closed.
    const reasons = [signal, this.#charge.signal];
    for (const reason of reasons) reason.addEventListener('abort', end);
    if (reasons.some(({ aborted }) => aborted)) end();
    try {
      const { ok, stdout, stderr } = await runBaton([...words, '--run-dir', this.#charge.runDir], ending.signal);
      return { ok, text: `${stdout}${stderr}`.trimEnd() };
    } finally {
      clearTimeout(timer);
      for (const reason of reasons) reason.removeEventListener('abort', end);
      this.#isBusy = false;
    }
  }
}
