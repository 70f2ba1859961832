import { afterEach, expect, test, vi } from 'vitest';
import {
  REFUSAL_EXPIRES_MS,
  REFUSAL_PERSISTS_MS,
  SendRefusals,
} from '../../../../drivers/linux/sockets/send-refusals.js';
import { ipBytes } from '../../../../src/base/ip.js';

const PEER = 'fd00::2';
const PERSISTENT = ['refused', REFUSAL_PERSISTS_MS, 'refused'];

afterEach(() => void vi.useRealTimers());

test.each([
  { why: 'a reload is not reported', steps: ['refused', REFUSAL_PERSISTS_MS - 1, 'refused', 'sent'], expected: [] },
  {
    why: 'occasional refusals are not reported',
    steps: ['refused', 'sent', REFUSAL_PERSISTS_MS, 'refused'],
    expected: [],
  },
  {
    why: 'lasting refusals are reported once',
    steps: [...PERSISTENT, REFUSAL_EXPIRES_MS - 1, 'refused'],
    expected: [[PEER]],
  },
  { why: 'a repair ends the report', steps: [...PERSISTENT, 'sent'], expected: [[PEER], []] },
  { why: 'an unused address is forgotten', steps: [...PERSISTENT, REFUSAL_EXPIRES_MS], expected: [[PEER], []] },
])('$why, while another address works', ({ steps, expected }) => {
  vi.useFakeTimers();
  const reports: string[][] = [];
  const refusals = new SendRefusals((addresses) => reports.push(addresses));
  for (const step of steps) {
    if (typeof step === 'number') vi.advanceTimersByTime(step);
    else refusals.record(ipBytes(PEER), step === 'refused');
    refusals.record(ipBytes('10.77.0.3'), false);
  }
  expect(reports).toEqual(expected);
});
