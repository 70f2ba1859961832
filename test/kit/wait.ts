/** Waits in real time, in tests and in plain Node programs. */

import { setTimeout as sleep } from 'node:timers/promises';

export interface WaitOptions {
  /** The time limit. The default is one minute. */
  withinMs?: number;
  /** The pause between two attempts. The default is 50 ms. */
  everyMs?: number;
}

const DEFAULT_LIMIT_MS = 60_000;

/** Returns the first truthy result of `read`, or its last result at the time limit. An error ends the wait at once. */
export async function poll<T>(
  read: () => T | Promise<T>,
  { withinMs = DEFAULT_LIMIT_MS, everyMs = 50 }: WaitOptions = {},
): Promise<T> {
  const deadline = performance.now() + withinMs;
  for (;;) {
    const result = await read();
    if (result || performance.now() > deadline) return result;
    await sleep(everyMs);
  }
}

/** Waits until the condition is truthy. At the time limit, it throws an error that names `what`. */
export async function waitUntil(what: string, condition: () => unknown, options: WaitOptions = {}): Promise<void> {
  if (await poll(condition, options)) return;
  throw new Error(`This did not happen within ${(options.withinMs ?? DEFAULT_LIMIT_MS) / 1000} s: ${what}`);
}
