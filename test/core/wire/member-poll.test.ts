import { expect, test } from 'vitest';
import { decodeEchoFrame, encodeEchoFrame } from '../../../src/core/wire/icmp-echo.js';
import { decodeMemberPoll, encodeMemberPoll, MEMBER_POLL_GROUPS } from '../../../src/core/wire/member-poll.js';
import { clusterNameHash, decodePoll } from '../../../src/core/wire/poll.js';
import { KEY_ID } from '../../no-cipher.js';
import { fakeAuthTag } from '../health/fabric.js';

const MAC = '02:00:00:00:00:01';
const ENVELOPE = { cluster: 'shop', destination: MEMBER_POLL_GROUPS[0]!, source: MAC, hmac: fakeAuthTag, key: KEY_ID };
const KEYS = [clusterNameHash('shop'), fakeAuthTag, [KEY_ID]] as const;
const SHORTEST = {
  incarnation: '0123456789abcdef',
  round: 7,
  node: 'a',
  nic: 'b',
  member: 0,
  members: [0],
  proven: [],
  heard: [],
  isServing: false,
  isClean: false,
};
const POLL = {
  ...SHORTEST,
  member: 15,
  members: [0, 15],
  proven: [15],
  isServing: true,
  isClean: true,
  heard: [{ node: 'beta', nic: 'bond0.7', members: [1] }],
};

test.each([SHORTEST, POLL])('a member poll is decoded as it was sent, and is no ordinary poll', (poll) => {
  const bytes = encodeMemberPoll(poll, ENVELOPE);
  expect(decodeMemberPoll(bytes, ...KEYS)).toEqual(poll);
  expect(decodePoll(bytes, ...KEYS)).toBe('poll-type');
});

test('a member poll that is damaged or cut off at any byte is dropped', () => {
  const bytes = encodeMemberPoll(POLL, ENVELOPE);
  for (const [i, byte] of bytes.entries()) {
    for (const bad of [bytes.with(i, byte ^ 1), bytes.subarray(0, i)]) {
      expect(decodeMemberPoll(bad, ...KEYS)).toBeTypeOf('string');
    }
  }
});

test.each([
  ['10.77.0.1', '10.77.0.254'],
  ['fe80::1', 'fd77::fe'],
])('a ping from %s is decoded as it was sent, unless it is cut off', (source, target) => {
  const [from, to] = [
    { mac: MAC, address: source },
    { mac: '02:00:00:00:00:fe', address: target },
  ];
  const echo = { type: 'request', from, to, id: 0xba70, sequence: 9 } as const;
  expect(decodeEchoFrame(encodeEchoFrame(echo))).toEqual(echo);
  expect(decodeEchoFrame(encodeEchoFrame(echo).subarray(0, 41))).toBeNull();
});
