import { expect, test } from 'vitest';
import { fittedSpanMs, linkHistoryText } from '../../src/cli/output/link-history-text.js';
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
  expect(linkHistoryText({ until: 0, paths, spanMs: 86_400_000 }, noColors).join('\n')).toMatchInlineSnapshot(`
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

test('the bar of a young history begins with its first period', () => {
  const young = { until: 0, spanMs: DAY_MS, stepMs: HOUR_MS, paths: [{ ...PATH, points: [hour(0, 0)] }] };
  expect(fittedSpanMs(young)).toBe(2 * HOUR_MS);
  expect(fittedSpanMs({ ...young, paths: [{ ...PATH, points: [hour(13, 0), hour(0, 0)] }] })).toBeNull();
  const stepMs = 2 * MINUTE_MS;
  const points = [2, 0].map((ago) => ({ ...hour(0, 0), at: -ago * stepMs, spanMs: stepMs }));
  const fitted = { until: 0, spanMs: 24 * stepMs, stepMs, paths: [{ ...PATH, points }] };
  expect(fittedSpanMs(fitted)).toBeNull();
  const [titles, row] = linkHistoryText(fitted, noColors, true);
  expect(titles).toMatch(/ last 6 min$/);
  expect(row).toMatch(/ _\._$/);
});

test.each([
  { why: 'the receiver could not report for a minute', missingMs: MINUTE_MS, peak: 1, shown: '. . .' },
  { why: 'the path has no record of that period', missingMs: HOUR_MS, peak: 1, shown: '. . .' },
  { why: 'the receiver reported over another network', missingMs: 0, peak: 1, shown: '0% 0% _' },
  { why: 'a gap without a dead path is a host that joined later', missingMs: MINUTE_MS, peak: 0.2, shown: '0% 0% _' },
])('the opposite of a faulty path shows "$shown" if $why', ({ missingMs, peak, shown }) => {
  const measured = missingMs === HOUR_MS ? [] : [{ ...hour(0, 0), spanMs: HOUR_MS - missingMs }];
  const paths = [
    { from: PATH.to, to: PATH.from, points: [hour(1, 0), hour(0, peak)] },
    { ...PATH, points: [hour(1, 0), ...measured] },
  ];
  const cells = linkHistoryText({ until: 0, paths, spanMs: 86_400_000 }, noColors)[2]!.split(/ {2,}/);
  expect(cells.slice(0, 2)).toEqual([PATH.from, PATH.to]);
  expect([cells[2], cells[3], cells.at(-1)!.at(-1)].join(' ')).toBe(shown);
});
