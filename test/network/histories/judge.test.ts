import { expect, test } from 'vitest';
import { drawHistory } from './history.js';
import { findSilences, findStateChanges, type NodeEvent } from './judge.js';
import { NODES, type NodeName } from './site.js';

const event = (seconds: number, node: NodeName, isConnected: boolean): NodeEvent => ({
  atMs: 1000 * seconds,
  node,
  isConnected,
});

test.each<{ why: string; events: NodeEvent[]; sender?: NodeName; isWrong: boolean }>([
  { why: 'nothing has happened', events: [], isWrong: true },
  { why: 'one owner still has a cable', events: [event(1, 'alpha', false)], isWrong: true },
  { why: 'no owner has a cable', events: [event(1, 'alpha', false), event(1, 'beta', false)], isWrong: false },
  { why: 'each step renews the grace', events: [event(10, 'alpha', true)], isWrong: false },
  { why: 'the sender has no cable', events: [event(1, 'alpha', false)], sender: 'alpha', isWrong: false },
])('that a silence of 20 s is wrong is $isWrong if $why', ({ events, sender, isWrong }) => {
  const series = { name: 'far', owners: NODES, sender, repliesMs: [500, 20_500] };
  expect(findSilences(series, events, 0, 21_000)).toHaveLength(Number(isWrong));
});

test('a silence that lasts until the end is wrong', () => {
  expect(findSilences({ name: 'far', owners: NODES, repliesMs: [1000] }, [], 0, 20_000)).toEqual([
    'far had no reply from 1 s to 20 s',
  ]);
});

test('both a lost and a gained line are changes of the state', () => {
  expect(findStateChanges('beta', new Set(['a', 'b']), new Set(['b', 'c']))).toEqual(['beta lost a', 'beta gained c']);
});

test('a history depends only on its seed, and ends with every cable repaired', () => {
  expect(drawHistory(1, 6)).toEqual(drawHistory(1, 6));
  expect(drawHistory(1, 6)).not.toEqual(drawHistory(2, 6));
  for (let seed = 1; seed <= 50; seed++) {
    const faulty = new Set<string>();
    for (const step of drawHistory(seed, 6).filter((it) => 'nics' in it)) {
      for (const nic of step.nics) faulty[step.does === 'repair' ? 'delete' : 'add'](`${step.node}.${nic}`);
    }
    expect([...faulty]).toEqual([]);
  }
});
