/** Connects to a batond that may be in the middle of a restart. */
import { setTimeout as sleep } from 'node:timers/promises';
import { Control, NoDaemon } from './control.js';

const TRY_EACH_MS = 100;

/** Throws NoDaemon once `waitMs` have passed, and an AbortError when the signal aborts. */
export async function connectWithin(runDir: string, waitMs: number, signal: AbortSignal): Promise<Control> {
  const until = performance.now() + waitMs;
  for (;;) {
    signal.throwIfAborted();
    try {
      return await Control.connect(runDir);
    } catch (error) {
      if (!(error instanceof NoDaemon) || performance.now() >= until) throw error;
    }
    await rest(signal);
  }
}

/** Closes the connection when the signal aborts. Returns what closes it earlier. */
export function closeOn(signal: AbortSignal, control: Control): () => void {
  const close = (): void => {
    signal.removeEventListener('abort', close);
    control.close();
  };
  if (signal.aborted) close();
  else signal.addEventListener('abort', close);
  return close;
}

/** The pause before the next connection. It ends early when the signal aborts. */
export async function rest(signal: AbortSignal): Promise<void> {
  await sleep(TRY_EACH_MS, undefined, { signal }).catch(() => undefined);
}
