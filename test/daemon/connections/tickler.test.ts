import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { addressKeyOf } from '../../../drivers/linux/connections/connection-key.js';
import { PagedList } from '../../../src/daemon/connections/paged-list.js';
import { ReceivedLists } from '../../../src/daemon/connections/received-lists.js';
import type { ResetPackage, TicklePhase } from '../../../src/daemon/connections/reset-conditions.js';
import { Tickler } from '../../../src/daemon/connections/tickler.js';
import { manyKeys } from './keys.js';

const WEB: ResetPackage = {
  name: 'web',
  nodes: [],
  burstKeys: [],
  hasProvider: false,
  addresses: ['10.77.0.100'],
  addressKeys: new Set([addressKeyOf('10.77.0.100')]),
};

function setUp(keys: string[], phase: TicklePhase = 'complete', pkg = WEB) {
  const lists = new ReceivedLists();
  const times = new Map<string, number[]>();
  const reports: number[] = [];
  const unsentReports: number[] = [];
  const blocked = new Set<string>();
  const placement = { epoch: '1.1' };
  const tickler = new Tickler(lists, {
    now: () => Date.now(),
    epochOf: () => placement.epoch,
    tickle: (due) => {
      for (const key of due) times.set(key, [...(times.get(key) ?? []), Date.now()]);
      return Promise.resolve({
        sent: due.filter((key) => !blocked.has(key)),
        unsent: due.filter((key) => blocked.has(key)),
      });
    },
    report: (_, count, unsent) => {
      reports.push(count);
      unsentReports.push(unsent);
    },
  });
  const receive = (received: string[], isFinal: boolean): void => {
    const list = new PagedList('web', isFinal);
    for (const key of received) list.see(key);
    for (const page of list.takeDuePages()) lists.store('alpha', page(), isFinal ? 2 : 1);
    tickler.update(new Map([[pkg, phase]]));
  };
  receive(keys, false);
  return { lists, times, reports, unsentReports, blocked, tickler, receive, placement };
}

beforeEach(() => void vi.useFakeTimers({ now: 0 }));
afterEach(() => void vi.useRealTimers());

it('each connection is tickled four times, more than 500 ms apart and in small batches, and then forgotten', async () => {
  const { lists, times, reports } = setUp(manyKeys(1000));
  await vi.runAllTimersAsync();
  expect([times.size, reports, lists.packages()]).toEqual([1000, [1000], []]);
  const perMs = new Map<number, number>();
  for (const all of times.values()) {
    expect(all.slice(1).map((at, i) => at - all[i]! > 500)).toEqual([true, true, true]);
    for (const at of all) perMs.set(at, (perMs.get(at) ?? 0) + 1);
  }
  expect(Math.max(...perMs.values())).toBeLessThan(64);
});

it('a final list that arrives late adds only its new connections, and one event counts them all', async () => {
  const { times, reports, receive } = setUp(manyKeys(10));
  await vi.advanceTimersByTimeAsync(50);
  receive(manyKeys(10, 5), true);
  await vi.runAllTimersAsync();
  expect([[...times.values()].map(({ length }) => length), reports]).toEqual([Array(15).fill(4), [15]]);
});

it.each([
  ['the same takeover', '1.1', [10, 2]],
  ['a later takeover', '1.2', [10, 12]],
])('a list of %s that arrives after the last round leads to the expected counts', async (_, epoch, counts) => {
  const { reports, receive, placement } = setUp(manyKeys(10));
  await vi.advanceTimersByTimeAsync(10_000);
  placement.epoch = epoch;
  receive(manyKeys(12), true);
  await vi.runAllTimersAsync();
  expect(reports).toEqual(counts);
});

it("a listed connection of an address that is not the package's is never tickled", async () => {
  const { times, reports, lists } = setUp(manyKeys(3, 0, '10.77.0.1'));
  await vi.runAllTimersAsync();
  expect([times.size, reports, lists.packages()]).toEqual([0, [], []]);
});

it.each([
  [100, 1, ['web']],
  [700, 2, []],
])('a package that stops after %i ms has had %i rounds, and keeps the lists %j', async (afterMs, rounds, kept) => {
  const { times, tickler, lists } = setUp(manyKeys(1));
  await vi.advanceTimersByTimeAsync(afterMs);
  tickler.update(new Map());
  await vi.runAllTimersAsync();
  expect([[...times.values()].flat().length, lists.packages()]).toEqual([rounds, kept]);
});

it('a tickle counts once it has left, and as unsent only if every round has failed', async () => {
  const keys = manyKeys(5);
  const { reports, unsentReports, blocked } = setUp(keys);
  for (const key of keys.slice(2)) blocked.add(key);
  await vi.advanceTimersByTimeAsync(1000);
  blocked.delete(keys[2]!);
  await vi.runAllTimersAsync();
  expect([reports, unsentReports]).toEqual([
    [2, 1],
    [0, 2],
  ]);
});

it.each(['relayed', 'unconfirmed'] as const)(
  'the phase %s reports nothing, and the rounds begin again after it',
  async (phase) => {
    const { times, reports, tickler, lists } = setUp(manyKeys(1), phase);
    await vi.advanceTimersByTimeAsync(600_000);
    tickler.update(new Map([[WEB, phase]]));
    await vi.runAllTimersAsync();
    expect([[...times.values()].flat().length, reports]).toEqual([4, []]);
    tickler.update(new Map([[WEB, 'complete']]));
    await vi.runAllTimersAsync();
    expect([[...times.values()].flat().length, reports, lists.packages()]).toEqual([8, [1], []]);
  },
);

it("the rounds for a provider's address continue for a minute", async () => {
  const { times, reports } = setUp(manyKeys(1), 'complete', { ...WEB, hasProvider: true });
  await vi.runAllTimersAsync();
  expect([[...times.values()].flat().map((at) => Math.round(at / 1000)), reports]).toEqual([
    [0, 1, 2, 6, 14, 30, 62],
    [1],
  ]);
});
