import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { writeChecksums } from '../../packaging/checksums.js';
import { directoryForTest } from '../kit/scoped-directory.js';

test('sha256sum verifies the packages by their names, and detects a damaged one', () => {
  const cwd = directoryForTest('sums');
  const files = ['a.deb', 'b.rpm'].map((name) => join(cwd, name));
  for (const file of files) writeFileSync(file, file);
  const sums = writeChecksums(files);
  writeFileSync(files[1]!, 'damaged');
  const env = { ...process.env, LC_ALL: 'C' };
  expect(spawnSync('sha256sum', ['-c', sums], { cwd, env, encoding: 'utf8' }).stdout).toBe(
    'a.deb: OK\nb.rpm: FAILED\n',
  );
});
