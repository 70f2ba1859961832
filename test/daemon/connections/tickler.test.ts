import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { addressKeyOf } from '../../../drivers/linux/connection-key.js';
import type { ResetPackage } from '../../../src/daemon/connections/reset-conditions.js';
import { PagedList } from '../../../src/daemon/connections/paged-list.js';
import { ReceivedLists } from '../../../src/daemon/connections/received-lists.js';
import { Tickler } from '../../../src/daemon/connections/tickler.js';
import { manyKeys } from './keys.js';

const WEB: ResetPackage = {
  ...{ name: 'web', nodes: [], burstKeys: [] },
  ...{ addresses: ['10.77.0.100'], addressKeys: new Set([addressKeyOf('10.77.0.100')]) },
};

function setUp(keys: string[]) {
  const lists = new ReceivedLists();
  const times = new Map<string, number[]>();
  const reports: number[] = [];
  const placement = { epoch: '1.1' };
  const tickler = new Tickler(lists, {
    now: () => Date.now(),
    epochOf: () => placement.epoch,
    tickle: (due) => due.forEach((key) => times.set(key, [...(times.get(key) ?? []), Date.now()])),
    report: (_, count) => reports.push(count),
  });
  const receive = (received: string[], isFinal: boolean): void => {
    const list = new PagedList('web', isFinal);
    for (const key of received) list.see(key);
    for (const page of list.takeDuePages()) lists.store('alpha', page(), isFinal ? 2 : 1);
    tickler.update([WEB]);
  };
  receive(keys, false);
  return { lists, times, reports, tickler, receive, placement };
}

beforeEach(() => void vi.useFakeTimers({ now: 0 }));
afterEach(() => void vi.useRealTimers());

it('each connection is tickled four times, more than 500 ms apart and in small batches, and then forgotten', () => {
  const { lists, times, reports } = setUp(manyKeys(1000));
  vi.runAllTimers();
  expect([times.size, reports, lists.packages()]).toEqual([1000, [1000], []]);
  const perMs = new Map<number, number>();
  for (const all of times.values()) {
    expect(all.slice(1).map((at, i) => at - all[i]! > 500)).toEqual([true, true, true]);
    for (const at of all) perMs.set(at, (perMs.get(at) ?? 0) + 1);
  }
  expect(Math.max(...perMs.values())).toBeLessThan(64);
});

it('a final list that arrives late adds only its new connections, and one event counts them all', () => {
  const { times, reports, receive } = setUp(manyKeys(10));
  vi.advanceTimersByTime(50);
  receive(manyKeys(10, 5), true);
  vi.runAllTimers();
  expect([[...times.values()].map(({ length }) => length), reports]).toEqual([Array(15).fill(4), [15]]);
});

it.each([
  ['the same takeover', '1.1', [10, 2]],
  ['a later takeover', '1.2', [10, 12]],
])('a list of %s that arrives after the last round leads to the expected counts', (_, epoch, counts) => {
  const { reports, receive, placement } = setUp(manyKeys(10));
  vi.advanceTimersByTime(10_000);
  placement.epoch = epoch;
  receive(manyKeys(12), true);
  vi.runAllTimers();
  expect(reports).toEqual(counts);
});

it("a listed connection of an address that is not the package's is never tickled", () => {
  const { times, reports, lists } = setUp(manyKeys(3, 0, '10.77.0.1'));
  vi.runAllTimers();
  expect([times.size, reports, lists.packages()]).toEqual([0, [], []]);
});

it.each([
  [100, 1, ['web']],
  [700, 2, []],
])('a package that stops after %i ms has had %i rounds, and keeps the lists %j', (afterMs, rounds, kept) => {
  const { times, tickler, lists } = setUp(manyKeys(1));
  vi.advanceTimersByTime(afterMs);
  tickler.update([]);
  vi.runAllTimers();
  expect([[...times.values()].flat().length, lists.packages()]).toEqual([rounds, kept]);
});
