import { expect, test } from 'vitest';
import type { Outage } from './judge.js';
import { judgeUptimeReports, type ReportedOutage } from './uptime-agreement.js';

const FAILOVER: Outage = { service: 'haproxy', from: 10_000, to: 12_000, nodeBefore: 'alpha', nodeAfter: 'beta' };
const RESTART: Outage = { ...FAILOVER, nodeAfter: 'alpha' };
const LONG: Outage = { ...FAILOVER, to: 40_000 };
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
  { why: 'a lower bound lacks the wait for a check', seen: [LONG], web: [entry('at-least', 26_600)] },
  { why: 'a lower bound lacks more', seen: [LONG], web: [entry('at-least', 26_500)], finds: '26.5 s (at-least)' },
  { why: 'a lower bound says nothing', seen: [LONG], web: [entry('at-least', 1)], finds: '0.0 s (at-least)' },
  { why: 'no node saw the whole outage', seen: [LONG], web: [{ ...entry('at-least', 1), partial: true as const }] },
  { why: 'an upper bound adds a lease and a heartbeat', seen: [LONG], web: [entry('at-most', 31_700)] },
  { why: 'an upper bound adds more', seen: [LONG], web: [entry('at-most', 31_800)], finds: '31.8 s (at-most)' },
  { why: 'an upper bound says nothing', seen: [LONG], web: [entry('at-most', 900_000)], finds: '900.0 s (at-most)' },
  {
    why: 'both bounds together are too short',
    seen: [LONG],
    web: [entry('at-least', 1), entry('at-most', 1000, 20_000)],
    finds: '1.0 s (at-least, at-most)',
  },
  {
    why: 'a brief outage gets a long upper bound',
    seen: [RESTART],
    web: [entry('at-most', 900_000)],
    finds: '900.0 s',
  },
  {
    why: 'an upper bound spans two outages',
    seen: [RESTART, { ...LONG, from: 12_400 }],
    web: [entry('at-most', 30_000)],
  },
  { why: 'a silent node answered throughout', seen: [], web: [entry('at-most', 1900)] },
  { why: 'an upper bound is invented', seen: [], web: [entry('at-most', 2000)], finds: 'the client did not see' },
])('the comparison if $why', ({ seen = [FAILOVER], web, finds }) => {
  const violations = judgeUptimeReports(seen, { alpha: { web, cache: [], db: [] } });
  expect(violations).toEqual(finds === undefined ? [] : [expect.stringContaining(finds)]);
});

test.each([
  { why: 'may lack the wait for its monitor', ms: 18_600, violations: [] },
  { why: 'may not lack more', ms: 18_500, violations: [expect.stringContaining('18.5 s (at-least)')] },
])('the lower bound for a program $why', ({ ms, violations }) => {
  const reports = { alpha: { web: [], cache: [], db: [entry('at-least', ms)] } };
  expect(judgeUptimeReports([{ ...LONG, service: 'postgresql' }], reports)).toEqual(violations);
});

test.each([
  { why: 'may include the second in which its stop has no effect yet', ms: 31_000, violations: [] },
  { why: 'may not include more', ms: 31_100, violations: [expect.stringContaining('31.1 s (about)')] },
])('the estimate for PostgreSQL $why', ({ ms, violations }) => {
  const reports = { alpha: { web: [], cache: [], db: [entry('about', ms, 9000)] } };
  expect(judgeUptimeReports([{ ...LONG, service: 'postgresql' }], reports)).toEqual(violations);
});
