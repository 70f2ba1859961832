import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { suggestCommands } from '../../src/cli/command-suggestions.js';

const { commands } = JSON.parse(readFileSync('oclif.manifest.json', 'utf8')) as {
  commands: Record<string, { id: string; aliases: string[] }>;
};
const KNOWN = Object.values(commands)
  .flatMap(({ id, aliases }) => [id, ...aliases])
  .map((id) => id.replaceAll(':', ' '));

test.each([
  // A word that asks for information never leads to a command that acts, however similar it is.
  ['cluster health', ['status']],
  ['cluster helth', ['status']],
  ['cluster show', ['status']],
  ['cluster list', ['status']],
  ['package status web', ['status', 'why PACKAGE']],
  ['get nodes', ['status', 'why NODE']],
  ['link show', ['links', 'why INTERFACE']],
  ['show config', ['file show', 'file log']],
  ['quorum status', ['status', 'why arbiter']],
  ['addr', ['status', 'why PACKAGE']],
  ['logs', ['events']],
  ['version', ['--version']],
  ['node help', ['node --help']],
  // Typing errors.
  ['stauts', ['status']],
  ['cluster hatl', ['cluster halt']],
  ['pakage move web', ['package move']],
  // The words of other tools, another order, and a missing topic.
  ['resource migrate web', ['package move']],
  ['config validate', ['check']],
  ['halt node beta', ['node halt']],
  ['drain beta', ['node drain']],
  ['stop', ['node halt NODE', 'package halt PACKAGE', 'cluster halt']],
  ['frobnicate', []],
])('"baton %s" suggests %j', (typed, suggestions) => {
  expect(suggestCommands(typed.split(' '), KNOWN)).toEqual(suggestions);
});
