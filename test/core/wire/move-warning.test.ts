import { expect, test } from 'vitest';
import { encodeJsonPart } from '../../../src/core/wire/json-part.js';
import { decodeMoveWarning, encodeMoveWarning, type MoveWarningMessage } from '../../../src/core/wire/move-warning.js';

const WARNING = { is: 'warning', package: 'web', id: 'a 1', order: 'failback', from: 'beta', to: null } as const;

test('a planned-move warning message is encoded as JSON in a heartbeat part of kind 35', () => {
  const { kind, bytes } = encodeMoveWarning({ is: 'listening', package: 'web', withinMs: 1000 });
  expect([kind, Buffer.from(bytes).toString()]).toEqual([35, '{"is":"listening","package":"web","withinMs":1000}']);
});

test.each<MoveWarningMessage>([
  { is: 'listening', package: 'web', withinMs: 30_000 },
  WARNING,
  { is: 'ready', package: 'web', id: 'a 1', lateMs: null },
  { is: 'over', package: 'web', id: 'a 1', done: true, to: 'alpha' },
])('a planned-move warning message of type $is is unchanged by encoding and decoding', (word) =>
  expect(decodeMoveWarning(encodeMoveWarning(word).bytes)).toEqual(word),
);

test.each([
  [[]],
  [{ is: 'listening', package: 'web', withinMs: 30_001 }],
  [{ is: 'ready', package: 'web', id: 'a 1' }],
  [{ is: 'over', package: 'web', id: 'a 1', to: null }],
  [{ ...WARNING, order: 'package-halt' }],
  [{ ...WARNING, package: 1 }],
  [{ ...WARNING, is: 'other' }],
])('the invalid planned-move warning message %j is rejected', (value) =>
  expect(decodeMoveWarning(encodeJsonPart(value)!)).toBeNull(),
);
