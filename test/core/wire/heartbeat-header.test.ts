import { expect, test } from 'vitest';
import {
  decodeHeartbeatHeader,
  encodeHeartbeatHeader,
  type HeartbeatHeader,
  type ReportedPackageState,
} from '../../../src/core/wire/heartbeat-header.js';

const epoch = { term: 3, revision: 7 };

test.each<[ReportedPackageState, number]>([
  [{ state: 'running', epoch, held: true }, 0x82],
  [{ state: 'running', epoch, held: true, provider: 'waiting' }, 0x85],
  [{ state: 'running', epoch, held: true, provider: 'unverified' }, 0x86],
  [{ state: 'starting', epoch, held: true, isBusy: true }, 0x91],
  [{ state: 'halting', epoch, held: true, isBusy: true, failure: 'here' }, 0xd3],
  [{ state: 'halted', epoch, held: false, failure: 'everywhere' }, 0x20],
])(
  'the package status %j is encoded in the heartbeat header as the byte %i, and keeps its assignment number (epoch)',
  (web, byte) => {
    const header: HeartbeatHeader = {
      storageId: '0'.repeat(32),
      term: 3,
      role: 'follower',
      version: epoch,
      leaving: false,
      jobs: { web },
    };
    const part = encodeHeartbeatHeader(header, ['web']);
    expect(part.bytes[38]).toBe(byte);
    expect(decodeHeartbeatHeader(part, ['web'])).toEqual(header);
  },
);
