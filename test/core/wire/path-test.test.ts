import { expect, test } from 'vitest';
import { checksum, checksumV6 } from '../../../src/core/wire/checksum.js';
import { encodeJsonPart } from '../../../src/core/wire/json-part.js';
import { unsolicitedAdvertisement } from '../../../src/core/wire/ndp.js';
import {
  ARRIVAL,
  decodePathTestFrame,
  decodePathTestMessage,
  encodePathTestFrame,
  encodePathTestMessage,
  PATH_TEST_HEAD_BYTES,
  type PathTestMessage,
} from '../../../src/core/wire/path-test.js';

const MAC = '02:00:00:00:00:01';
const token = '0123456789abcdef00000001';
const frameTo = (address: string): Uint8Array =>
  encodePathTestFrame(MAC, { mac: '02:00:00:00:00:02', address }, 1500, { token, arrival: ARRIVAL.full });

test('test frames have the requested length and valid checksums', () => {
  const [v4, v6] = [frameTo('10.77.0.2'), frameTo('fd77::2')];
  expect([v4.length, v6.length]).toEqual([1514, 1514]);
  expect([checksum(v4.subarray(14, 34)), checksum(v4.subarray(34))]).toEqual([0, 0]);
  expect(checksumV6(v6.subarray(22, 38), v6.subarray(38, 54), 58, v6.subarray(54))).toBe(0);
});

test.each(['10.77.0.2', 'fd77::2'])('the beginning of a test frame to %s identifies its test', (address) => {
  const frame = frameTo(address);
  expect(decodePathTestFrame(frame.subarray(0, PATH_TEST_HEAD_BYTES))).toEqual({ token, arrival: ARRIVAL.full });
  expect(decodePathTestFrame(frame.subarray(0, 50))).toBeNull();
});

test('other frames are not test frames', () => {
  expect(decodePathTestFrame(unsolicitedAdvertisement(MAC, 'fd77::100', false))).toBeNull();
  expect(decodePathTestFrame(new Uint8Array(0))).toBeNull();
});

const endpoint = { mac: MAC, address: '10.77.0.1' };
const request = { is: 'request', token, round: 0, net: 'public', family: 4, length: 1500, back: endpoint } as const;
const reply = { is: 'reply', token, round: 1, endpoint, mtu: 1500, arrival: ARRIVAL.small } as const;
const path = { from: 'alpha', to: 'beta', net: 'public', family: 6, drains: true } as const;

test.each<PathTestMessage>([request, reply, { is: 'result', path, length: 1500, failure: null }])(
  'a $is is decoded',
  (message) => {
    expect(decodePathTestMessage(encodePathTestMessage(message).bytes)).toEqual(message);
  },
);

test.each([
  { ...request, length: 20 },
  { ...request, length: 65_536 },
  { ...request, token: 'constructor' },
  { ...request, back: { ...endpoint, address: 'alpha' } },
  { ...reply, arrival: 3 },
  { is: 'result', path: { ...path, family: 5 }, length: 1500, failure: null },
  { is: 'result', path, length: 1500, failure: 'two\nlines' },
  [],
])('a malformed message is refused (%#)', (value) => {
  expect(decodePathTestMessage(encodeJsonPart(value)!)).toBeNull();
});
