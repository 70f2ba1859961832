/** Tests the conditions under which a node starts a program and releases a package. */

import { expect, test } from 'vitest';
import { ADDRESS, execResource, startProgramLab } from './program-lab.js';

test('R4: a node that loses its lease during one start command does not run the next', async () => {
  // The package has no address, because a missing address would also hold back the next program.
  const it = await startProgramLab({ resources: [execResource('a', { timeout: '5s' }), execResource('b')] });
  await it.strike('program-slow beta web start 1500ms');
  it.lab.startCommand('gamma', ['package', 'move', 'web']);
  await it.wait(300);
  await it.strike('split beta|alpha,gamma');
  await it.wait(1700);
  expect((await it.web('beta')).programs![0]).toMatchObject({ name: 'a', state: 'running' });
  expect(it.commands().filter((command) => command.startsWith('beta'))).toEqual(['beta start a']);
});

test('R5: a node does not release a package while a program is still stopping', async () => {
  const it = await startProgramLab({ resources: [execResource('a', { timeout: '5s' }), ADDRESS] });
  it.commands();
  await it.strike('program-slow alpha web halt 3s');
  it.lab.startCommand('gamma', ['package', 'move', 'web']);
  await it.wait(2500);
  expect(it.holder()).toBeNull();
  expect(it.commands()).toEqual(['alpha halt a']);
  await it.wait(1500);
  expect(it.commands()).toEqual(['beta start a']);
  expect(await it.living()).toEqual([0, 1, 0]);
});
