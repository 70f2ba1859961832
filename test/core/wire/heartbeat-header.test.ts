import { expect, test } from 'vitest';
import { decodeStanding, encodeStanding, type Standing, type StandingJob } from '../../src/frame/standing.js';

const epoch = { term: 3, revision: 7 };

test.each<[StandingJob, number]>([
  [{ state: 'running', epoch, held: true }, 0x82],
  [{ state: 'starting', epoch, held: true, isBusy: true }, 0x91],
  [{ state: 'halting', epoch, held: true, isBusy: true, failure: 'here' }, 0xd3],
  [{ state: 'halted', epoch, held: false, failure: 'everywhere' }, 0x20],
])('%j is the byte %i, and keeps its epoch', (web, byte) => {
  const standing: Standing = {
    storageId: '0'.repeat(32),
    term: 3,
    role: 'follower',
    version: epoch,
    leaving: false,
    jobs: { web },
  };
  const part = encodeStanding(standing, ['web']);
  expect(part.bytes[38]).toBe(byte);
  expect(decodeStanding(part, ['web'])).toEqual(standing);
});
