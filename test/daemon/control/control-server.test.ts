/** Tests roles and limits on a real socket. The test chooses the peer credentials, so that it does not need root. */

import { statSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { Control, NoDaemon } from '../../../src/client/control.js';
import type { CompanionEvent, DaemonStatus, JournalLine } from '../../../src/core/reporting/daemon-status.js';
import type { AuthoredRequest } from '../../../src/core/request.js';
import { ControlServer, type ControlHandler } from '../../../src/daemon/control/control-server.js';
import {
  affordableConnections,
  OPERATOR_ORDERS_MAX,
  REQUESTS_IN_FLIGHT_MAX,
  USER_LIMITS,
} from '../../../src/daemon/control/quota.js';
import { emptyNodeStatus } from '../../cli/bare-status.js';
import { createTempDirectory, removeDirectory } from '../../kit/directory.js';

const peers = vi.hoisted((): object[] => []);
vi.mock('../../../drivers/linux/sockets/peer-credentials.js', () => ({ readPeerCredentials: () => peers.shift() }));

const OWN_GID = process.getgid!();
const USERS = {
  root: { pid: 0, uid: 0, gids: [0] },
  operator: { pid: 0, uid: 70001, gids: [OWN_GID] },
  reader: { pid: 0, uid: 70002, gids: [70002] },
  agent: { pid: 0, uid: 70003, gids: [70003] },
  both: { pid: 0, uid: 70004, gids: [70002, 70003] },
  outsider: { pid: 0, uid: 70005, gids: [70005] },
};
type User = keyof typeof USERS;
const DONE = { ok: true, text: 'done' } as const;
const STATUS = { version: '1', status: emptyNodeStatus } as DaemonStatus;

let runDir: string;
let server: ControlServer;
let handler: ControlHandler;
let asked: AuthoredRequest[];
let journal: JournalLine[];
const log = (entry: Partial<JournalLine>): void =>
  void journal.push({ at: 10 * journal.length, package: 'web', ...entry } as JournalLine);

beforeEach(async () => {
  runDir = createTempDirectory('roles');
  [asked, journal] = [[], []];
  handler = {
    status: () => Promise.resolve(STATUS),
    linkHistory: () => Promise.resolve({ until: 0, paths: [], spanMs: 86_400_000 }),
    clusterFile: () => ({ path: '', text: 'x'.repeat(1 << 20) }),
    file: () => Promise.resolve(DONE),
    ask: (request) => Promise.resolve(asked.push(request)).then(() => DONE),
    listeners: () => undefined,
    note: log,
    last: () => journal,
    follow: () => () => undefined,
  };
  server = await ControlServer.open(runDir, handler);
  server.setRoleGroup('operator', OWN_GID);
  server.setRoleGroup('read-only', 70002);
  server.setRoleGroup('agent', 70003);
});
afterEach(async () => {
  await server.close();
  removeDirectory(runDir);
});

function connectAs(user: User): Promise<Control> {
  peers.push(USERS[user]);
  return Control.connect(runDir);
}

/** Sends the requests, closes the sending side, and returns all responses. */
function exchange(user: User, request: object, count = 1): Promise<string> {
  peers.push(USERS[user]);
  return text(connect(join(runDir, 'control.sock')).end(`${JSON.stringify({ id: 1, ...request })}\n`.repeat(count)));
}

test.each([
  [{ ask: 'status' }, 'root operator reader both'],
  [{ ask: 'operator', request: { ask: 'agent-report', package: 'web', state: 'ok' } }, 'root operator agent both'],
  [{ ask: 'operator', request: { ask: 'cluster-halt' } }, 'root operator'],
  [{ ask: 'moves', package: 'web', readyWithinMs: 1000 }, 'root operator'],
  [{ ask: 'ready', warning: 1 }, 'root operator'],
  [{ ask: 'note', note: { event: 'drill', cause: 'skipped', package: 'web' } }, 'root operator'],
  [{ ask: 'note', note: { event: 'drill', cause: 'passed', package: 'web' } }, 'root'],
  [{ ask: 'note', note: { event: 'drill', cause: 'failed', package: 'web' } }, 'root'],
  [{ ask: 'note', note: { event: 'copy', cause: 'done', package: 'web' } }, 'root'],
  [{ ask: 'file', does: 'keep', pass: '' }, 'root'],
])('the request %j is accepted from: %s', async (request, expected) => {
  const accepted: string[] = [];
  for (const user of Object.keys(USERS) as User[]) {
    if (!('error' in JSON.parse(await exchange(user, request)))) accepted.push(user);
  }
  expect(accepted.join(' ')).toBe(expected);
});

test('a withdrawn role loses its connections, and the mode of the socket follows the groups', async () => {
  const mode = (): number => statSync(join(runDir, 'control.sock')).mode & 0o777;
  const [reader, operator] = [await connectAs('reader'), await connectAs('operator')];
  await reader.status();
  server.setRoleGroup('read-only', null);
  await expect(reader.status()).rejects.toThrow(NoDaemon);
  await expect((await connectAs('reader')).journal()).rejects.toThrow(/permission denied[^]*readGroup/);
  expect(await operator.status()).toEqual(STATUS);
  server.setRoleGroup('agent', null);
  expect(mode()).toBe(0o660);
  server.setRoleGroup('operator', null);
  expect(mode()).toBe(0o600);
});

test('only root can name another author', async () => {
  for (const user of ['root', 'operator'] as const) {
    await exchange(user, { ask: 'operator', request: { ask: 'cluster-halt' }, onBehalfOf: 'Zoë' });
    await exchange(user, { ask: 'operator', request: { ask: 'cluster-halt', by: 'ann' } });
  }
  expect(asked.map(({ by }) => by)).toEqual(['Zoë', 'uid 70001']);
});

test.each([
  [[], 100, 'announced'],
  [['beta'], 100, 'announced'],
  [['gamma', 'alpha'], 100, 'announced'],
  [['beta', 'alpha'], 100, 'passed'],
  [['beta', 'alpha'], 5, 'failed'],
])(
  "after moves to %j with a limit of %d ms, an operator's passed drill is logged as %s",
  async (moves, withinMs, cause) => {
    const control = await connectAs('operator');
    const note: CompanionEvent = { event: 'drill', cause: 'passed', package: 'web' };
    await control.note({ ...note, cause: 'announced', from: 'alpha', to: 'beta', evidence: { due: 'claimed' } });
    for (const peer of moves) {
      log({ event: 'request', cause: 'package-move', evidence: { by: 'uid 70001' } });
      log({ event: 'service', to: 'served', peer, evidence: { agoMs: 0 } });
    }
    await control.note({ ...note, evidence: { withinMs, text: 'claimed', legs: ['claimed'] } }).catch(() => undefined);
    expect(journal.findLast(({ event }) => event === 'drill')?.cause).toBe(cause);
    expect(JSON.stringify(journal)).not.toContain('claimed');
  },
);

test.each([
  ['agent', 300_000, '256 KiB'],
  ['root', 17_000_000, '16 MiB'],
] as const)('a long request from %s is refused with its limit', async (user, length, limit) => {
  const request = { ask: 'agent-report', package: 'web', state: 'ok', text: 'x'.repeat(length) } as const;
  await expect((await connectAs(user)).ask(request)).rejects.toThrow(`longer than the limit of ${limit}`);
});

test('a user who has reached the limit on connections does not affect other users', async () => {
  const limit = Math.min(USER_LIMITS['read-only'].connections, affordableConnections());
  for (let i = 0; i < limit; i++) await connectAs('reader');
  await expect((await connectAs('reader')).status()).rejects.toThrow(/too many connections/);
  for (const user of ['root', 'operator'] as const) expect(await (await connectAs(user)).status()).toEqual(STATUS);
});

test('subscriptions are limited, and are released with their connection', async () => {
  const follow = (count: number): Promise<string> => exchange('reader', { ask: 'events', follow: true }, count);
  expect((await follow(65)).match(/limit of 64 subscriptions/g)).toHaveLength(1);
  expect(await follow(1)).toBe('');
});

test('a client that does not read its responses is disconnected', async () => {
  const unsubscribe = vi.fn();
  handler.follow = () => unsubscribe;
  peers.push(USERS.reader);
  const socket = connect(join(runDir, 'control.sock')).on('error', () => undefined);
  socket.write(`{"id":1,"ask":"events","follow":true}\n${'{"id":2,"ask":"cluster-file"}\n'.repeat(40)}`);
  await vi.waitFor(() => expect(unsubscribe).toHaveBeenCalled(), 60_000);
  socket.destroy();
});

test.each([
  ['reader', 1],
  ['root', REQUESTS_IN_FLIGHT_MAX],
] as const)('the engine gets a limited number of requests from %s at a time', async (user, limit) => {
  const waiting: (() => void)[] = [];
  handler.status = () => new Promise((resolve) => waiting.push(() => resolve(STATUS)));
  const answers = exchange(user, { ask: 'status' }, limit + 5);
  await vi.waitFor(() => expect(waiting).toHaveLength(limit), 60_000);
  await exchange('root', { ask: 'ready', warning: 1 }, 10);
  expect(waiting).toHaveLength(limit);
  handler.status = () => Promise.resolve(STATUS);
  for (const answer of waiting) answer();
  expect((await answers).match(/"version"/g)).toHaveLength(limit + 5);
});

test("operators cannot fill the queue that root's orders need", async () => {
  handler.ask = ({ ask }) => (ask === 'cluster-run' ? Promise.resolve(DONE) : new Promise(() => undefined));
  const operator = await connectAs('operator');
  for (let i = 0; i < OPERATOR_ORDERS_MAX; i++) operator.ask({ ask: 'cluster-halt' }).catch(() => undefined);
  expect((await operator.ask({ ask: 'cluster-run' })).text).toMatch(/too many requests/);
  expect(await (await connectAs('root')).ask({ ask: 'cluster-run' })).toEqual(DONE);
});
