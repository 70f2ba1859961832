import { expect, test } from 'vitest';
import type { Period } from '../../../src/simulation/downtime/periods.js';
import { acceptedAgainst } from '../trade-offs.js';
import { experienceOf } from './experience.js';
import type { GroupEvent, GroupHistory, Run, Shape } from './history.js';
import { judgeGroup, type GroupVerdict } from './judge.js';
import { GROUP_TRADE_OFFS, type GroupTradeOffKind } from './trade-offs.js';

/** All times in this file are in seconds. */
const END = 1500;
const period = (from: number, to: number): Period => ({ fromMs: 1000 * from, toMs: 1000 * to });

/** Returns the runs of packages that start and stop together. `stays` maps each arrival to its node, or to null for a stop. */
function ran(packages: string[], stays: Record<number, string | null>): Run[] {
  const entries = Object.entries(stays);
  return entries.flatMap(([from, node], i) => {
    const stay = period(Number(from), Number(entries[i + 1]?.[0] ?? END));
    return node === null ? [] : packages.map((name) => ({ package: name, node, ...stay }));
  });
}

function fails(node: string, from: number, to: number): GroupEvent {
  return { is: 'fails', package: 'app', node, ...period(from, to) };
}

const moved = (name: string, to: string): GroupEvent => ({ is: 'move', packages: [name], to, atMs: 100_000 });
const worse = (kind: Extract<GroupVerdict, { is: 'worse' }>['kind']): GroupVerdict => ({ is: 'worse', kind });
const price = (kind: GroupTradeOffKind): GroupVerdict => ({ is: 'trade-off', kinds: [kind] });

const PAIR = ['db', 'app'];
const STAYS = ran(PAIR, { 0: 'alpha' });
const leavesAt = (at: number): Run[] => [
  ...ran(['db'], { 0: 'alpha', [at]: 'beta' }),
  ...ran(['app'], { 0: 'alpha', 200: null, [at]: 'beta' }),
];
const EVERYWHERE = [fails('alpha', 200, 1300), fails('beta', 200, 1300)];
const hopeless = (database: Record<number, string>): Run[] => [
  ...ran(['db'], database),
  ...ran(['app'], { 0: 'alpha', 200: null, 1300: 'alpha' }),
];
const returnsAt = (at: number): Run[] => [
  ...ran(['db'], { 0: 'alpha', 220: 'beta', [at]: 'alpha' }),
  ...ran(['app'], { 0: 'alpha', 200: null, [at]: 'alpha' }),
];
const appDownUntil = (at: number): Run[] => ran(['app'], { 0: 'alpha', 200: null, [at]: 'alpha' });
const RECOVERS_IN_PLACE = [...ran(['db'], { 0: 'alpha' }), ...appDownUntil(275)];
const leavesThenStartsAt = (at: number): Run[] => [
  ...ran(['db'], { 0: 'alpha', 260: 'beta' }),
  ...ran(['app'], { 0: 'alpha', 200: null, [at]: 'beta' }),
];
const HALTED: GroupEvent = { is: 'halt', package: 'app', ...period(210, 400) };
const HANGS: GroupEvent = { is: 'hangs', package: 'app', node: 'alpha', ...period(200, 1300) };
const APART = [
  ...ran(['fs'], { 0: 'alpha' }),
  ...ran(['db'], { 0: 'alpha', 100: 'beta' }),
  ...ran(['app'], { 0: 'alpha', 100: null }),
];

interface Case {
  why: string;
  shape?: Shape;
  events?: GroupEvent[];
  candidate: Run[];
  reference?: Run[];
  verdict: GroupVerdict;
}

