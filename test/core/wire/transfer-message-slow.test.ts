import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { PART_MAX_BYTES } from '../../../src/core/wire/part.js';
import { decodeRevisionReport, encodeRevisionReport } from '../../../src/core/wire/revision-report.js';
import {
  decodeConfigChunk,
  decodeTransferMessage,
  encodeConfigChunk,
  encodeTransferMessage,
  CONFIG_CHUNK_LENGTH,
} from '../../../src/core/wire/transfer-message.js';

const ID = '000102030405060708090a0b0c0d0e0f';
const hex = ({ bytes }: { bytes: Uint8Array }) => Buffer.from(bytes).toString('hex');
const letter = (text: string) => ({ kind: 27, bytes: Buffer.from(text) });

test('a configuration revision status is encoded to the expected bytes, and extra bytes from a later version are ignored', () => {
  const word = {
    revision: { number: 14, since: { term: 2, revision: 258 }, id: ID },
    runs: true,
    isClear: false,
    isOnProbation: true,
  };
  const part = encodeRevisionReport(word);
  expect([part.kind, hex(part)]).toEqual([26, `0000000e000000000003000000000102${ID}05`]);
  expect(decodeRevisionReport({ ...part, bytes: Uint8Array.of(...part.bytes, 9) })).toEqual(word);
  expect(decodeRevisionReport({ ...part, bytes: part.bytes.subarray(1) })).toBeNull();
});

test('a configuration transfer payload is split into chunks that reassemble in order', () => {
  const parcel = '\xff'.repeat(CONFIG_CHUNK_LENGTH) + 'ab';
  expect(hex(encodeConfigChunk(ID, parcel, 1)!)).toBe(`${ID}01026162`);
  expect([0, 1].map((i) => decodeConfigChunk(encodeConfigChunk(ID, parcel, i)!)!.text).join('')).toBe(parcel);
  expect(encodeConfigChunk(ID, parcel, 2)).toBeNull();
});

test('a configuration validation result always fits in a heartbeat part and keeps at least its first problem', async () => {
  const texts = fc.array(fc.string({ unit: 'binary', minLength: 1, maxLength: 2000, size: 'max' }), { maxLength: 5 });
  const fits = fc.property(texts, texts, (problems, warnings) => {
    const part = encodeTransferMessage({ says: 'verdict', token: 't', problems, warnings });
    expect(part.bytes.length).toBeLessThanOrEqual(PART_MAX_BYTES);
    expect((decodeTransferMessage(part) as { problems: string[] }).problems.length > 0).toBe(problems.length > 0);
  });
  await fc.assert(fits, { numRuns: 30, seed: 1 });
});

test.each([
  'no JSON',
  '{"says":"constructor"}',
  '{"says":"want","id":"../../etc/passwd","from":0}',
  `{"says":"want","id":"${ID}","from":-1}`,
  `{"says":"keep","token":"${'t'.repeat(65)}","number":2}`,
])('an invalid configuration transfer message is rejected: %s', (text) => {
  expect(decodeTransferMessage(letter(text))).toBeNull();
});
