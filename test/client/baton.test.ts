/** Tests the reconnecting client against a real control socket, with the test acting as the engine. */

import { join } from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { Baton, NoDaemon, Refused, type DaemonStatus, type JournalLine } from '../../src/client/index.js';
import type { OperatorRequest } from '../../src/core/request.js';
import { ControlServer } from '../../src/daemon/control/control-server.js';
import { DEFAULT_PATHS } from '../../src/host/default-paths.js';
import { createTempDirectory, removeDirectory } from '../kit/directory.js';
import { nodeStatusWithWeb } from './statuses.js';

const MOVE: OperatorRequest = { ask: 'package-move', package: 'web' };
const WARNING = { is: 'warning', warning: 1, order: 'package-move', from: 'alpha', to: 'beta' } as const;
const PATIENCE = { timeout: 20_000, interval: 10 };
let runDir: string;
let server: ControlServer;
let baton: Baton;
let journal: JournalLine[];
let asked: OperatorRequest[];
let hangs: boolean;
let readied: (number | null)[];
const followers = new Set<(line: JournalLine) => void>();

async function open(): Promise<void> {
  server = await ControlServer.open(runDir, {
    status: async () => ({ status: nodeStatusWithWeb('running alpha') }) as DaemonStatus,
    ask: async (request) => {
      asked.push(request);
      return hangs ? new Promise(() => {}) : { ok: true, text: 'done' };
    },
    linkHistory: () => Promise.resolve({ until: 0, paths: [], spanMs: 86_400_000 }),
    clusterFile: () => ({ path: '', text: '' }),
    file: () => Promise.reject(new Error('no files')),
    listeners: (input) => {
      if (input.kind === 'listeners-ready') readied.push(input.lateMs);
    },
    note: () => undefined,
    last: (count = Infinity) => journal.slice(Math.max(0, journal.length - count)),
    follow: (onLine) => {
      followers.add(onLine);
      return () => followers.delete(onLine);
    },
  });
}

function write(cause: string, time = '2026-01-01T00:00:00.000Z'): void {
  journal.push({ time, node: 'gamma', at: 1, event: 'operator', cause });
  for (const tell of followers) tell(journal.at(-1)!);
}

beforeEach(async () => {
  runDir = createTempDirectory('client');
  [journal, asked, hangs, readied] = [[], [], false, []];
  followers.clear();
  baton = new Baton({ runDir });
  await open();
});
afterEach(async () => {
  baton.close();
  await server.close();
  vi.unstubAllEnvs();
  removeDirectory(runDir);
});

test('the client uses the same run directory as the CLI commands', () => {
  vi.stubEnv(DEFAULT_PATHS['run-dir'].env, '');
  expect(new Baton().runDir).toBe(DEFAULT_PATHS['run-dir'].preset);
  vi.stubEnv(DEFAULT_PATHS['run-dir'].env, runDir);
  expect(new Baton().runDir).toBe(runDir);
});

test("the client's error names the missing socket when batond is not running", async () => {
  await expect(new Baton({ runDir: join(runDir, 'none'), waitMs: 1 }).status()).rejects.toThrow(
    /none\/control\.sock does not exist/,
  );
});

test.each([0, 1, 5])(
  'events() yields the last %i events and those logged during a restart in which the clock was set back',
  async (last) => {
    for (const cause of ['one', 'two']) write(cause);
    const causes: string[] = [];
    const reading = (async () => {
      for await (const { cause } of baton.events({ last })) causes.push(cause);
    })();
    await expect.poll(() => followers.size, PATIENCE).toBe(1);
    await server.close();
    write('three', '2020-01-01T00:00:00.000Z');
    await open();
    await expect.poll(() => causes.at(-1), PATIENCE).toBe('three');
    write('four');
    await expect.poll(() => causes, PATIENCE).toEqual(['one', 'two', 'three', 'four'].slice(-2 - last));
    baton.close();
    await reading;
  },
);

test('if batond exits before answering, the client resends an "ok" health report, but not a command or a "failed" health report', async () => {
  hangs = true;
  const outcomes = Promise.allSettled([baton.report('web', 'ok'), baton.report('web', 'failed'), baton.ask(MOVE)]);
  await expect.poll(() => asked.length, PATIENCE).toBe(3);
  await server.close();
  hangs = false;
  await open();
  const lost = { reason: new NoDaemon('batond closed the connection', 'connection-closed') };
  expect(await outcomes).toMatchObject([{ status: 'fulfilled' }, lost, lost]);
  expect(asked.slice(3)).toMatchObject([{ ask: 'agent-report', package: 'web', state: 'ok' }]);
});

test('whenMoved and callsTo reject unknown packages and invalid time limits', async () => {
  await expect(baton.whenMoved('wep', {})).rejects.toThrow(
    new Refused('there is no package wep; the configured packages are: web, db, mail', 'unknown-name'),
  );
  await expect(baton.whenMoved('web', { readyWithinMs: 60_000 })).rejects.toThrow(
    /readyWithinMs must be .* up to 30000/,
  );
  await expect(baton.whenMoved('web', { lookEveryMs: 0 })).rejects.toThrow(RangeError);
  await expect(baton.callsTo('web', { withinMs: Infinity })).rejects.toThrow(RangeError);
});

test('a package-move listener that throws does not delay the move, and its error is passed to onError', async () => {
  const onError = vi.fn();
  const failure = new Error('no pool');
  await baton.whenMoved('web', { before: () => Promise.reject(failure), onError, readyWithinMs: 30_000 });
  server.warnings.handleEngineEvent('web', WARNING);
  await expect.poll(() => readied, PATIENCE).toEqual([null]);
  expect(onError.mock.calls).toEqual([[failure]]);
});

test('if an application stops pausing its calls during a package move, both the paused calls and the move continue', async () => {
  const before = vi.fn(() => new Promise(() => {}));
  const calls = await baton.callsTo('web', { before, readyWithinMs: 30_000 });
  server.warnings.handleEngineEvent('web', WARNING);
  await expect.poll(() => before.mock.calls.length, PATIENCE).toBe(1);
  const held = calls.once(async () => 'answer');
  calls.stop();
  expect(await held).toBe('answer');
  await expect.poll(() => readied, PATIENCE).toEqual([null]);
});
