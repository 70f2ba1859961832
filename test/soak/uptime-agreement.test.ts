import { expect, test } from 'vitest';
import type { Outage } from './judge.js';
import { judgeUptimeReports, type ReportedOutage } from './uptime-agreement.js';

const FAILOVER: Outage = { service: 'haproxy', from: 10_000, to: 12_000, nodeBefore: 'alpha', nodeAfter: 'beta' };
const RESTART: Outage = { ...FAILOVER, nodeAfter: 'alpha' };
const entry = (bound: ReportedOutage['bound'], ms: number, from = 10_100): ReportedOutage => ({ from, ms, bound });

test.each([
  { why: 'the lengths agree', web: [entry('about', 1600)] },
  { why: 'a lower bound is shorter', web: [entry('at-least', 300)] },
  { why: 'an upper bound is longer', web: [entry('at-most', 3000)] },
  { why: 'two entries add up', web: [entry('about', 900), entry('about', 900, 11_000)] },
  { why: 'a restart falls between two checks', seen: [RESTART], web: [] },
  { why: 'a planned move loses no request', seen: [{ ...FAILOVER, to: 10_200 }], web: [] },
  { why: 'a failover is deleted', web: [], finds: 'reports nothing' },
  {
    why: 'an outage that outlasts the check is deleted',
    seen: [{ ...RESTART, to: 17_600 }],
    web: [],
    finds: 'reports nothing',
  },
  { why: 'another outage makes up the total', web: [entry('at-most', 1800, 30_000)], finds: 'reports nothing' },
  { why: 'a lower bound is too long', web: [entry('at-least', 2600)], finds: '2.6 s (at-least)' },
  { why: 'an upper bound is too short', web: [entry('at-most', 1500)], finds: '1.5 s (at-most)' },
  { why: 'an estimate is too short', web: [entry('about', 1500)], finds: '1.5 s (about)' },
  { why: 'an outage is invented', seen: [], web: [entry('at-least', 1100)], finds: 'the client did not see' },
])('the comparison if $why', ({ seen = [FAILOVER], web, finds }) => {
  const violations = judgeUptimeReports(seen, { alpha: { web, cache: [], db: [] } });
  expect(violations).toEqual(finds === undefined ? [] : [expect.stringContaining(finds)]);
});
