import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';

const { engines } = JSON.parse(readFileSync('package.json', 'utf8')) as { engines: { node: string } };
const REQUIRED = Number(engines.node.replace('>=', ''));

function runOnNode(major: number, command: string) {
  const pretend = `data:text/javascript,Object.defineProperty(process.versions, 'node', { value: '${major}.1.0' })`;
  return spawnSync(process.execPath, ['--import', pretend, ...command.split(' ')], {
    encoding: 'utf8',
    timeout: 60_000,
  });
}

test.each([
  'bin/baton.js status',
  'bin/baton.js daemon --config /nonexistent',
  'bin/baton.js arbiter serve --help',
  'bin/baton.js check /nonexistent',
  'bin/setup.mjs --install',
])('on an older Node, %s names the version that package.json requires, and does nothing else', (command) => {
  expect(runOnNode(REQUIRED - 1, command)).toMatchObject({
    status: 1,
    stdout: '',
    stderr: expect.stringMatching(
      `^baton needs Node.js ${REQUIRED} or newer, .* version ${REQUIRED - 1}.1.0.*\n$`,
    ) as string,
  });
});

test.each([REQUIRED, REQUIRED + 1])('baton runs on Node %d without a warning', (major) => {
  expect(runOnNode(major, 'bin/baton.js scenario list')).toMatchObject({ status: 0, stderr: '' });
});
