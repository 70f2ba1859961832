import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { commandOf, INVOCATIONS, UNTIMED_COMMANDS } from './invocations.js';

test('the benchmark of the commands times each command, or gives a reason why it does not', () => {
  const manifest = JSON.parse(readFileSync('oclif.manifest.json', 'utf8')) as { commands: object };
  const commands = Object.keys(manifest.commands).map((id) => id.replace(':', ' '));
  const timed = INVOCATIONS.map((invocation) => commandOf(invocation, commands));
  expect(new Set([...timed, ...Object.values(UNTIMED_COMMANDS).flat()])).toEqual(new Set(commands));
});
