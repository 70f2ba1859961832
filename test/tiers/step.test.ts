import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { beforeEach, expect, test, vi } from 'vitest';
import { directoryForTest } from '../kit/scoped-directory.js';
import { StepRunner, type Step } from './step.js';

let directory: string;
beforeEach(() => void (directory = directoryForTest('steps')));

const step = (name: string, script: string): Step => ({
  name,
  command: ['sh', '-c', `cd ${directory}; echo ${name} >> ran; ${script}`],
});

async function run(steps: Step[], signal = new AbortController().signal) {
  const runner = new StepRunner(directory, () => 'digest', signal);
  await runner.resume(steps, 1, () => {});
  return steps.map((one) => runner.resultOf(one));
}

test('a resumed run repeats only the steps that failed or were interrupted, and a pass at a retry is a failure', async () => {
  const steps = [
    step('good', 'true'),
    step('bad', 'test -e fixed'),
    step('long', 'test -e fixed || { : > waiting; exec sleep 60; }'),
    step('last', 'true'),
  ];
  const interruption = new AbortController();
  const first = run(steps, interruption.signal);
  await vi.waitUntil(() => existsSync(join(directory, 'waiting')), 30_000);
  interruption.abort();
  expect((await first).map((result) => result?.verdict)).toEqual(['passed', 'failed', undefined, undefined]);

  writeFileSync(join(directory, 'fixed'), '');
  expect(await run(steps)).toMatchObject(
    [1, 2, 1, 1].map((attempts) => ({ verdict: attempts === 1 ? 'passed' : 'failed', attempts })),
  );
  expect(readFileSync(join(directory, 'ran'), 'utf8')).toBe('good\nbad\nlong\nbad\nlong\nlast\n');
});

test('an interruption lets a running test file finish, so that it cleans up', async () => {
  const interruption = new AbortController();
  const file = { ...step('file', 'until [ -e interrupted ]; do sleep 0.01; done'), tests: 'all' as const };
  const running = run([file, step('next', 'true')], interruption.signal);
  await vi.waitUntil(() => existsSync(join(directory, 'ran')), 30_000);
  interruption.abort();
  writeFileSync(join(directory, 'interrupted'), '');
  expect(await running).toMatchObject([{ verdict: 'passed' }, undefined]);
});

test.each([
  ['fails in the listed way', 'echo no route; false', 'known failure'],
  ['fails in another way', 'echo split brain; false', 'failed'],
  ['passes', 'true', 'failed'],
])('a step with a known failure that %s', async (_, script, verdict) => {
  const knownFailure = { matches: /no route/, reason: 'The route is lost.' };
  expect(await run([{ ...step('one', script), knownFailure }])).toMatchObject([{ verdict }]);
});

test.each([
  ['no route', 'flaky'],
  ['split brain', 'failed'],
])('a flaky step that passes after the failure "%s" is %s', async (failure, verdict) => {
  const flaky = { matches: /no route/, reason: 'The route can be late.' };
  const steps = [{ ...step('one', `test -e tried || { : > tried; echo ${failure}; false; }`), flaky }];
  expect(await run(steps)).toMatchObject([{ verdict: 'failed' }]);
  expect(await run(steps)).toMatchObject([{ verdict }]);
});

const meet = (own: string, other: string) =>
  `chrt --pid $$ > ${own}; timeout 60 sh -c 'until [ -e ${other} ]; do sleep 0.01; done'`;

test('parallel steps run beside each other, and end before a serial step begins', async () => {
  const partner = availableParallelism() > 1 ? 'c.policy' : 'b.policy';
  const results = await run([
    step('a', 'test -e b.done && test -e c.done'),
    { ...step('b', `${meet('b.policy', partner)} && : > b.done`), lane: 'parallel' },
    { ...step('c', `${meet('c.policy', 'b.policy')} && : > c.done`), lane: 'parallel' },
  ]);
  expect(results.map((result) => result?.verdict)).toEqual(['passed', 'passed', 'passed']);
});

test('a background step runs beside the others, at idle priority', async () => {
  const results = await run([
    step('a', meet('a.policy', 'b.policy')),
    { ...step('b', meet('b.policy', 'a.policy')), lane: 'background' },
  ]);
  expect(results).toMatchObject([{ verdict: 'passed' }, { verdict: 'passed' }]);
  expect(readFileSync(join(directory, 'b.policy'), 'utf8')).toContain('SCHED_IDLE');
});
