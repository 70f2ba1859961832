import { expect, test } from 'vitest';
import { poll, waitUntil } from './wait.js';

const BRIEFLY = { withinMs: 10, everyMs: 1 };

test('poll returns the first truthy result', async () => {
  const results = [undefined, false, 'first', 'second'];
  expect(await poll(() => Promise.resolve(results.shift()))).toBe('first');
});

test('at the time limit, poll returns the last result and waitUntil throws', async () => {
  expect(await poll(() => null, BRIEFLY)).toBeNull();
  await expect(waitUntil('beta serves', () => false, BRIEFLY)).rejects.toThrow('within 0.01 s: beta serves');
});

test('an error ends a wait', async () => {
  await expect(waitUntil('beta serves', () => Promise.reject(new Error('batond exited')))).rejects.toThrow(
    'batond exited',
  );
});
