/** Checks that a slow reader receives the complete output of a command that has already failed. */

import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { directoryForTest } from '../kit/scoped-directory.js';

const baton = fileURLToPath(new URL('../../bin/baton.js', import.meta.url));

/** This name makes the output larger than a pipe buffer (64 kB). */
const NAME = 'x'.repeat(1000);

test.each(['--json', '--no-color'])(
  'a slow reader receives all 50 long errors of baton check with %s',
  (flag) => {
    const folder = directoryForTest('pipe');
    const file = join(folder, 'c.yaml');
    writeFileSync(file, Array.from({ length: 60 }, (_, i) => `${NAME}${i}: 1\n`).join(''));
    const from = flag === '--json' ? '' : '2>&1 >/dev/null';
    const words = ['check', file, ...(flag === '--json' ? [flag] : [])];
    const line = `set -o pipefail; "$0" "$@" ${from} | (sleep 2; cat)`;
    const { status, stdout } = spawnSync('bash', ['-c', line, process.execPath, baton, ...words], { encoding: 'utf8' });
    expect(status).toBe(2);
    let text = stdout;
    if (flag === '--json') text = (JSON.parse(text) as { error: { message: string } }).error.message;
    expect(text.length).toBeGreaterThan(80_000);
    expect(text.trimEnd()).toMatch(/and 14 more$/);
  },
  60_000,
);
