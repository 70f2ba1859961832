import { randomBytes } from 'node:crypto';
import { expect, test } from 'vitest';
import { diskState, firstRecord, idOf, startingFile, withKeyOf, withRunning } from '../../src/daemon/file-record.js';
import { pack, unpack } from '../../src/daemon/parcel.js';

const revision = (number: number, id: string) => ({ number, since: { term: 1, revision: number }, id });
const onTrial = withRunning(firstRecord('old'), { id: 'new', revision: revision(2, 'new'), fallback: 'old' });
const wentBack = withRunning(onTrial, { id: 'old', revision: revision(3, 'old') });

test('where a node has its key changes no id, and stays in its file', () => {
  const [own, sent] = ['cluster: a\nkey: /own/$& # here\n', 'cluster: b\nkey: /sent\n'];
  expect(withKeyOf(own, sent)).toBe('cluster: b\nkey: /own/$& # here\n');
  expect(idOf(withKeyOf(own, sent))).toBe(idOf(sent));
  expect(idOf(own)).not.toBe(idOf(sent));
});

test.each([
  ['the revision', onTrial, 'new', 'in-force', { id: 'new' }],
  ['a file that was not replaced yet', onTrial, 'old', 'old', { id: 'new', fallback: 'old' }],
  ['an edit', onTrial, 'mine', 'edited', { id: 'mine', departs: 'edited' }],
  ['an edit that the cluster has tried and given up', wentBack, 'new', 'edited', { id: 'old' }],
])('a daemon that finds %s on its disk', (_, record, diskId, state, runs) => {
  expect(diskState(record, diskId)).toBe(state);
  expect(startingFile(record, diskId)).toMatchObject(runs);
});

test('the log has each revision once, and the last 20', () => {
  let record = firstRecord('1');
  for (let number = 2; number <= 25; number++)
    for (const more of [{ fallback: 'x' }, {}])
      record = withRunning(record, { id: `${number}`, revision: revision(number, `${number}`), ...more });
  expect(record.log.map(({ number }) => number)).toEqual(Array.from({ length: 20 }, (_, i) => i + 6));
});

test('a parcel opens under either key of a rotation, under no other, and not when it is damaged', () => {
  const [older, newer] = [randomBytes(32), randomBytes(32)];
  const parcel = pack('password: größer', [older, newer]);
  expect([[older], [newer, older], [newer]].map((keys) => unpack(parcel, keys))).toEqual([
    'password: größer',
    'password: größer',
    null,
  ]);
  expect([parcel.slice(1), ''].map((damaged) => unpack(damaged, [older]))).toEqual([null, null]);
});
