import { setImmediate as turn } from 'node:timers/promises';
import { expect, test, vi } from 'vitest';
import { CallTimedOut, MoveAwareCalls, type Call } from '../../src/client/calls.js';
import type { Leaving, Moved } from '../../src/client/whereabouts.js';

const LEAVING: Leaving = { package: 'web', from: 'alpha', to: 'beta', order: 'package-move' };
const MOVED: Moved = { package: 'web', from: 'alpha', to: 'beta', cause: 'operator', planned: true, warned: true };
const errorWith = (fields: object) => Object.assign(new Error('failed'), fields);
const never = () => new Promise<string>(() => {});

test("a package move waits for the application's calls in progress, and new calls wait for the move and the `after` callback", async () => {
  const sequence: string[] = [];
  const calls = new MoveAwareCalls({
    before: () => sequence.push('before'),
    after: () => turn().then(() => sequence.push('after')),
  });
  const first = calls.run(() => turn().then(() => sequence.push('first')), false);
  const ready = calls.before(LEAVING);
  const second = calls.run(async () => sequence.push('second'), false);
  await Promise.all([first, ready, turn().then(turn)]);
  expect(sequence).toEqual(['first', 'before']);
  await Promise.all([calls.after(MOVED), second]);
  expect(sequence).toEqual(['first', 'before', 'after', 'second']);
});

test("the application's calls stay paused if another package move begins during the `after` callback", async () => {
  const calls = new MoveAwareCalls({ after: () => turn() });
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
  [
    'an unreachable host on connect',
    errorWith({ code: 'EHOSTUNREACH', syscall: 'connect' }),
    { repeatable: true, once: true },
  ],
  [
    'an unreachable host on read',
    errorWith({ code: 'EHOSTUNREACH', syscall: 'read' }),
    { repeatable: true, once: false },
  ],
  ['a reset within fetch', errorWith({ cause: errorWith({ code: 'ECONNRESET' }) }), { repeatable: true, once: false }],
  ['an error that isBroken recognizes', errorWith({ code: '57P01' }), { repeatable: true, once: false }],
  ['an error response from the server', new Error('404'), { repeatable: false, once: false }],
])('after %s, a failed call is retried only if repeating it is safe', async (_, error, wanted) => {
  const calls = new MoveAwareCalls({ isBroken: (it) => (it as { code?: string }).code === '57P01' });
  const outcome = (mayRepeat: boolean) =>
    calls
      .run(vi.fn<Call<boolean>>().mockRejectedValueOnce(error).mockResolvedValue(true), mayRepeat)
      .catch((it: unknown) => it);
  expect([await outcome(true), await outcome(false)]).toEqual([wanted.repeatable || error, wanted.once || error]);
});

test('when calls hang on a dead node, a repeatable call is retried and a non-repeatable call times out', async () => {
  const calls = new MoveAwareCalls({ withinMs: 200 });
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

test('a call times out if its package stays down, and reports the last error as the cause', async () => {
  const calls = new MoveAwareCalls({ withinMs: 50 });
  const refused = errorWith({ code: 'ECONNREFUSED' });
  await expect(calls.run(() => Promise.reject(refused), true)).rejects.toMatchObject({ cause: refused });
  await calls.before(LEAVING);
  await expect(calls.run(never, false)).rejects.toThrow(CallTimedOut);
});
