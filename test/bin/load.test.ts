import { spawnSync } from 'node:child_process';
import { expect, test } from 'vitest';

const run = (script: string, ...flags: string[]): string =>
  spawnSync(process.execPath, [...flags, '-p', `const loader = require('./bin/load.cjs'); ${script}`], {
    encoding: 'utf8',
  }).stdout.trim();

const IS_REJECTED = `loader.scriptOf('daemon', fs.readFileSync(loader.codeCachePath('daemon'))).cachedDataRejected`;

test('V8 accepts the code cache that the setup script compiled', () => {
  expect(run(IS_REJECTED)).toBe('false');
});

test('a bundle still loads when V8 rejects its code cache', () => {
  expect(run(`[${IS_REJECTED}, typeof loader.load('daemon').startDaemon].join()`, '--no-opt')).toBe('true,function');
});

test('the code cache of another architecture is not read', () => {
  const hasCache = `fs.existsSync(loader.codeCachePath('daemon'))`;
  const elsewhere = `Object.defineProperty(process, 'arch', { value: 'riscv64' })`;
  expect(run(`[${hasCache}, ${elsewhere} && ${hasCache}, typeof loader.load('daemon').startDaemon].join()`)).toBe(
    'true,false,function',
  );
});
