/** Tests that input which was not meant for baton neither becomes an argument nor runs a command. */

import { spawnSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { directoryForTest } from '../kit/scoped-directory.js';

/**
 * Parses a command line that has only the required arguments, for every command, and prints whether the parser touched standard input.
 * oclif waits only 10 ms for input, so a test that looks for consumed input could pass by luck.
 */
const PARSE_EVERY_COMMAND = `
  import { Config, settings } from '@oclif/core';
  settings.enableAutoTranspile = false;
  const config = await Config.load({ root: process.cwd(), userPlugins: false });
  let wasRead;
  Object.defineProperty(process, 'stdin', { get: () => ((wasRead = true), { isTTY: true }) });
  async function readsInput(command, argv) {
    const Command = await command.load();
    wasRead = false;
    await new Command(argv, config).parse(Command).catch(() => {});
    return wasRead;
  }
  const optional = {};
  for (const command of config.commands) {
    const required = Object.values(command.args).filter((it) => it.required);
    optional[command.id] = await readsInput(command, required.map((it) => it.options?.[0] ?? 'x'));
  }
  console.log(JSON.stringify({ optional, required: await readsInput(config.findCommand('why'), []) }));`;

test('no command takes an optional argument from standard input', () => {
  const run = spawnSync(process.execPath, ['--input-type=module', '-e', PARSE_EVERY_COMMAND], { encoding: 'utf8' });
  expect(run.status, run.stderr).toBe(0);
  const { optional, required } = JSON.parse(run.stdout) as { optional: Record<string, boolean>; required: boolean };
  expect(Object.keys(optional)).toEqual(expect.arrayContaining(['apply', 'link:lock', 'help', 'autocomplete']));
  expect(Object.keys(optional).filter((id) => optional[id])).toEqual([]);
  expect(required, 'a required argument can still be piped in').toBe(true);
}, 60_000);

test('an unknown command in a terminal asks nothing, and runs nothing', () => {
  const env = { ...process.env, BATON_RUN_DIR: directoryForTest('unknown') };
  const args = ['-qec', `${process.execPath} bin/baton.js cluster health`, '/dev/null'];
  const { status, stdout } = spawnSync('script', args, { encoding: 'utf8', env, input: '\n' });
  expect(stdout).toMatch(/cluster health is not a baton command.*\s+baton status\s/);
  expect(stdout).not.toContain('halt');
  expect(status).toBe(2);
}, 60_000);

test.each(['import', 'why', 'package move'])(
  '"%s" neither takes several piped lines as its argument nor repeats them',
  (words) => {
    const env = { ...process.env, BATON_RUN_DIR: directoryForTest('piped') };
    const input = 'authentication {\n  auth_pass secret\n}\n';
    // On a busy machine, oclif's 10 ms can pass before it has read the pipe. It then reports a missing argument.
    let run;
    let attempts = 0;
    do {
      run = spawnSync('sh', ['-c', `cat | ${process.execPath} bin/baton.js ${words}`], {
        encoding: 'utf8',
        env,
        input,
      });
      expect(run.stdout + run.stderr).not.toContain('secret');
      expect(run.status).toBe(2);
    } while (/ needs [A-Z]/.test(run.stderr) && ++attempts < 50);
    expect(run.stderr).toContain('standard input has several lines');
  },
);

test.each([
  ['cluster stop', true],
  ['cluster stop --yes', false],
  ['cluster halt', false],
])(
  'on a terminal, "%s" warns and waits: %s',
  (words, waits) => {
    const env = { ...process.env, BATON_RUN_DIR: directoryForTest('stop') };
    const args = ['-qec', `${process.execPath} bin/baton.js ${words}`, '/dev/null'];
    const { stdout } = spawnSync('script', args, { encoding: 'utf8', env });
    expect(stdout.includes('baton node halt')).toBe(waits);
    expect(stdout, 'the request is sent in the end').toContain('batond');
  },
  60_000,
);
