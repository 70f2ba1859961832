/** Keeps any number of status requests from occupying the engine thread, which must stay free to renew the lease. */

import { setTimeout as sleep } from 'node:timers/promises';
import type { Ms } from '../../base/time.js';

/** After each query, the next one waits this many times as long as the query took. */
const PAUSE_FACTOR = 2;
const PAUSE_MAX_MS: Ms = 200;

/**
 * Returns a function that runs `query` one call at a time. Callers that arrive in the meantime share the next call, so
 * no answer is older than its request.
 */
export function pacedQuery<Answer>(query: () => Promise<Answer>): () => Promise<Answer> {
  let pause: Promise<unknown> = Promise.resolve();
  let next: Promise<Answer> | null = null;
  const start = (): Promise<Answer> => {
    next = null;
    const startedAt = performance.now();
    const answer = query();
    const rest = (): Promise<void> => sleep(Math.min(PAUSE_MAX_MS, PAUSE_FACTOR * (performance.now() - startedAt)));
    pause = answer.then(rest, rest);
    return answer;
  };
  return () => (next ??= pause.then(start));
}
