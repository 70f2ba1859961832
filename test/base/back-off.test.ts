import { expect, test } from 'vitest';
import { backOffDelayMs, nextBackOffMs } from '../../src/base/back-off.js';

const DELAYS = [100, 200, 400, 500, 500];

test('the delay doubles with each failure, up to the limit', () => {
  expect(DELAYS.map((_, failures) => backOffDelayMs(failures, 100, 500))).toEqual(DELAYS);
});

test('the limit holds when the doubling overflows', () => {
  expect(backOffDelayMs(5000, 100, 500)).toBe(500);
});

test('a stored delay follows the same series, which starts over at 0', () => {
  expect([0, ...DELAYS.slice(0, -1)].map((previous) => nextBackOffMs(previous, 100, 500))).toEqual(DELAYS);
});
