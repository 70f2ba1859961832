import * as fc from 'fast-check';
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

test('the lines do not depend on where the chunks end', async () => {
  const chunk = fc.array(fc.constantFrom(...'a\n\r\u2028é')).map((characters) => characters.join(''));
  const property = fc.property(fc.array(chunk), (chunks) => {
    const lines = new LineSplitter();
    expect([...chunks.flatMap((piece) => lines.add(piece)), lines.rest]).toEqual(chunks.join('').split('\n'));
  });
  await fc.assert(property, { seed: 1, numRuns: 500 });
});

test('a long line can arrive in very many chunks', () => {
  // Searching the whole line again for each chunk would read 1.6 TB.
  const [lines, chunk] = [new LineSplitter(), 'x'.repeat(80)];
  for (let i = 0; i < 200_000; i++) lines.add(chunk);
  expect(lines.add('\n')[0]!.length).toBe(16_000_000);
});
