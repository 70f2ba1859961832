import { randomBytes } from 'node:crypto';
import { expect, test } from 'vitest';
import {
  classifyConfigFileOnDisk,
  initialRevisionRecord,
  configTextId,
  selectStartupConfig,
  withLocalClusterKeySetting,
  withRunningConfig,
} from '../../../src/core/configured/revision-record.js';
import { encryptConfigText, decryptConfigText } from '../../../drivers/config-payload.js';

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

test('the revision log lists each revision once and keeps the last 20', () => {
  let record = initialRevisionRecord('1');
  for (let number = 2; number <= 25; number++)
    for (const more of [{ fallback: 'x' }, {}])
      record = withRunningConfig(record, { id: `${number}`, revision: revision(number, `${number}`), ...more });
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
