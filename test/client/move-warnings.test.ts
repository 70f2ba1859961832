import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import type { DaemonStatus } from '../../src/client/document.js';
import type { MoveNews } from '../../src/client/protocol.js';
import { MoveWarnings } from '../../src/daemon/move-warnings.js';
import type { OperatorAnswer, OperatorRequest } from '../../src/request.js';
import { statusWith } from './statuses.js';

const MOVE = { ask: 'package-move', package: 'web' } as const;
const TARGETS = { targets: { web: { from: 'alpha', to: 'beta' } } };

/** An engine that gives this answer to a dry run, and carries out all else. */
function withEngine(dry: OperatorAnswer = { ok: true, text: '', data: TARGETS }) {
  const asked: string[] = [];
  const news: (MoveNews & { package: string })[] = [];
  const warnings = new MoveWarnings({
    status: async () => ({ status: statusWith('running alpha') }) as DaemonStatus,
    ask: async (request) => {
      const isDry = 'dryRun' in request;
      asked.push(isDry ? 'dry' : 'order');
      return isDry ? dry : { ok: true, text: 'done', data: dry.data };
    },
  });
  const listen = (name: string, withinMs = 1000) =>
    warnings.listen(name, withinMs, (it) => it.is === 'listening' || news.push({ ...it, package: name }));
  return { warnings, asked, news, listen };
}

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

test('with no listener the order is with the engine before anything else runs', () => {
  const { warnings, asked, listen } = withEngine();
  listen('web')();
  void warnings.order(MOVE);
  expect(asked).toEqual(['order']);
});

test('the order waits until every listener is ready or gone', async () => {
  const { warnings, asked, news, listen } = withEngine();
  listen('web');
  const hangUp = listen('web');
  const answer = warnings.order(MOVE);
  await vi.advanceTimersByTimeAsync(500);
  warnings.ready(1);
  warnings.ready(7);
  await vi.advanceTimersByTimeAsync(499);
  expect(asked).toEqual(['dry']);
  hangUp();
  expect(await answer).toEqual({ ok: true, text: 'done', data: TARGETS });
  expect(news.map(({ is }) => is)).toEqual(['warning', 'warning', 'over', 'over']);
  expect(news.at(-1)).toMatchObject({ done: true, to: 'beta' });
});

test('listeners that hang are waited for side by side, each for its own time, and the operator is told', async () => {
  const { warnings, asked, listen } = withEngine();
  listen('web', 300);
  listen('web', 700);
  const answer = warnings.order(MOVE);
  await vi.advanceTimersByTimeAsync(699);
  expect(asked).toEqual(['dry']);
  await vi.advanceTimersByTimeAsync(1);
  expect((await answer).text).toMatch(/^done\n.* web was not ready within 300 ms\n.*700 ms$/);
});

test.each<[OperatorRequest, object | undefined, string[]]>([
  [MOVE, TARGETS, ['web beta']],
  [MOVE, { targets: { ...TARGETS.targets, db: { from: 'alpha', to: 'beta' } } }, ['web beta', 'db beta']],
  [{ ...MOVE, to: 'alpha' }, undefined, []],
  [{ ...MOVE, dryRun: true }, TARGETS, []],
  [{ ask: 'node-halt', node: 'alpha' }, { targets: {} }, ['web null', 'db null']],
  [{ ask: 'takeover', node: 'alpha' }, undefined, ['web null', 'db null']],
  [{ ask: 'surrender' }, { targets: { mail: { from: 'gamma', to: 'beta' } } }, ['mail beta']],
  [{ ask: 'package-disable', package: 'web' }, TARGETS, []],
])('%j with the dry run %j warns of %j', async (request, data, wanted) => {
  const { warnings, news, listen } = withEngine({ ok: true, text: '', data });
  for (const name of ['web', 'db', 'mail']) listen(name);
  void warnings.order(request);
  await vi.advanceTimersByTimeAsync(0);
  expect(news.flatMap((it) => (it.is === 'warning' ? `${it.package} ${it.to}` : []))).toEqual(wanted);
});

test.each<[OperatorAnswer, string[]]>([
  [{ ok: false, text: 'web is locked' }, ['dry', 'order']],
  [{ ok: false, text: 'no quorum', why: 'no-quorum' }, ['dry']],
])('nobody is warned after the dry run %j', async (dry, wanted) => {
  const { warnings, asked, news, listen } = withEngine(dry);
  listen('web');
  await warnings.order(MOVE);
  expect([asked, news]).toEqual([wanted, []]);
});

test('a stop warns of what runs here and waits 3 s at most; a restart warns nobody, and does not overtake it', async () => {
  const { warnings, news, listen } = withEngine();
  for (const name of ['web', 'mail']) listen(name, 30_000);
  await warnings.beforeEnd('restart');
  expect(news).toEqual([]);
  const ended: string[] = [];
  for (const how of ['stop', 'restart'] as const) void warnings.beforeEnd(how).then(() => ended.push(how));
  await vi.advanceTimersByTimeAsync(2999);
  expect([ended, news]).toMatchObject([[], [{ package: 'mail', order: 'stop' }]]);
  await vi.advanceTimersByTimeAsync(1);
  expect(ended).toEqual(['stop', 'restart']);
});
