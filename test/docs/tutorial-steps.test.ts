/** The tutorial test must notice a block that it cannot run, and output that differs from the page. */

import { expect, test } from 'vitest';
import { applyDiff, missingSampleLines, parseTutorial } from './tutorial-steps.js';

test('the tutorial parser rejects a block without a host and sample output without a command', () => {
  expect(() => parseTutorial('```sh\nbaton status\n```\n')).toThrow('# On HOST');
  expect(() => parseTutorial('**unplug the cable of eth0 on alpha**\n```text\nup\n```\n')).toThrow(
    'does not follow a command',
  );
});

test('an edit keeps the comments of the file, and must match in exactly one place', () => {
  expect(applyDiff('a: 1 # why\nb: 2\nc: 3', ' a: 1\n-b: 2\n+b: 4')).toBe('a: 1 # why\nb: 4\nc: 3');
  expect(() => applyDiff('a: 1', '   a: 1\n+b: 2')).toThrow('in 0 places');
  expect(() => applyDiff('a: 1\na: 1', '-a: 1')).toThrow('in 2 places');
});

test('sample output may differ in numbers and spacing, but not in words, interfaces or addresses', () => {
  const sample = 'web  running on alpha for 2.5 s\n...\neth0 has 10.77.0.1\n';
  expect(missingSampleLines(sample, 'web running on alpha for 80 ms\nother\neth0 has 10.77.0.1')).toEqual([]);
  expect(missingSampleLines(sample, 'web running on beta for 80 ms\neth1 has 10.77.0.1')).toHaveLength(2);
  expect(missingSampleLines(sample, 'web running on alpha for 80 ms\neth0 has 10.77.0.2')).toHaveLength(1);
  expect(missingSampleLines('eth0  99  13  10.77.0.1', 'eth0  1 309  1 820  10.77.0.1')).toEqual([]);
});

test('a sample line with omitted text must match on both sides of the omission', () => {
  const sample = 'reason ...; the previous node was beta';
  expect(missingSampleLines(sample, 'reason beta is offline; the previous node was beta')).toEqual([]);
  expect(missingSampleLines(sample, 'reason alpha is offline; the previous node was alpha')).toEqual([sample]);
  expect(missingSampleLines(sample, 'cause beta is offline; the previous node was beta')).toEqual([sample]);
});
