import { setImmediate as turn } from 'node:timers/promises';
import { expect, test, vi } from 'vitest';
import { CallTimedOut, HeldCalls, type Call } from '../../src/client/calls.js';
import type { Leaving, Moved } from '../../src/client/whereabouts.js';

const LEAVING: Leaving = { package: 'web', from: 'alpha', to: 'beta', order: 'package-move' };
const MOVED: Moved = { package: 'web', from: 'alpha', to: 'beta', cause: 'operator', planned: true, warned: true };
const errorWith = (fields: object) => Object.assign(new Error('failed'), fields);
const never = () => new Promise<string>(() => {});

test('a move waits for the calls under way, and new ones wait for the move and for `after`', async () => {
  const story: string[] = [];
  const calls = new HeldCalls({
    before: () => story.push('before'),
    after: () => turn().then(() => story.push('after')),
  });
  const first = calls.run(() => turn().then(() => story.push('first')), false);
  const ready = calls.before(LEAVING);
  const second = calls.run(async () => story.push('second'), false);
  await Promise.all([first, ready, turn().then(turn)]);
  expect(story).toEqual(['first', 'before']);
  await Promise.all([calls.after(MOVED), second]);
  expect(story).toEqual(['first', 'before', 'after', 'second']);
});

test('a move that begins during `after` keeps the calls held', async () => {
  const calls = new HeldCalls({ after: () => turn() });
  const call = vi.fn(async () => 'answer');
  await calls.before(LEAVING);
  const answer = calls.run(call, true);
  await Promise.all([calls.after(MOVED), calls.before(LEAVING)]);
  await turn();
  expect(call).not.toHaveBeenCalled();
  await calls.after(MOVED);
  expect(await answer).toBe('answer');
});

test.each<[string, Error, { repeatable: boolean; once: boolean }]>([
  ['a refused connection', errorWith({ code: 'ECONNREFUSED' }), { repeatable: true, once: true }],
  ['no way to connect', errorWith({ code: 'EHOSTUNREACH', syscall: 'connect' }), { repeatable: true, once: true }],
  ['a way that broke later', errorWith({ code: 'EHOSTUNREACH', syscall: 'read' }), { repeatable: true, once: false }],
  ['a reset within fetch', errorWith({ cause: errorWith({ code: 'ECONNRESET' }) }), { repeatable: true, once: false }],
  ['what isBroken knows', errorWith({ code: '57P01' }), { repeatable: true, once: false }],
  ['an answer of the server', new Error('404'), { repeatable: false, once: false }],
])('what is repeated after %s', async (_, error, wanted) => {
  const calls = new HeldCalls({ isBroken: (it) => (it as { code?: string }).code === '57P01' });
  const outcome = (mayRepeat: boolean) =>
    calls
      .run(vi.fn<Call<boolean>>().mockRejectedValueOnce(error).mockResolvedValue(true), mayRepeat)
      .catch((it: unknown) => it);
  expect([await outcome(true), await outcome(false)]).toEqual([wanted.repeatable || error, wanted.once || error]);
});

test('of two calls that hang on a dead node the repeatable one is repeated, and the other times out', async () => {
  const calls = new HeldCalls({ withinMs: 200 });
  const [read, order] = [0, 1].map(() =>
    vi.fn<Call<string>>().mockImplementationOnce(never).mockResolvedValue('answer'),
  );
  const outcomes = Promise.allSettled([calls.run(read!, true), calls.run(order!, false)]);
  await calls.before({ ...LEAVING, order: null });
  await calls.after(MOVED);
  expect(await outcomes).toMatchObject([{ value: 'answer' }, { reason: { name: 'CallTimedOut' } }]);
  expect([read!, order!].map(({ mock }) => mock.calls.map(([signal]) => signal.aborted))).toEqual([
    [true, false],
    [true],
  ]);
});

test('a call gives up on a package that stays away, and names the last error', async () => {
  const calls = new HeldCalls({ withinMs: 50 });
  const refused = errorWith({ code: 'ECONNREFUSED' });
  await expect(calls.run(() => Promise.reject(refused), true)).rejects.toMatchObject({ cause: refused });
  await calls.before(LEAVING);
  await expect(calls.run(never, false)).rejects.toThrow(CallTimedOut);
});
