/** Tests the sender's and the receiver's side of a connection list together. */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  decodeEntries,
  encodeEntries,
  PAGE_BYTES_MAX,
  PAGES_MAX,
  SHARED_CONNECTIONS_MAX,
  type ListPage,
} from '../../../src/daemon/connections/list-datagram.js';
import { PagedList } from '../../../src/daemon/connections/paged-list.js';
import { ReceivedLists, STORED_BYTES_MAX } from '../../../src/daemon/connections/received-lists.js';
import { manyKeys, nthKey } from './keys.js';

function relist(list: PagedList, keys: readonly string[]): ListPage[] {
  for (const key of keys) list.see(key);
  list.endListing();
  return list.takeDuePages().map((page) => page());
}

const stored = (lists: ReceivedLists): string[] =>
  lists
    .pagesOf('web')
    .flatMap(({ entries }) => decodeEntries(entries))
    .sort();

const pageOf = (keys: string[], more: Partial<ListPage> = {}): ListPage => ({
  package: 'web',
  isFinal: false,
  index: 0,
  count: 1,
  entries: encodeEntries(keys),
  ...more,
});

describe('a shared list', () => {
  it('sends a changed page twice, and the other pages not at all', () => {
    const list = new PagedList('web', false);
    const indexes = (keys: string[]): number[] => relist(list, keys).map(({ index }) => index);
    const keys = manyKeys(200);
    expect([indexes(keys), indexes(keys), indexes(keys)]).toEqual([[0, 1, 2], [0, 1, 2], []]);
    const fewer = keys.filter((_, i) => i !== 100);
    expect([indexes(fewer), indexes(fewer), indexes(fewer)]).toEqual([[1], [1], []]);
  });

  it('falls silent once its last connection has closed', () => {
    const list = new PagedList('web', false);
    for (const keys of [manyKeys(200), [], []]) relist(list, keys);
    list.repeat();
    expect(relist(list, [])).toEqual([]);
  });

  it('holds the greatest number of IPv6 connections', () => {
    const list = new PagedList('web', false);
    expect(relist(list, manyKeys(SHARED_CONNECTIONS_MAX, 0, 'fd77::100')).length).toBeLessThanOrEqual(PAGES_MAX);
    expect([list.size, list.see(nthKey(1), false)]).toEqual([SHARED_CONNECTIONS_MAX, 'refused']);
  });

  it('reaches the receiver completely after any changes, losses and reordering', async () => {
    const pool = manyKeys(150).flatMap((key, i) => [key, nthKey(i, 'fd77::100')]);
    const round = fc.record({ keys: fc.subarray(pool), lost: fc.nat(255), isLate: fc.boolean() });
    await fc.assert(
      fc.property(fc.array(round, { maxLength: 6 }), fc.subarray(pool, { minLength: 1 }), (rounds, last) => {
        const [list, received] = [new PagedList('web', false), new ReceivedLists()];
        const late: [ListPage, number][] = [];
        let order = 0;
        for (const { keys, lost, isLate } of rounds) {
          for (const page of relist(list, keys)) {
            expect(page.entries.length).toBeLessThanOrEqual(PAGE_BYTES_MAX);
            if (isLate) late.push([page, ++order]);
            else if (((lost >> page.index) & 1) === 0) received.store('alpha', page, ++order);
          }
        }
        list.repeat();
        for (const page of relist(list, last)) received.store('alpha', page, ++order);
        for (const [page, at] of late) received.store('alpha', page, at);
        expect(stored(received)).toEqual([...last].sort());
      }),
    );
  });
});

describe('the received lists', () => {
  it('keep a final list beside the regular one, until its node serves the package again', () => {
    const lists = new ReceivedLists();
    lists.store('alpha', pageOf([nthKey(1)]), 1);
    lists.store('alpha', pageOf([nthKey(2)], { isFinal: true }), 2);
    expect(stored(lists)).toEqual([nthKey(1), nthKey(2)]);
    lists.store('alpha', pageOf([nthKey(3)]), 3);
    expect(stored(lists)).toEqual([nthKey(3)]);
  });

  it('refuse pages beyond their memory limit, and have room again after a discard', () => {
    const lists = new ReceivedLists();
    const full = pageOf(manyKeys(84), { count: PAGES_MAX });
    const fill = (source: string): number =>
      Array.from({ length: PAGES_MAX }, (_, index) => lists.store(source, { ...full, index }, index)).filter(Boolean)
        .length;
    const accepted = ['a', 'b', 'c', 'd'].map(fill);
    expect([accepted[0], accepted[3]]).toEqual([PAGES_MAX, 0]);
    expect(lists.pagesOf('web').length * full.entries.length).toBeLessThan(STORED_BYTES_MAX);
    lists.discard('web', ({ source }) => source === 'a');
    expect(fill('e')).toBe(PAGES_MAX);
  });
});
