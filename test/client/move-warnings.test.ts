import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import type { MoveNews } from '../../src/client/protocol.js';
import { MoveWarnings } from '../../src/daemon/move-warnings.js';
import type { ListenersInput } from '../../src/input.js';

const WARNING = { is: 'warning', warning: 7, order: 'package-move', from: 'alpha', to: 'beta' } as const;
const OVER = { is: 'over', warning: 7, done: true, to: 'beta' } as const;

function withEngine() {
  const inputs: ListenersInput[] = [];
  const news: (MoveNews & { package: string })[] = [];
  const warnings = new MoveWarnings((input) => inputs.push(input));
  const listen = (name: string, withinMs = 1000) =>
    warnings.listen(name, withinMs, (it) => it.is === 'listening' || news.push({ ...it, package: name }));
  const readied = () => inputs.filter(({ kind }) => kind === 'listeners-ready');
  return { warnings, inputs, news, listen, readied };
}

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

test('the engine knows the longest time of the listeners of each package', () => {
  const { inputs, listen } = withEngine();
  const hangUp = listen('web', 700);
  listen('web', 300);
  listen('db', 50);
  expect(inputs.at(-1)).toEqual({ kind: 'listeners-changed', packages: { web: 700, db: 50 } });
  hangUp();
  expect(inputs.at(-1)).toEqual({ kind: 'listeners-changed', packages: { web: 300, db: 50 } });
});

test('a warning that nobody listens to is answered at once', async () => {
  const { warnings, news, listen, readied } = withEngine();
  listen('db');
  warnings.hear('web', WARNING);
  await vi.advanceTimersByTimeAsync(0);
  expect([readied(), news]).toEqual([[{ kind: 'listeners-ready', warning: 7, lateMs: null }], []]);
});

test('a warning is answered when every listener is ready or gone; each is told the end under its own number', async () => {
  const { warnings, news, listen, readied } = withEngine();
  listen('web');
  const hangUp = listen('web');
  warnings.hear('web', WARNING);
  warnings.ready(1);
  warnings.ready(7);
  await vi.advanceTimersByTimeAsync(999);
  expect(readied()).toEqual([]);
  hangUp();
  await vi.advanceTimersByTimeAsync(0);
  expect(readied()).toMatchObject([{ lateMs: null }]);
  warnings.hear('web', { ...OVER, warning: 6 });
  warnings.hear('web', OVER);
  expect(news).toMatchObject([1, 2, 1, 2].map((warning, i) => ({ ...(i < 2 ? WARNING : OVER), warning })));
});

test('listeners that hang are waited for side by side, each for its own time', async () => {
  const { warnings, listen, readied } = withEngine();
  for (const withinMs of [300, 700, 30_000]) listen('web', withinMs);
  warnings.hear('web', WARNING);
  warnings.ready(3);
  await vi.advanceTimersByTimeAsync(699);
  expect(readied()).toEqual([]);
  await vi.advanceTimersByTimeAsync(1);
  expect(readied()).toMatchObject([{ lateMs: 700 }]);
});
