import { chmodSync, statSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { Control, NoDaemon, Refused, Unresponsive } from '../../src/client/control.js';
import { ROOT_TOKEN_FILE_NAME } from '../../src/client/protocol.js';
import type { DaemonStatus, JournalLine, CompanionEvent } from '../../src/core/reporting/daemon-status.js';
import type { OperatorRequest } from '../../src/core/request.js';
import { ControlServer, type ControlHandler } from '../../src/daemon/control/control-server.js';
import { emptyNodeStatus } from '../cli/bare-status.js';
import { createTempDirectory, removeDirectory } from '../kit/directory.js';

const line = (cause: string): JournalLine => ({
  time: '2026-01-01T00:00:00.000Z',
  node: 'alpha',
  at: 1,
  event: 'operator',
  cause,
});
const status = { version: '1', pid: 1, status: emptyNodeStatus } as unknown as DaemonStatus;

describe('control socket', () => {
  let runDir: string;
  let server: ControlServer | undefined;
  let asked: OperatorRequest[];
  let noted: CompanionEvent[];
  const followers = new Set<(line: JournalLine) => void>();
  const handler: ControlHandler = {
    status: async () => status,
    linkHistory: () => Promise.resolve({ until: 0, paths: [], spanMs: 86_400_000 }),
    clusterFile: () => ({ path: '/etc/baton/cluster.yaml', text: 'cluster: shop\n' }),
    file: async (pass, { does }) => ({ ok: true, text: `${does} with ${pass}` }),
    ask: async (request) => {
      asked.push(request);
      if (request.ask === 'poll-now') throw new Error('no such net');
      return { ok: true, text: 'done' };
    },
    listeners: () => undefined,
    note: (note) => noted.push(note),
    last: (count = Infinity) => [line('one'), line('two'), line('three')].slice(Math.max(0, 3 - count)),
    follow: (onLine) => {
      followers.add(onLine);
      return () => followers.delete(onLine);
    },
  };

  beforeEach(async () => {
    runDir = createTempDirectory('control');
    asked = [];
    noted = [];
    server = await ControlServer.open(runDir, handler);
  });
  afterEach(async () => {
    await server?.close();
    removeDirectory(runDir);
  });

  it('the control socket is accessible only to its owner', () => {
    expect(statSync(join(runDir, 'control.sock')).mode & 0o777).toBe(0o600);
  });

  it('the client reports a hung daemon as unresponsive rather than absent', async () => {
    handler.status = () => new Promise(() => {});
    const control = await Control.connect(runDir);
    vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
    try {
      const answer = expect(control.status()).rejects.toThrow(Unresponsive);
      vi.advanceTimersByTime(5000);
      await answer;
    } finally {
      vi.useRealTimers();
      handler.status = async () => status;
      control.close();
    }
  });

  it('the control socket answers concurrent status and operator requests', async () => {
    const control = await Control.connect(runDir);
    const [first, second, answer] = await Promise.all([
      control.status(),
      control.status(),
      control.ask({ ask: 'link-switch', net: 'public', to: 'eth1', dryRun: true }),
    ]);
    expect([first, second]).toEqual([status, status]);
    expect(answer).toEqual({ ok: true, text: 'done' });
    expect(asked).toEqual([
      { ask: 'link-switch', net: 'public', to: 'eth1', dryRun: true, by: expect.stringMatching(/uid \d+/) as string },
    ]);
    control.close();
  });

  it('the control socket returns the configuration file that the daemon is running', async () => {
    const control = await Control.connect(runDir);
    expect(await control.clusterFile()).toEqual({ path: '/etc/baton/cluster.yaml', text: 'cluster: shop\n' });
    control.close();
  });

  it('the client receives the reason why a request was refused', async () => {
    const control = await Control.connect(runDir);
    await expect(control.ask({ ask: 'poll-now', net: 'nowhere' })).rejects.toThrow(
      new Refused('no such net', 'failed'),
    );
    control.close();
  });

  it('a request or a field that batond does not know gets the advice to restart it', async () => {
    const control = await Control.connect(runDir);
    writeFileSync(join(runDir, ROOT_TOKEN_FILE_NAME), 'pass');
    const newerPlan = { does: 'plan', text: 'cluster: shop', newer: true } as const;
    await expect(control.file(runDir, newerPlan)).rejects.toThrow(/fields: newer\n.*systemctl restart batond$/);
    await expect(control.ask({ ask: 'newer' } as unknown as OperatorRequest)).rejects.toThrow(/restart batond$/);
    control.close();
  });

  it('the control socket rejects malformed requests before they reach the state machine', async () => {
    const control = await Control.connect(runDir);
    await expect(control.ask({ ask: 'reboot' } as unknown as OperatorRequest)).rejects.toThrow(/ask/);
    await expect(control.ask({ ask: 'link-lock', nic: 'eth0' } as unknown as OperatorRequest)).rejects.toThrow(/owner/);
    expect(asked).toEqual([]);
    control.close();
  });

  it('a client can add a note to the event log but cannot forge a daemon event', async () => {
    const control = await Control.connect(runDir);
    const note: CompanionEvent = { event: 'drill', cause: 'passed', package: 'web', evidence: { tookMs: 12 } };
    await control.note(note);
    await expect(control.note({ ...note, event: 'placed' } as unknown as CompanionEvent)).rejects.toThrow(Refused);
    expect(noted).toEqual([note]);
    control.close();
  });

  it.each([
    ['an event that is still in the log', line('one'), ['two', 'three']],
    ['the newest event', line('three'), []],
    [
      'an older event that is no longer in the log',
      { ...line('lost'), time: '2025-12-31T23:59:59.999Z' },
      ['one', 'two', 'three'],
    ],
    ['a newer event that is not in the log', { ...line('lost'), time: '2026-01-01T00:00:00.001Z' }, []],
    ['a value that is not an event', {} as JournalLine, ['one', 'two', 'three']],
  ])('the event stream resumes at the right position after %s', async (_, after, wanted) => {
    const control = await Control.connect(runDir);
    const causes: string[] = [];
    for await (const event of control.events({ follow: false, after })) causes.push(event.cause);
    expect(causes).toEqual(wanted);
    control.close();
  });

  it('the control socket answers invalid JSON with an error and keeps working', async () => {
    const socket = connect(join(runDir, 'control.sock'));
    const answer = await new Promise<string>((resolve) => {
      socket.on('data', (data) => resolve(String(data)));
      socket.write('\x00\xff{"\n');
    });
    expect(JSON.parse(answer)).toEqual({ id: 0, error: 'not JSON', code: 'invalid-request' });
    socket.destroy();
    const control = await Control.connect(runDir);
    expect(await control.status()).toEqual(status);
    control.close();
  });

  it('an event request without follow returns the last events and ends', async () => {
    const control = await Control.connect(runDir);
    const causes: string[] = [];
    for await (const event of control.events({ follow: false, last: 2 })) causes.push(event.cause);
    expect(causes).toEqual(['two', 'three']);
    control.close();
  });

  it('the server cancels all event subscriptions of a client that disconnects', async () => {
    const socket = connect(join(runDir, 'control.sock'));
    for (const id of [1, 2]) socket.write(`${JSON.stringify({ id, ask: 'events', follow: true, last: 0 })}\n`);
    await expect.poll(() => followers.size).toBe(2);
    socket.destroy();
    await expect.poll(() => followers.size).toBe(0);
  });

  it('the server streams new events until the client disconnects', async () => {
    const control = await Control.connect(runDir);
    const causes: string[] = [];
    for await (const event of control.events({ follow: true, last: 1 })) {
      causes.push(event.cause);
      if (causes.length === 1) for (const told of followers) told(line('four'));
      if (causes.length === 2) break;
    }
    expect(causes).toEqual(['three', 'four']);
    control.close();
    await expect.poll(() => followers.size).toBe(0);
  });

  it('an event subscription ends when the daemon exits', async () => {
    const control = await Control.connect(runDir);
    const following = (async () => {
      for await (const event of control.events({ follow: true, last: 0 })) expect(event).toBeUndefined();
    })();
    await expect.poll(() => followers.size).toBe(1);
    await server?.close();
    server = undefined;
    await following;
  });

  it('the server replaces a stale socket file left by a dead daemon', async () => {
    await server?.close();
    writeFileSync(join(runDir, 'control.sock'), '');
    server = await ControlServer.open(runDir, handler);
    const control = await Control.connect(runDir);
    expect(await control.status()).toEqual(status);
    control.close();
  });

  it('connecting fails with a clear error if the socket is missing or no daemon listens on it', async () => {
    await server?.close();
    server = undefined;
    await expect(Control.connect(runDir)).rejects.toThrow(NoDaemon);
    await expect(Control.connect(runDir)).rejects.toThrow(/control\.sock does not exist/);
    writeFileSync(join(runDir, 'control.sock'), '');
    chmodSync(join(runDir, 'control.sock'), 0o600);
    await expect(Control.connect(runDir)).rejects.toThrow(/cannot connect to batond/);
  });
});
