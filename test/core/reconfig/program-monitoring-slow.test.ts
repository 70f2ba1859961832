/** Changes how a running program is monitored. */

import { expect, test } from 'vitest';
import { addressResource, createChangeFixture, THREE_NODES } from './fixture.js';

const EXEC = { start: '/lab/start', stop: '/lab/stop' };
const MONITORED = { exec: { ...EXEC, monitor: '/lab/monitor' } };
const reporting = (reportsWithin: string): object => ({ exec: EXEC, reportsWithin });

/** Applies `after` to the running program, and returns the node of its package 30 s later. */
async function nodeAfterChange(before: object, after: object): Promise<string | null | undefined> {
  const packagesWith = (program: object): object => ({
    packages: { web: { nodes: THREE_NODES, exclusive: false, resources: [addressResource(100), program] } },
  });
  const fixture = await createChangeFixture({ more: packagesWith(after) }, { cluster: packagesWith(before) });
  // Without a command, the keeper would fall back on the monitor that was configured when the program started.
  const { keeper } = fixture.lab.network.hosts.get('alpha')!;
  const { onRun } = keeper;
  keeper.onRun = (action) => {
    if (action.run.does === 'monitor') expect(action.command).not.toBeNull();
    onRun(action);
  };
  fixture.ask('alpha', 'apply more');
  await fixture.pass(30_000);
  expect(fixture.running()).toEqual(['more', 'more', 'more']);
  return (await fixture.status('alpha')).packages[0]?.node;
}

test.each([
  ['its monitor is removed', MONITORED, { exec: EXEC }],
  ['reportsWithin is removed', reporting('25s'), { exec: EXEC }],
  ['reportsWithin is raised', reporting('25s'), reporting('5m')],
])('a program keeps running when %s', async (_, before, after) => {
  expect(await nodeAfterChange(before, after)).toBe('alpha');
});

test('a silent program fails over at the new deadline when reportsWithin is lowered', async () => {
  expect(await nodeAfterChange(reporting('5m'), reporting('25s'))).toBe('beta');
});
