import { randomBytes } from 'node:crypto';
import { expect, test } from 'vitest';
import { encryptConfigText, decryptConfigText } from '../../../drivers/config-payload.js';
import {
  classifyConfigFileOnDisk,
  initialRevisionRecord,
  configTextId,
  selectStartupConfig,
  withLocalClusterKeySetting,
  rollbackOfText,
  withRollbackFromLog,
  withRunningConfig,
  type RevisionRecord,
} from '../../../src/base/configured/revision-record.js';

const revision = (number: number, id: string) => ({ number, since: { term: 1, revision: number }, id });
const onProbation = withRunningConfig(initialRevisionRecord('old'), {
  id: 'new',
  revision: revision(2, 'new'),
  fallback: 'old',
});
const rolledBack = withRunningConfig(onProbation, { id: 'old', revision: revision(3, 'old') });

test('the key path does not affect the configuration ID, and a node keeps its own path in a received file', () => {
  const [own, sent] = ['cluster: a\nkey: /own/$& # here\n', 'cluster: b\nkey: /sent\n'];
  expect(withLocalClusterKeySetting(own, sent)).toBe('cluster: b\nkey: /own/$& # here\n');
  expect(configTextId(withLocalClusterKeySetting(own, sent))).toBe(configTextId(sent));
  expect(configTextId(own)).not.toBe(configTextId(sent));
});

test.each([
  ['the current revision', onProbation, 'new', 'in-force', { id: 'new' }],
  ['a file that was not replaced yet', onProbation, 'old', 'old', { id: 'new', fallback: 'old' }],
  ['a manual edit', onProbation, 'mine', 'edited', { id: 'mine', departs: 'edited' }],
  ['a revision that the cluster rolled back', rolledBack, 'new', 'edited', { id: 'old' }],
])(
  'a starting daemon chooses the right configuration when the file on disk is %s',
  (_, record, diskId, state, runs) => {
    expect(classifyConfigFileOnDisk(record, diskId)).toBe(state);
    expect(selectStartupConfig(record, diskId)).toMatchObject(runs);
  },
);

const TRIED = configTextId('tried');
const APPLIED = { by: 'alpha', cause: 'applied' } as const;
const attempt = (record: RevisionRecord, number: number) =>
  withRunningConfig(record, { id: TRIED, revision: revision(number, TRIED), fallback: 'old', origin: APPLIED });
const settle = (record: RevisionRecord, number: number, id: string) =>
  withRunningConfig(record, { id, revision: revision(number, id), origin: APPLIED });
const fail = (record: RevisionRecord, number: number, why: string) =>
  withRunningConfig(record, {
    id: 'old',
    revision: revision(number, 'old'),
    origin: { by: 'alpha', cause: 'went-back', why },
  });
const failedOnce = fail(attempt(initialRevisionRecord('old'), 2), 3, 'web failed');
const passedLater = settle(settle(attempt(failedOnce, 4), 4, TRIED), 5, 'other');

test('a file that was rolled back is ignored only until it passes a probation', () => {
  expect(selectStartupConfig(settle(failedOnce, 4, 'other'), TRIED).id).toBe('other');
  expect(selectStartupConfig(passedLater, TRIED).id).toBe(TRIED);
  const ownCopy = { ...failedOnce, rejected: 'copy', rejectedEquals: TRIED };
  expect(selectStartupConfig(settle(attempt(ownCopy, 4), 4, TRIED), 'copy').id).toBe('copy');
});

test('the record names the latest rollback of a file, and none for another file', () => {
  const failedTwice = fail(attempt(failedOnce, 4), 5, 'db failed');
  expect(rollbackOfText(failedTwice, 'tried')).toEqual({ rollback: { revision: 4, why: 'db failed' } });
  expect(rollbackOfText(failedTwice, 'edited')).toEqual({});
  const alone = withRunningConfig(attempt(failedOnce, 4), {
    id: 'old',
    revision: revision(4, TRIED),
    departs: 'went-back',
  });
  expect(alone.rollback?.why).toContain('coordinator');
});

test('the log completes a record of version 0.7.0', () => {
  const { rollback: _, ...released } = failedOnce;
  expect(withRollbackFromLog(released)).toEqual(failedOnce);
  expect(withRollbackFromLog({ ...passedLater, rejected: TRIED })).toEqual(passedLater);
});

test('the revision log lists each revision once and keeps the last 20', () => {
  let record = initialRevisionRecord('1');
  for (let number = 2; number <= 25; number++) {
    for (const more of [{ fallback: 'x' }, {}]) {
      record = withRunningConfig(record, { id: `${number}`, revision: revision(number, `${number}`), ...more });
    }
  }
  expect(record.log.map(({ number }) => number)).toEqual(Array.from({ length: 20 }, (_, i) => i + 6));
});

test('a configuration payload decrypts only with its key, also during a key rotation, and not when damaged', () => {
  const [older, newer] = [randomBytes(32), randomBytes(32)];
  const payload = encryptConfigText('password: größer', [older, newer]);
  expect([[older], [newer, older], [newer]].map((keys) => decryptConfigText(payload, keys))).toEqual([
    'password: größer',
    'password: größer',
    null,
  ]);
  expect([payload.slice(1), ''].map((damaged) => decryptConfigText(damaged, [older]))).toEqual([null, null]);
});
