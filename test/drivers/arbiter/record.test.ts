import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  parseArbiterRecord,
  serializeArbiterRecord,
  parseArbiterRecordTimestamp,
} from '../../../drivers/arbiter/record.js';
import { sampleArbiterRecord } from './sample-record.js';

const AT = new Date('2026-03-04T05:06:07.089Z');

describe('the arbiter record', () => {
  it('an arbiter record is parsed back to the value that was written', () => {
    expect(parseArbiterRecord(serializeArbiterRecord(sampleArbiterRecord(4), AT))).toEqual(sampleArbiterRecord(4));
    expect(parseArbiterRecord(serializeArbiterRecord({ ...sampleArbiterRecord(4), votedFor: null }, AT))).toEqual({
      ...sampleArbiterRecord(4),
      votedFor: null,
    });
  });

  it('the write time of an arbiter record is returned only if the record contains a valid one', () => {
    expect(parseArbiterRecordTimestamp(serializeArbiterRecord(sampleArbiterRecord(4), AT))).toEqual(AT);
    expect(parseArbiterRecordTimestamp(JSON.stringify(sampleArbiterRecord(4)))).toBeNull();
    expect(parseArbiterRecordTimestamp('{"writtenAt":"soon"}')).toBeNull();
  });

  it.each<[string, unknown]>([
    ['an empty string', ''],
    ['null', null],
    ['a list', []],
    ['a record without a storage ID', { ...sampleArbiterRecord(1), storageId: undefined }],
    ['a record with a short storage ID', { ...sampleArbiterRecord(1), storageId: 'abc' }],
    ['a record without a term', { ...sampleArbiterRecord(1), term: undefined }],
    ['a negative term', { ...sampleArbiterRecord(1), term: -1 }],
    ['a fractional term', { ...sampleArbiterRecord(1), term: 1.5 }],
    ['a record without a heartbeat counter', { ...sampleArbiterRecord(1), beat: undefined }],
    ['a record without a vote', { ...sampleArbiterRecord(1), votedFor: undefined }],
    ['a vote that lacks a storage ID', { ...sampleArbiterRecord(1), votedFor: { name: 'alpha' } }],
    ['a record without a cluster state', { ...sampleArbiterRecord(1), document: null }],
    [
      'a cluster state without voters',
      { ...sampleArbiterRecord(1), document: { ...sampleArbiterRecord(1).document, voters: {} } },
    ],
  ])('the arbiter record parser rejects %s', (_, value) => {
    expect(parseArbiterRecord(JSON.stringify(value) ?? '')).toBeNull();
  });

  it('the arbiter record parser returns null for truncated or arbitrary text and never throws', async () => {
    const text = serializeArbiterRecord(sampleArbiterRecord(1), AT);
    for (let length = 0; length < text.length; length++) expect(parseArbiterRecord(text.slice(0, length))).toBeNull();
    await fc.assert(fc.property(fc.oneof(fc.string(), fc.json()), (any) => parseArbiterRecord(any) === null));
  });
});
