import { expect, test } from 'vitest';
import { LineSplitter } from '../../src/client/lines.js';

test('the line splitter accepts chunks that end anywhere and splits only at line feeds', () => {
  const lines = new LineSplitter();
  expect(['{"a":', '1}\n{"b":"\u2028\r', '"}\n\n{'].map((piece) => lines.add(piece))).toEqual([
    [],
    ['{"a":1}'],
    ['{"b":"\u2028\r"}', ''],
  ]);
  expect(lines.rest).toBe('{');
});
