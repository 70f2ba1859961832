import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { expect, test } from 'vitest';
import { asRoot } from '../inside.js';

const MODULE = `${process.cwd()}/dist/drivers/linux/runtime/priority.js`;
const RAISE = `require('${MODULE}').raiseSessionPriority(); fs.readFileSync('/proc/self/autogroup', 'utf8')`;

test.skipIf(!asRoot || !existsSync('/proc/self/autogroup')).each([
  { who: 'batond', line: 'exec "$@"', nice: -20 },
  { who: 'a shell', line: '"$@"; true', nice: 0 },
])('a session that $who leads gets the nice value $nice (needs root)', ({ line, nice }) => {
  const words = ['--wait', 'sh', '-c', line, 'sh', process.execPath, '-p', RAISE];
  expect(spawnSync('setsid', words, { encoding: 'utf8' }).stdout).toContain(`nice ${nice}\n`);
});
