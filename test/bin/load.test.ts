import { spawnSync } from 'node:child_process';
import { expect, test } from 'vitest';

const run = (script: string, ...flags: string[]): string =>
  spawnSync(process.execPath, [...flags, '-p', `const loader = require('./bin/load.cjs'); ${script}`], {
    encoding: 'utf8',
  }).stdout.trim();

const IS_REJECTED = `loader.scriptOf('daemon', fs.readFileSync(loader.BUNDLES + '/daemon.v8')).cachedDataRejected`;

test('V8 takes the code that the set-up has compiled', () => {
  expect(run(IS_REJECTED)).toBe('false');
});

test('a bundle runs, too, where V8 does not take it', () => {
  expect(run(`[${IS_REJECTED}, typeof loader.load('daemon').startDaemon].join()`, '--no-opt')).toBe('true,function');
});
