import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { expect, test } from 'vitest';
import { generateShellCompletions } from '../../packaging/completion.js';
import { directoryForSuite } from '../kit/scoped-directory.js';

const scratch = directoryForSuite('aliases');

function baton(words: string): { status: number | null; stdout: string } {
  const env = { ...process.env, BATON_RUN_DIR: scratch, BATON_STATE_DIR: scratch };
  return spawnSync(process.execPath, ['bin/baton.js', ...words.split(' ')], { encoding: 'utf8', env });
}

test.each(['package stop web', 'node standby beta', 'node start beta', 'package move web beta'])(
  'the alias "baton %s" is accepted and tries to contact the daemon',
  (words) => expect(baton(words).status).toBe(3),
);

test('each alias is registered on the right command', () => {
  const manifest = readFileSync('oclif.manifest.json', 'utf8');
  const { commands } = JSON.parse(manifest) as { commands: Record<string, { aliases: string[] }> };
  expect(commands).toMatchObject({
    events: { aliases: ['log'] },
    'cluster:halt': { aliases: ['cluster:stop'] },
    'cluster:run': { aliases: ['cluster:start'] },
    'node:halt': { aliases: ['node:standby', 'node:drain'] },
    'node:run': { aliases: ['node:unstandby', 'node:online', 'node:start'] },
    'package:halt': { aliases: ['package:stop'] },
    'package:move': { aliases: ['package:failover'] },
    'package:reset-failed': { aliases: ['package:cleanup'] },
  });
});

test('help lists rollback, and each alias beside its command', () => {
  expect(baton('--help').stdout).toMatch(/^ {2}rollback /m);
  const { stdout } = baton('node --help');
  expect(stdout).toMatch(/^ {2}node halt \(standby, drain\) /m);
  expect(stdout).not.toMatch(/^ {2}node standby /m);
});

test('shell completion offers the aliases and the filters', () => {
  const { bash, zsh } = generateShellCompletions(resolve('.'), scratch);
  expect(bash).toMatch(/^package:stop .*--dry-run/m);
  expect(bash).toMatch(/^events .*--since --package/m);
  expect(zsh).toContain('"standby[');
});
