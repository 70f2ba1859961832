import { expect, test } from 'vitest';
import { decodeHeartbeatFrame, encodeHeartbeatFrame } from '../../../src/core/wire/heartbeat-frame.js';

const frameOf = (...heartbeat: number[]) => encodeHeartbeatFrame('02:00:00:00:00:01', Uint8Array.from(heartbeat));

test('a heartbeat frame has a version and a length, so that padding is dropped', () => {
  expect(Buffer.from(frameOf(7, 8).subarray(6)).toString('hex')).toBe('02000000000188b50300020708');
  expect(decodeHeartbeatFrame(Uint8Array.of(...frameOf(7, 8), 0, 0))).toEqual(Uint8Array.of(7, 8));
});

test.each([
  ['an empty frame', frameOf()],
  ['a truncated heartbeat', frameOf(7, 8).subarray(0, -1)],
  ['a truncated header', frameOf(7, 8).subarray(0, 15)],
  ['a poll frame', frameOf(7, 8).fill(1, 14, 15)],
])('%s is not a heartbeat', (_, frame) => {
  expect(decodeHeartbeatFrame(frame)).toBeNull();
});
