import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { generateGateTransactions } from '../../drivers/gate-write.js';

/** Performs one write whose attempts take these times, and returns each attempt's token lifetime and gate timeout. */
function attempts(history: { wasQuick: boolean }, tokenMs: number, ...tookMs: number[]): [number, number][] {
  let now = 0;
  const order = { held: ['10.77.0.100'], leaseEnd: 1000 };
  const write = generateGateTransactions(order, { tokenMs, history, now: () => now, newer: () => null });
  const seen: [number, number][] = [];
  let step = write.next();
  for (const took of tookMs) {
    const { forMs: token } = step.value as { forMs: number };
    const { forMs: open } = write.next('done').value as { forMs: number };
    seen.push([token, open]);
    now += took;
    step = write.next(took > token ? 'token-over' : 'done');
  }
  expect(step).toEqual({ done: true, value: { ok: true } });
  return seen;
}

test('G2: the token is short after a quick write, and long again after a refusal or a slow write', () => {
  const history = { wasQuick: false };
  expect(attempts(history, 20, 1)).toEqual([[20, 978]]);
  expect(attempts(history, 20, 1)).toEqual([[10, 988]]);
  expect(attempts(history, 20, 15, 15)).toEqual([
    [10, 988],
    [20, 963],
  ]);
  expect(attempts(history, 20, 1)).toEqual([[20, 978]]);
});

test.each([
  [8, 8],
  [10, 10],
  [15, 10],
  [50, 25],
])('G2: with a renewLateMax of %i ms, the short token lasts %i ms', (longestMs, shortMs) => {
  expect(attempts({ wasQuick: true }, longestMs, 1)[0]![0]).toBe(shortMs);
});

test('G2: every token lasts whole milliseconds, as nftables requires, and the lease allows for it', async () => {
  const renewLateMax = fc.integer({ min: 1, max: 5000 }).map((tenths) => tenths / 10);
  await fc.assert(
    fc.property(renewLateMax, fc.boolean(), (longestMs, wasQuick) => {
      const [token, open] = attempts({ wasQuick }, longestMs, 0)[0]!;
      expect(token).toSatisfy(Number.isInteger);
      expect(token + open).toBeLessThan(1000);
    }),
  );
});
