import fc from 'fast-check';
import { expect, test } from 'vitest';
import { decodeLeaf, decodeLetter, encodeLeaf, encodeLetter, LEAF_LENGTH } from '../../src/frame/letter.js';
import { PART_MAX } from '../../src/frame/part.js';
import { decodeRevisionWord, encodeRevisionWord } from '../../src/frame/revision-word.js';

const ID = '000102030405060708090a0b0c0d0e0f';
const hex = ({ bytes }: { bytes: Uint8Array }) => Buffer.from(bytes).toString('hex');
const letter = (text: string) => ({ kind: 27, bytes: Buffer.from(text) });

test('the word on a revision, byte for byte; a later version may say more', () => {
  const word = {
    revision: { number: 14, since: { term: 2, revision: 258 }, id: ID },
    runs: true,
    isClear: false,
    isOnTrial: true,
  };
  const part = encodeRevisionWord(word);
  expect([part.kind, hex(part)]).toEqual([26, `0000000e000000000003000000000102${ID}05`]);
  expect(decodeRevisionWord({ ...part, bytes: Uint8Array.of(...part.bytes, 9) })).toEqual(word);
  expect(decodeRevisionWord({ ...part, bytes: part.bytes.subarray(1) })).toBeNull();
});

test('a parcel is its leaves, in their order', () => {
  const parcel = '\xff'.repeat(LEAF_LENGTH) + 'ab';
  expect(hex(encodeLeaf(ID, parcel, 1)!)).toBe(`${ID}01026162`);
  expect([0, 1].map((i) => decodeLeaf(encodeLeaf(ID, parcel, i)!)!.text).join('')).toBe(parcel);
  expect(encodeLeaf(ID, parcel, 2)).toBeNull();
});

test('a verdict always fits, and keeps its first problem', () => {
  const texts = fc.array(fc.string({ unit: 'binary', minLength: 1, maxLength: 2000, size: 'max' }), { maxLength: 5 });
  const fits = fc.property(texts, texts, (problems, warnings) => {
    const part = encodeLetter({ says: 'verdict', token: 't', problems, warnings });
    expect(part.bytes.length).toBeLessThanOrEqual(PART_MAX);
    expect((decodeLetter(part) as { problems: string[] }).problems.length > 0).toBe(problems.length > 0);
  });
  fc.assert(fits, { numRuns: 30, seed: 1 });
});

test.each([
  'no JSON',
  '{"says":"constructor"}',
  '{"says":"want","id":"../../etc/passwd","from":0}',
  `{"says":"want","id":"${ID}","from":-1}`,
  `{"says":"keep","token":"${'t'.repeat(65)}","number":2}`,
])('no letter: %s', (text) => {
  expect(decodeLetter(letter(text))).toBeNull();
});
