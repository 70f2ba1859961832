import { expect, test } from 'vitest';
import { pacedQuery } from '../../../src/daemon/engine/paced-query.js';

test('simultaneous requests share one query, and a later request gets a newer answer', async () => {
  let queries = 0;
  const ask = pacedQuery(async () => ++queries);
  const first = Array.from({ length: 1000 }, ask);
  await Promise.resolve();
  expect(queries).toBe(1);
  const later = ask();
  expect(new Set(await Promise.all(first))).toEqual(new Set([1]));
  expect(await later).toBe(2);
});

test('a failed query does not affect the next one', async () => {
  let queries = 0;
  const ask = pacedQuery(() => (queries++ === 0 ? Promise.reject(new Error('failed')) : Promise.resolve('answer')));
  await expect(ask()).rejects.toThrow('failed');
  expect(await ask()).toBe('answer');
});