test.each<Case>([
  { why: 'one restart is spare', candidate: ran(PAIR, { 0: 'alpha', 300: 'beta' }), verdict: { is: 'no-worse' } },
  {
    why: 'two restarts are not',
    candidate: ran(PAIR, { 0: 'alpha', 300: 'beta', 400: 'alpha' }),
    verdict: worse('database-restarts'),
  },
  { why: 'the group ends down', candidate: ran(PAIR, { 0: 'alpha', 1490: null }), verdict: worse('down-at-end') },
  {
    why: 'the group leaves a broken node late',
    events: [fails('alpha', 200, 1300)],
    candidate: leavesAt(300),
    reference: leavesAt(216),
    verdict: price('failures-awaited'),
  },
  {
    why: 'the group stays there for far more than a startTimeout',
    events: [fails('alpha', 200, 1300)],
    candidate: leavesAt(330),
    reference: leavesAt(216),
    verdict: worse('longer-outage'),
  },
  {
    why: 'the first start after a halt hangs',
    events: [HANGS, HALTED],
    candidate: leavesAt(570),
    reference: leavesAt(462),
    verdict: price('hung-start-awaited'),
  },
  {
    why: 'a hung start delays the move by far more than a startTimeout',
    events: [HANGS, HALTED],
    candidate: leavesAt(590),
    reference: leavesAt(462),
    verdict: worse('longer-outage'),
  },
  {
    why: 'the first start after a halt fails at once',
    events: [fails('alpha', 200, 1300), HALTED],
    candidate: leavesAt(570),
    reference: leavesAt(462),
    verdict: worse('longer-outage'),
  },
  {
    why: 'the group leaves a node just before its repair',
    events: [fails('alpha', 200, 270)],
    candidate: leavesThenStartsAt(400),
    reference: RECOVERS_IN_PLACE,
    verdict: price('repair-unforeseen'),
  },
  {
    why: 'the application then stays down on the new node',
    events: [fails('alpha', 200, 270)],
    candidate: leavesThenStartsAt(460),
    reference: RECOVERS_IN_PLACE,
    verdict: worse('longer-outage'),
  },
  {
    why: 'a hopeless group moves every ten minutes',
    events: EVERYWHERE,
    candidate: hopeless({ 0: 'alpha', 220: 'beta', 830: 'alpha' }),
    reference: hopeless({ 0: 'alpha' }),
    verdict: price('fails-everywhere'),
  },
  {
    why: 'it moves more often',
    events: EVERYWHERE,
    candidate: hopeless({ 0: 'alpha', 220: 'beta', 400: 'alpha', 600: 'beta', 800: 'alpha' }),
    reference: hopeless({ 0: 'alpha' }),
    verdict: worse('database-restarts'),
  },
  {
    why: 'it restarts in place',
    events: EVERYWHERE,
    candidate: hopeless({ 0: 'alpha', 220: 'alpha', 830: 'alpha' }),
    reference: hopeless({ 0: 'alpha' }),
    verdict: worse('database-restarts'),
  },
  {
    why: 'one of two moves is due to a long warm-up',
    events: [{ is: 'warm-up', lastsMs: 45_000 }],
    candidate: ran(PAIR, { 0: 'alpha', 35: 'beta', 700: 'alpha' }),
    verdict: price('long-warm-up'),
  },
  {
    why: 'the warm-up is short',
    events: [{ is: 'warm-up', lastsMs: 20_000 }],
    candidate: ran(PAIR, { 0: 'alpha', 18: 'beta', 700: 'alpha' }),
    verdict: worse('database-restarts'),
  },
  {
    why: 'a failed application waits beside a working one',
    shape: 'two-dependents',
    events: [fails('alpha', 200, 900)],
    candidate: [...ran(['db', 'job'], { 0: 'alpha' }), ...appDownUntil(910)],
    reference: ran(['db', 'app', 'job'], { 0: 'alpha', 216: 'beta' }),
    verdict: price('working-application-kept'),
  },
  {
    why: 'it stays down after the repair',
    shape: 'two-dependents',
    events: [fails('alpha', 200, 900)],
    candidate: [...ran(['db', 'job'], { 0: 'alpha' }), ...appDownUntil(1000)],
    reference: ran(['db', 'app', 'job'], { 0: 'alpha', 216: 'beta' }),
    verdict: worse('longer-outage'),
  },
  {
    why: 'the operator has separated the dependencies',
    shape: 'two-dependencies',
    events: [moved('db', 'beta')],
    candidate: APART,
    reference: ran(['db', 'fs', 'app'], { 0: 'alpha', 100: 'beta' }),
    verdict: price('dependencies-separated'),
  },
  {
    why: 'baton has separated them',
    shape: 'two-dependencies',
    candidate: APART,
    reference: ran(['db', 'fs', 'app'], { 0: 'alpha', 100: 'beta' }),
    verdict: worse('down-at-end'),
  },
  {
    why: 'the group waits for the ban of a repaired node',
    events: [fails('alpha', 200, 300), fails('beta', 200, 1300)],
    candidate: returnsAt(830),
    reference: returnsAt(310),
    verdict: price('ban-awaited'),
  },
  {
    why: 'it waits beyond the ban',
    events: [fails('alpha', 200, 300), fails('beta', 200, 1300)],
    candidate: returnsAt(900),
    reference: returnsAt(310),
    verdict: worse('longer-outage'),
  },
])('the verdict is $verdict.is if $why', ({ shape = 'pair', events = [], candidate, reference = STAYS, verdict }) => {
  const site = { nodes: ['alpha', 'beta'], nodeTimeoutMs: 3100, startTimeoutMs: 60_000, failback: 'manual' as const };
  const history: GroupHistory = { seed: 1, shape, ...site, endMs: 1000 * END, events };
  const comparison = {
    history,
    candidate: experienceOf(history, candidate),
    reference: experienceOf(history, reference),
  };
  expect(judgeGroup(comparison, acceptedAgainst('staying-put', GROUP_TRADE_OFFS))).toEqual(verdict);
});
