/** Changes how a running program is monitored. */

import { expect, test } from 'vitest';
import { addressResource, createChangeFixture, THREE_NODES } from './fixture.js';

const EXEC = { start: '/lab/start', stop: '/lab/stop' };
const MONITORED = { exec: { ...EXEC, monitor: '/lab/monitor' } };
const reporting = (reportsWithin: string): object => ({ exec: EXEC, reportsWithin });

const packagesWith = (program: object): object => ({
  packages: { web: { nodes: THREE_NODES, exclusive: false, resources: [addressResource(100), program] } },
});

/** Applies `after` to the running program, and returns the node of its package 30 s later. */
async function nodeAfterChange(before: object, after: object): Promise<string | null | undefined> {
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

interface Trial {
  why: string;
  /** The changed keys of `exec`. */
  after: object;
  /** The fault of the monitor from the moment of the change, and for how long it lasts. */
  fault?: string;
  faultMs?: number;
  isKept: boolean;
}

const exec = (keys: object): object => ({ exec: { ...MONITORED.exec, ...keys } });
const RARELY = exec({ every: '1h' });
const NEW_START = { start: '/lab/other' };
const FAILS = 'program-fail alpha web monitor 1';

test.each<Trial>([
  { why: 'a new start command whose monitor passes', after: { ...NEW_START, every: '1h' }, isKept: true },
  { why: 'a new start command whose monitor fails', after: NEW_START, fault: FAILS, isKept: false },
  {
    why: 'the same with a rare monitor',
    after: { ...NEW_START, every: '1h', timeout: '20s' },
    fault: FAILS,
    isKept: false,
  },
  { why: 'a new monitor that fails', after: { monitor: '/lab/other' }, fault: FAILS, isKept: false },
  {
    why: 'a monitor that hangs',
    after: { ...NEW_START, timeout: '5s' },
    fault: 'program-hang alpha web monitor',
    isKept: false,
  },
  {
    why: 'a program that needs time to become ready',
    after: { ...NEW_START, every: '1h' },
    fault: FAILS,
    faultMs: 15_000,
    isKept: true,
  },
])(
  'the probation period waits for the first monitor of $why (rule F6)',
  async ({ after, fault, faultMs = 45_000, isKept }) => {
    const fixture = await createChangeFixture({ more: packagesWith(exec(after)) }, { cluster: packagesWith(RARELY) });
    if (fault) await fixture.inflict(fault);
    fixture.ask('alpha', 'apply more');
    await fixture.pass(faultMs);
    if (fault) await fixture.heal(fault);
    await fixture.pass(15_000);
    const { file, packages } = await fixture.status('beta');
    expect(file).toMatchObject(isKept ? { number: 2, state: 'settled' } : { number: 3, cause: 'went-back' });
    expect(packages[0]).toMatchObject({ state: 'running', ...(isKept && { node: 'alpha' }) });
  },
);

test('an unchanged program that is already broken does not roll back the change of another package', async () => {
  const web = { nodes: THREE_NODES, exclusive: false, resources: [addressResource(100), exec({ every: '20s' })] };
  const withMail = (...hosts: number[]): object => ({
    packages: { web, mail: { nodes: THREE_NODES, resources: hosts.map((it) => addressResource(it)) } },
  });
  const fixture = await createChangeFixture({ more: withMail(110, 111) }, { cluster: withMail(110) });
  await fixture.inflict(FAILS);
  fixture.ask('alpha', 'apply more');
  await fixture.pass(60_000);
  expect((await fixture.status('beta')).file).toMatchObject({ number: 2, state: 'settled' });
});
