import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect, test } from 'vitest';
import { repeatPathFlags } from '../../src/cli/output/path-flags.js';
import { directoryForTest } from '../kit/scoped-directory.js';

test.each([
  ['For details, run: baton why web', 'For details, run: baton why web @'],
  ['Run on beta: baton plan; baton apply', 'Run on beta: baton plan @; baton apply @'],
  ['run: baton node run beta && baton package start web', 'run: baton node run beta @ && baton package start web @'],
  ['Run `baton why web`. Then run: baton status', 'Run `baton why web @`. Then run: baton status @'],
  ['Use "baton status", or "baton doctor".', 'Use "baton status @", or "baton doctor @".'],
  ['run: baton check --host. To go on', 'run: baton check --host @. To go on'],
  ['run: baton file show > /etc/a.yaml', 'run: baton file show @ > /etc/a.yaml'],
  ["run: baton import 'a; b' --write", "run: baton import 'a; b' --write @"],
  ['run: baton join fd00::1\u001b[22m', 'run: baton join fd00::1 @\u001b[22m'],
  ['run: baton doctor; systemctl start batond', 'run: baton doctor @; systemctl start batond'],
  ['run: baton status --run-dir /other', 'run: baton status --run-dir /other'],
  ['For usage, run: baton status --help', 'For usage, run: baton status --help'],
  ['alpha: baton plan failed', 'alpha: baton plan failed'],
  ['not imported: baton import has no translation', 'not imported: baton import has no translation'],
])('the line %j becomes %j', (line, expected) => {
  const flag = "--run-dir '/my run'";
  expect(repeatPathFlags(['-w', '--run-dir=/my run', 'web'])(line)).toBe(expected.replaceAll('@', flag));
});

test('a default path is not repeated', () => {
  expect(repeatPathFlags(['--config', '/etc/baton/cluster.yaml'])('run: baton apply')).toBe('run: baton apply');
});

test('suggested commands can be pasted into a shell, whatever the path of the file', () => {
  const folder = directoryForTest("it's $here");
  const config = join(folder, 'cluster.yaml');
  const env = { ...process.env, NODE: process.execPath, BATON: resolve('bin/baton.js'), FILE: config };
  const shell = (line: string): string =>
    spawnSync('sh', ['-c', `baton() { "$NODE" "$BATON" "$@" 2>&1; }; ${line}`], { encoding: 'utf8', env }).stdout;

  writeFileSync(config, 'vrrp_instance web { }');
  const [, file] = /run: baton import (.*)\)/.exec(shell('baton check --config "$FILE"'))!;
  expect(shell(`printf %s ${file}`)).toBe(config);

  const nodes = 'nodes: { alpha: { lan: { primary: eth0, address: 10.77.0.1/24 } } }';
  writeFileSync(config, `cluster: shop\nkey: "${folder}/key"\nnets: { lan: { heartbeat: public } }\n${nodes}`);
  const output = shell('baton console --config "$FILE"');
  const [, flags] = /run "baton apply (.*)"/.exec(output) ?? [];
  expect(shell(`printf '%s|' ${flags}`), output).toBe(`--config|${config}|`);
});
