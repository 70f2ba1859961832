import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { beforeEach, expect, test, vi } from 'vitest';
import { HOOK_STATES, type Hook, type HookState } from '../../../src/base/model/hook.js';
import type { JournalEntry } from '../../../src/core/status.js';
import { HookRecords } from '../../../src/daemon/hooks/hook-records.js';
import { HookRunner, WAITING_MAX } from '../../../src/daemon/hooks/hook-runner.js';
import { directoryForTest } from '../../kit/scoped-directory.js';

const PATIENCE_MS = 20_000;
let folder: string;
let events: Omit<JournalEntry, 'at'>[];

beforeEach(() => {
  folder = directoryForTest('hooks');
  events = [];
});

const told = (): string[] =>
  existsSync(`${folder}/told`) ? readFileSync(`${folder}/told`, 'utf8').trim().split('\n') : [];
const untilTold = (count: number) => vi.waitFor(() => expect(told()).toHaveLength(count), PATIENCE_MS);
const hook = (script: string, more: Partial<Hook> = {}): Hook => ({
  on: [...HOOK_STATES],
  command: ['/bin/sh', '-c', `cd ${folder}; ${script}`, 'sh'],
  timeoutMs: PATIENCE_MS,
  ...more,
});
const TELL = 'echo $BATON_STATE >> told';

function startRunner(owner = 'boot 1', packages = new Map([['web', true]])) {
  const records = new HookRecords(folder, owner, (error) => expect.fail(error.message));
  const runner = new HookRunner(records, (entry) => events.push(entry));
  for (const removal of records.load(packages).removals) runner.add(removal);
  const enter = (state: HookState, hooks: Hook[]): void =>
    runner.add({ package: 'web', state, cause: 'serving', hooks, priority: 81, environment: {} });
  return { runner, enter };
}

test('hooks run in order, also after one has failed, and get the arguments of keepalived', async () => {
  const { runner, enter } = startRunner();
  const hooks = [
    hook('sleep 0.05; echo first >> told; echo no way; exit 1', { on: ['standby'] }),
    hook('echo "$*" >> told', { keepalivedArguments: ['INSTANCE', 'VI_1'] }),
    hook('echo "$* $BATON_PREVIOUS_STATE" >> told', { on: ['active'], keepalivedArguments: ['GROUP', 'G'] }),
  ];
  enter('standby', hooks);
  enter('active', hooks);
  await runner.settle(PATIENCE_MS);
  expect(told()).toEqual(['first', 'INSTANCE VI_1 BACKUP 81', 'INSTANCE VI_1 MASTER 81', 'GROUP G MASTER 0 standby']);
  expect(events[0]).toMatchObject({ cause: 'failed', evidence: { text: 'exited with code 1: no way' } });
});

test('an adopted state runs no hook, not even under the next daemon, and the next change does', async () => {
  const hooks = [hook('echo $BATON_PREVIOUS_STATE $BATON_STATE >> told')];
  const { runner: first } = startRunner();
  first.add({
    package: 'web',
    state: 'active',
    cause: 'serving',
    hooks,
    priority: 81,
    environment: {},
    isAdopted: true,
  });
  await first.settle(PATIENCE_MS);
  const { runner, enter } = startRunner();
  enter('active', hooks);
  enter('standby', hooks);
  await runner.settle(PATIENCE_MS);
  expect(told()).toEqual(['active standby']);
});

test('a timeout kills the process group, and the next hook runs', async () => {
  const { runner, enter } = startRunner();
  enter('active', [hook('(sleep 0.4; echo survived >> told) & wait', { timeoutMs: 20 }), hook(`sleep 0.5; ${TELL}`)]);
  await runner.settle(PATIENCE_MS);
  expect(told()).toEqual(['active']);
  expect(events.map(({ cause }) => cause)).toEqual(['failed', 'done']);
});

test('a full queue skips the oldest states and delivers the last', async () => {
  const { runner, enter } = startRunner();
  enter('standby', [hook('until [ -e go ]; do sleep 0.01; done')]);
  for (let i = 0; i < WAITING_MAX + 2; i++) enter(i % 2 ? 'standby' : 'active', []);
  enter('fault', [hook(TELL)]);
  writeFileSync(`${folder}/go`, '');
  await runner.settle(PATIENCE_MS);
  expect(told()).toEqual(['fault']);
  expect(events.filter(({ cause }) => cause === 'skipped')).toHaveLength(3);
});

test('the stop hook runs although an earlier hook hangs', async () => {
  const { runner, enter } = startRunner();
  const hooks = [hook(TELL), hook('sleep 60', { on: ['active'] })];
  for (const state of ['active', 'fault', 'stop'] as const) enter(state, hooks);
  await untilTold(1);
  await runner.finish(10);
  expect(told()).toEqual(['active', 'stop']);
});

test('the next daemon runs only the hook that was interrupted, and the next boot runs all', async () => {
  const hooks = [hook('echo one >> told'), hook('echo two >> told; [ -e go ] || sleep 60')];
  const first = startRunner();
  first.enter('active', hooks);
  await untilTold(2);
  first.runner.close();
  await first.runner.settle(PATIENCE_MS);
  writeFileSync(`${folder}/go`, '');
  for (const owner of ['boot 1', 'boot 1', 'boot 2']) {
    const { runner, enter } = startRunner(owner);
    enter('active', hooks);
    await runner.settle(PATIENCE_MS);
  }
  expect(told()).toEqual(['one', 'two', 'two', 'one', 'two']);
});

test.each<[string, HookState, [string, boolean][], string[]]>([
  ['run once if the package is gone', 'active', [], ['active serving', 'stop removed']],
  ['do not run again if they ran when the last daemon stopped', 'stop', [], ['stop serving']],
  ['do not run if only the hooks are gone', 'active', [['web', false]], ['active serving']],
  ['do not run if nothing has changed', 'active', [['web', true]], ['active serving']],
])('after a restart, the former stop hooks %s', async (_, state, packages, expected) => {
  const first = startRunner();
  first.enter(state, [hook('echo $BATON_STATE $BATON_CAUSE >> told')]);
  await first.runner.settle(PATIENCE_MS);
  for (let restart = 0; restart < 2; restart++) {
    await startRunner('boot 1', new Map(packages)).runner.settle(PATIENCE_MS);
  }
  expect(told()).toEqual(expected);
});
