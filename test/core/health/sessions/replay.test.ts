import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { markReceived, emptyReplayWindow, isReplayed } from '../../../../src/core/health/sessions/replay.js';

it('the replay window tracks the last 64 sequence numbers, and treats older ones and those before the first as already seen', async () => {
  const near = fc.array(fc.oneof(fc.integer({ min: 1, max: 300 }), fc.integer({ min: 2 ** 47, max: 2 ** 47 + 200 })));
  await fc.assert(
    fc.property(near, (numbers) => {
      const seen = emptyReplayWindow();
      const known = new Set<number>();
      let highest = 0;
      for (const number of numbers) {
        const [first = number] = known;
        const expected = number <= highest && (highest - number >= 64 || number < first || known.has(number));
        expect(isReplayed(seen, number)).toBe(expected);
        if (expected) continue;
        markReceived(seen, number);
        known.add(number);
        highest = Math.max(highest, number);
        expect(isReplayed(seen, number)).toBe(true);
      }
    }),
    { numRuns: 1000 },
  );
});

it('the replay window always rejects sequence number 0', () => {
  const seen = emptyReplayWindow();
  expect(isReplayed(seen, 0)).toBe(true);
  markReceived(seen, 1);
  expect(isReplayed(seen, 0)).toBe(true);
});
