import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import type { MoveNotification } from '../../src/client/protocol.js';
import type { MoveListenerInput } from '../../src/core/input.js';
import { PackageMoveWarningDispatcher } from '../../src/daemon/control/move-warnings.js';

const WARNING = { is: 'warning', warning: 7, order: 'package-move', from: 'alpha', to: 'beta' } as const;
const OVER = { is: 'over', warning: 7, done: true, to: 'beta' } as const;

function withEngine() {
  const inputs: MoveListenerInput[] = [];
  const news: (MoveNotification & { package: string })[] = [];
  const warnings = new PackageMoveWarningDispatcher((input) => inputs.push(input));
  const listen = (name: string, withinMs = 1000) =>
    warnings.listen(name, withinMs, (it) => it.is === 'listening' || news.push({ ...it, package: name }));
  const readied = () => inputs.filter(({ kind }) => kind === 'listeners-ready');
  return { warnings, inputs, news, listen, readied };
}

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

test('the daemon learns, for each package, the longest time that any listener may delay a planned move', () => {
  const { inputs, listen } = withEngine();
  const hangUp = listen('web', 700);
  listen('web', 300);
  listen('db', 50);
  expect(inputs.at(-1)).toEqual({ kind: 'listeners-changed', packages: { web: 700, db: 50 } });
  hangUp();
  expect(inputs.at(-1)).toEqual({ kind: 'listeners-changed', packages: { web: 300, db: 50 } });
});

test('the advance notice of a planned move is acknowledged immediately if no application is listening for that package', async () => {
  const { warnings, news, listen, readied } = withEngine();
  listen('db');
  warnings.handleEngineEvent('web', WARNING);
  await vi.advanceTimersByTimeAsync(0);
  expect([readied(), news]).toEqual([[{ kind: 'listeners-ready', warning: 7, lateMs: null }], []]);
});

test('the advance notice of a planned move is acknowledged once every listener is ready or gone, and each gets the result under its own ID', async () => {
  const { warnings, news, listen, readied } = withEngine();
  listen('web');
  const hangUp = listen('web');
  warnings.handleEngineEvent('web', WARNING);
  warnings.ready(1);
  warnings.ready(7);
  await vi.advanceTimersByTimeAsync(999);
  expect(readied()).toEqual([]);
  hangUp();
  await vi.advanceTimersByTimeAsync(0);
  expect(readied()).toMatchObject([{ lateMs: null }]);
  warnings.handleEngineEvent('web', { ...OVER, warning: 6 });
  warnings.handleEngineEvent('web', OVER);
  expect(news).toMatchObject([1, 2, 1, 2].map((warning, i) => ({ ...(i < 2 ? WARNING : OVER), warning })));
});

test('hung listeners are awaited concurrently, each for its own timeout', async () => {
  const { warnings, listen, readied } = withEngine();
  for (const withinMs of [300, 700, 30_000]) listen('web', withinMs);
  warnings.handleEngineEvent('web', WARNING);
  warnings.ready(3);
  await vi.advanceTimersByTimeAsync(699);
  expect(readied()).toEqual([]);
  await vi.advanceTimersByTimeAsync(1);
  expect(readied()).toMatchObject([{ lateMs: 700 }]);
});
