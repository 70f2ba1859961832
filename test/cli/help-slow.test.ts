import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { COMMAND_GROUPS, FIRST_COMMANDS, groupCommands } from '../../src/cli/command-groups.js';

const manifest = JSON.parse(readFileSync('oclif.manifest.json', 'utf8')) as {
  commands: Record<string, { id: string }>;
};
const commands = Object.values(manifest.commands);

function baton(...args: string[]): string {
  const env = { ...process.env, FORCE_COLOR: '0' };
  return execFileSync(process.execPath, ['bin/baton.js', ...args], { encoding: 'utf8', env });
}

const entriesOf = (help: string): string[] => [...help.matchAll(/^ {2}(\S.*?) {2,}\S/gm)].map((it) => it[1]!);

test('every way to ask for help prints thirteen commands, within 80 columns', () => {
  const help = baton('--help');
  expect(entriesOf(help)).toHaveLength(13);
  expect(help).toContain('baton --help --all');
  expect(help.split('\n').filter((line) => line.length > 80)).toEqual([]);
  for (const args of [
    [],
    ['-h'],
    ['help'],
    ['help', '--help'],
    ['--help', '--run-dir', '/run'],
    ['--json', '--help'],
  ]) {
    expect(baton(...args), args.join(' ')).toBe(help);
  }
});

test('--all lists every command by task, within 80 columns', () => {
  const help = baton('--help', '--all');
  expect(entriesOf(help)).toEqual(COMMAND_GROUPS.flatMap(({ entries }) => Object.keys(entries)));
  expect(help.split('\n').filter((line) => line.length > 80)).toEqual([]);
  for (const args of [
    ['help', '--all'],
    ['-h', '--all'],
    ['--all', '--help'],
  ]) {
    expect(baton(...args), args.join(' ')).toBe(help);
  }
});

test('"baton help" with a command prints the help of that command', () => {
  for (const help of ['help', '--help']) expect(baton(help, 'status')).toContain('--watch');
});

test('the usage line of a command with overlapping exclusive flags has no empty alternative', () => {
  expect(baton('apply', '--help')).not.toMatch(/\|\s+[|\]]/);
});

test('every command is in exactly one group', () => {
  expect(groupCommands(commands).flatMap((group) => group.commands)).toHaveLength(commands.length);
  expect(() => groupCommands([{ id: 'frob' }])).toThrow('frob has no entry');
});

test('the help lists only commands that exist', () => {
  const names = commands.flatMap(({ id }) => [id.replace(':', ' '), id.replace(/:.*/, ' ...')]);
  const listed = [...FIRST_COMMANDS, ...COMMAND_GROUPS].flatMap(({ entries }) => Object.keys(entries));
  expect(listed.filter((name) => !names.includes(name))).toEqual([]);
});
