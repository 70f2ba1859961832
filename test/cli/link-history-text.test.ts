import { expect, test } from 'vitest';
import { linkHistoryText, lossEpisodeText } from '../../src/cli/output/link-history-text.js';
import { DAY_MS, HOUR_MS, MINUTE_MS, type LinkHistoryPoint } from '../../src/client/link-history.js';
import { noColors } from '../../src/render/text/colors.js';

const PATH = { from: 'alpha/eth0', to: 'beta/eth0' };

const hour = (ago: number, loss: number): LinkHistoryPoint => ({
  at: -ago * HOUR_MS,
  spanMs: HOUR_MS,
  lossRatio: loss / 10,
  peakLossRatio: loss,
  roundTripMs: 0.2,
  jitterMs: 0.01,
  spreadMs: [0.1, 0.2, 0.2, 0.2, 1 + ago],
});

test('the history lists the worst path first, with a mark for each hour', () => {
  const points = [hour(23, 0.2), hour(5, 1), hour(2, 0.02), hour(1, 0.002), hour(0, 0)];
  const paths = [
    { ...PATH, points: [hour(0, 0)] },
    { from: 'beta/eth0', to: '10.77.0.254', points },
  ];
  expect(linkHistoryText({ until: 0, paths }, noColors).join('\n')).toMatchInlineSnapshot(`
    "sender      receiver     loss  worst  round trip  slowest   jitter  24 h ago             now
    beta/eth0   10.77.0.254  2.4%   100%     0.20 ms    24 ms  0.01 ms  █.................x..▄▂_
    alpha/eth0  beta/eth0      0%     0%     0.20 ms   1.0 ms  0.01 ms  ......................._
    Each mark is the worst loss in 1 h:  _ none   ▂ under 1%   ▄ under 5%   █ more   x dead   . unknown"
  `);
});

test('a coarse point has a mark in each period that it covers', () => {
  const paths = [{ ...PATH, points: [{ ...hour(6, 0), spanMs: 6 * HOUR_MS }] }];
  const [titles, row] = linkHistoryText({ until: 0, spanMs: 2 * DAY_MS, stepMs: 2 * HOUR_MS, paths }, noColors);
  expect(titles).toMatch(/2 d ago +now$/);
  expect(row).toMatch(/ \.{18}___\.{3}$/);
});

// Each digit is the loss of one minute, in tenths.
test.each([
  ['0000', null],
  ['0011', 'has lost 10% of its frames since 1970-01-01 00:02 UTC.'],
  ['0303000', 'lost 20% of its frames between 1970-01-01 00:01 and 1970-01-01 00:04 UTC.'],
  ['0500000000001', 'lost 50% of its frames between 1970-01-01 00:01 and 1970-01-01 00:02 UTC.'],
])('the worst episode of the losses %s', (losses, expected) => {
  const points = [...losses].map((digit, i) => {
    const lossRatio = Number(digit) / 10;
    return { at: (i + 1) * MINUTE_MS, spanMs: MINUTE_MS, lossRatio, peakLossRatio: lossRatio };
  });
  const text = lossEpisodeText({ ...PATH, points }, losses.length * MINUTE_MS);
  expect(text).toBe(expected && `alpha/eth0 → beta/eth0 ${expected}`);
});
