import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { directoryForTest } from '../../kit/scoped-directory.js';
import { UsageError } from '../bench.js';
import { duelCases } from './cases.js';
import type { Round } from './client.js';
import type { Contender } from './contenders.js';
import { observeStep, type Play } from './play.js';
import { comparePlays } from './report.js';
import { DuelResults } from './results.js';

const playOf = (contender: Contender, served: boolean[]): Play => ({
  case: 'power-alpha',
  contender,
  steps: served.map((serves, i) => ({ name: `step ${i}`, serves, downMs: 0, twoHoldersMs: 0 })),
});

test('the cases are distinct, and repair their faults in the order in which they struck', () => {
  const steps = new Map(duelCases().map((it) => [it.name, it.steps.map(({ name }) => name)]));
  expect(steps.size).toBe(183);
  expect(steps.get('hang-beta,stop-alpha')).toEqual([
    'hang-beta',
    'stop-alpha',
    'repair hang-beta',
    'repair stop-alpha',
  ]);
});

test.each([
  [0, 0, true, 0, 5500],
  [5000, 6000, true, 1000, 9000],
  [0, 11_000, true, 11_000, 14_000],
  [0, Infinity, false, 11_500, 11_500],
])(
  'a step with an outage from %d to %d ms ends once its outcome is certain',
  async (begin, end, serves, downMs, endsAt) => {
    let now = 0;
    const nextRound = (): Promise<Round> => {
      const from = now;
      now += 500;
      const holders = from < 1000 ? ['alpha', 'beta'] : ['beta', 'beta'];
      return Promise.resolve({ from, to: now, isAnswered: from < begin || from >= end, holders });
    };
    expect(await observeStep(nextRound, 0)).toEqual({ serves, downMs, twoHoldersMs: 1000 });
    expect(now).toBe(endsAt);
  },
);

test.each([
  ['won', [true, true]],
  ['level', [false, true]],
  ['lost', [true, false]],
])('against a keepalived that serves only in the second step, a case is %s with %j', (verdict, served) => {
  expect(comparePlays([playOf('baton', served), playOf('keepalived', [false, true])])).toMatchObject([
    { won: [], level: [], lost: [], [verdict]: [{ case: 'power-alpha' }] },
  ]);
});

test('a later run finds the newest stored play, and refuses another format', () => {
  const folder = directoryForTest('duel');
  const path = join(folder, 'results');
  for (const serves of [false, true]) new DuelResults(path).add(playOf('baton', [serves]));
  expect(new DuelResults(path).find('power-alpha', 'baton')).toEqual(playOf('baton', [true]));
  expect(new DuelResults(path).find('power-alpha', 'keepalived')).toBeUndefined();
  appendFileSync(path, '{"format":2}\n');
  expect(() => new DuelResults(path)).toThrow(UsageError);
});
