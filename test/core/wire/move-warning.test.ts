import { expect, test } from 'vitest';
import { bytesOf } from '../../src/frame/json-part.js';
import { decodeWarning, encodeWarning, type WarningWord } from '../../src/frame/warning.js';

const WARNING = { is: 'warning', package: 'web', id: 'a 1', order: 'failback', from: 'beta', to: null } as const;

test('the bytes on the wire', () => {
  const { kind, bytes } = encodeWarning({ is: 'listening', package: 'web', withinMs: 1000 });
  expect([kind, Buffer.from(bytes).toString()]).toEqual([35, '{"is":"listening","package":"web","withinMs":1000}']);
});

test.each<WarningWord>([
  { is: 'listening', package: 'web', withinMs: 30_000 },
  WARNING,
  { is: 'ready', package: 'web', id: 'a 1', lateMs: null },
  { is: 'over', package: 'web', id: 'a 1', done: true, to: 'alpha' },
])('$is is read as it was written', (word) => expect(decodeWarning(encodeWarning(word).bytes)).toEqual(word));

test.each([
  [[]],
  [{ is: 'listening', package: 'web', withinMs: 30_001 }],
  [{ is: 'ready', package: 'web', id: 'a 1' }],
  [{ is: 'over', package: 'web', id: 'a 1', to: null }],
  [{ ...WARNING, order: 'package-halt' }],
  [{ ...WARNING, package: 1 }],
  [{ ...WARNING, is: 'other' }],
])('%j is damaged', (value) => expect(decodeWarning(bytesOf(value)!)).toBeNull());
