/** Connects to a batond that may be in the middle of a restart. */

import { setTimeout as sleep } from 'node:timers/promises';
import { Control, NoDaemon } from './control.js';

const RETRY_INTERVAL_MS = 100;

/**
 * Connects to batond, retrying for up to `waitMs`. Throws `NoDaemon` after that time, and an AbortError if the signal
 * is aborted.
 */
export async function connectWithin(runDir: string, waitMs: number, signal: AbortSignal): Promise<Control> {
  const until = performance.now() + waitMs;
  for (;;) {
    signal.throwIfAborted();
    try {
      return await Control.connect(runDir);
    } catch (error) {
      if (!(error instanceof NoDaemon) || performance.now() >= until) throw error;
    }
    await pauseBeforeReconnect(signal);
  }
}

/** Closes the connection when the signal is aborted. Returns a function that closes it earlier. */
export function closeOnAbort(signal: AbortSignal, control: Control): () => void {
  const close = (): void => {
    signal.removeEventListener('abort', close);
    control.close();
  };
  if (signal.aborted) close();
  else signal.addEventListener('abort', close);
  return close;
}

/** Waits before the next connection attempt. The wait ends early if the signal is aborted. */
export async function pauseBeforeReconnect(signal: AbortSignal): Promise<void> {
  await sleep(RETRY_INTERVAL_MS, undefined, { signal }).catch(() => undefined);
}
