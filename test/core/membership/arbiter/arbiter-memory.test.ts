/**
 * Tests rule A6 for an etcd arbiter: a node that has seen newer data rejects an arbiter that was restored from an older
 * backup.
 */

import { describe, expect, it } from 'vitest';
import { snapshotArbiter, describeArbiterRollback } from '../../../../src/core/membership/arbiter/arbiter-memory.js';
import type { ArbiterRegisterResponse } from '../../../../src/core/membership/arbiter/arbiter-record.js';

type Shown = Extract<ArbiterRegisterResponse, { outcome: 'done' | 'refused' }>;
interface Changes {
  storageId?: string;
  term?: number;
  beat?: number;
  revision?: number;
  stamp?: Shown['stamp'];
}

const STAMP = { created: '7', modified: '10' };

function shown({ storageId = 'aa', term = 4, beat = 9, revision = 2, stamp: token = STAMP }: Changes = {}): Shown {
  const clusterState = { version: { term: 3, revision } } as Shown['record']['document'];
  return { outcome: 'done', stamp: token, record: { storageId, term, beat, votedFor: null, document: clusterState } };
}

describe('A6: an arbiter whose data has been rolled back', () => {
  it.each<[string, Changes, RegExp | null]>([
    ['accepts an unchanged record', {}, null],
    ['accepts a higher write counter', { beat: 10, stamp: { created: '7', modified: '11' } }, null],
    ['accepts a later term', { term: 5 }, null],
    ['detects an earlier term', { term: 3 }, /term went back from 4 to 3/],
    ['detects an older cluster state', { revision: 1 }, /cluster state went back from version 3.2 to 3.1/],
    ['detects a lower write counter', { beat: 8 }, /write counter went back from 9 to 8/],
    ['detects a lower etcd revision', { stamp: { created: '7', modified: '9' } }, /revision went back from 10 to 9/],
    [
      'detects a lower write counter even if the etcd revision has advanced since the restore',
      { beat: 8, stamp: { created: '7', modified: '99' } },
      /write counter went back/,
    ],
    [
      'accepts a new arbiter with a different storage ID',
      { storageId: 'bb', term: 0, beat: 0, stamp: { created: '1', modified: '1' } },
      null,
    ],
  ])('the check for an arbiter whose data has reverted to an older version %s', (_, changes, told) => {
    const found = describeArbiterRollback(snapshotArbiter(shown()), shown(changes));
    if (told === null) expect(found).toBeNull();
    else expect(found).toMatch(told);
  });

  it("a node that has never read the arbiter cannot detect that the arbiter's data has reverted to an older version", () => {
    expect(describeArbiterRollback(null, shown({ term: 0, beat: 0 }))).toBeNull();
  });
});
