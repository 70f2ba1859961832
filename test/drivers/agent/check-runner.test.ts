/** Runs health checks against real sockets, files, processes and programs on this host. */

import { existsSync, readFileSync } from 'node:fs';
import { createServer as createHttp, type IncomingMessage, type Server } from 'node:http';
import { createServer as createTcp, type AddressInfo, type Server as TcpServer } from 'node:net';
import { join } from 'node:path';
import { createServer as createTls } from 'node:tls';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { runCheck } from '../../../drivers/agent/check-runner.js';
import type { CheckTarget } from '../../../src/base/cluster.js';
import { describeCheckFailure } from '../../../src/render/wording/checks.js';
import { programs, type Programs } from './inside-program.js';

const probe = async (check: CheckTarget, withinMs = 5000) => {
  const { result, failure } = await runCheck({ kind: 'run-check', id: 1, package: 'web', check, withinMs });
  return failure ? `${result}: ${describeCheckFailure(failure)}` : result;
};

const tcp = (port: number): CheckTarget => ({ kind: 'tcp', host: '127.0.0.1', port });

describe('sockets', () => {
  let web: Server;
  /** A server that accepts connections but never replies. */
  let mute: TcpServer;
  let closed: number;
  const portOf = (server: TcpServer): number => (server.address() as AddressInfo).port;
  const listen = (server: TcpServer): Promise<void> => new Promise((done) => server.listen(0, '127.0.0.1', done));

  beforeAll(async () => {
    web = createHttp(({ url }, response) => response.writeHead(Number(url!.slice(1))).end());
    mute = createTcp((socket) => socket.on('error', () => undefined));
    const gone = createTcp();
    await Promise.all([web, mute, gone].map(listen));
    closed = portOf(gone);
    await new Promise((done) => gone.close(done));
  });
  afterAll(() => {
    web.close();
    mute.close();
  });

  test('a TCP check passes for an open port and fails for a closed one', async () => {
    expect(await probe(tcp(portOf(web)))).toBe('passes');
    expect(await probe(tcp(closed))).toBe('fails: ECONNREFUSED');
  });

  test.each([
    [200, 'passes'],
    [302, 'passes'],
    [404, 'fails: HTTP status 404'],
    [503, 'fails: HTTP status 503'],
  ])('an HTTP health check passes or fails according to the response status (status %i)', async (status, expected) => {
    expect(await probe({ kind: 'http', url: `http://127.0.0.1:${portOf(web)}/${status}` })).toBe(expected);
  });

  test.each([
    ['arrives in pieces', ['HT', 'TP/1.1 20', '0 OK\r\n\r', '\n'], 'passes'],
    ['has no reason phrase and bare line feeds', ['HTTP/1.0 204\n\n'], 'passes'],
    ['follows an interim one', ['HTTP/1.1 103 Hints\r\n\r\n', 'HTTP/1.1 500 No\r\n\r\n'], 'fails: HTTP status 500'],
    ['ends within the header', ['HTTP/1.1 200 OK\r\nServer:'], 'fails: ECONNRESET'],
    ['is empty', [], 'fails: ECONNRESET'],
    ['is of another protocol', ['SSH-2.0-server\r\n'], 'fails: the response is not HTTP'],
    ['has an endless header', ['HTTP/1.1 200 OK\r\n', 'x'.repeat(70_000)], 'fails: the response header is too long'],
  ])('an HTTP check judges a response that %s', async (_, pieces, expected) => {
    const server = createTcp({ noDelay: true }, (socket) => {
      socket.on('error', () => undefined).resume();
      const send = ([piece, ...rest]: string[]): unknown =>
        piece === undefined ? socket.end() : socket.write(piece, () => setTimeout(send, 5, rest));
      send(pieces);
    });
    await listen(server);
    const result = await probe({ kind: 'http', url: `http://127.0.0.1:${portOf(server)}/` });
    server.close();
    expect(result).toBe(expected);
  });

  test.each([200, 503])(
    'an HTTP check reads the body that follows status %i, and ends an endless one',
    async (status) => {
      const ends: string[] = [];
      const server = createTcp({ noDelay: true }, (socket) => {
        socket.on('error', () => undefined).resume();
        socket.write(`HTTP/1.0 ${status} Status\r\n\r\n`);
        let pieces = 0;
        const timer = setInterval(() => socket.write('body', (error) => error ?? pieces++), 5);
        socket.on('close', () => (clearInterval(timer), ends.push(pieces > 3 ? 'read' : 'cut off')));
      });
      await listen(server);
      const result = await probe({ kind: 'http', url: `http://127.0.0.1:${portOf(server)}/` });
      await vi.waitFor(() => expect(ends).toHaveLength(1), 10_000);
      server.close();
      expect([result, ends]).toEqual([status === 200 ? 'passes' : 'fails: HTTP status 503', ['read']]);
    },
    20_000,
  );

  test('the host of an HTTP check is sent as the Host header', async () => {
    const hosts: unknown[] = [];
    web.once('request', ({ headers }: IncomingMessage) => hosts.push(headers.host));
    const url = `http://127.0.0.1:${portOf(web)}/200`;
    expect(await probe({ kind: 'http', url, host: 'www.example.com:8080' })).toBe('passes');
    expect(hosts).toEqual(['www.example.com:8080']);
  });

  test('the host of an HTTPS check is sent as the TLS server name, without its port', async () => {
    const names: string[] = [];
    const server = createTls({
      SNICallback: (name, done) => {
        names.push(name);
        done(new Error('this server has no certificate'));
      },
    });
    await listen(server);
    await probe({ kind: 'http', url: `https://127.0.0.1:${portOf(server)}/`, host: 'www.example.com:8443' });
    server.close();
    expect(names).toEqual(['www.example.com']);
  });

  test('an HTTP check times out if the server hangs', async () => {
    const url = `http://127.0.0.1:${portOf(mute)}/`;
    expect(await probe({ kind: 'http', url }, 100)).toBe('fails: no answer within 100 ms');
  });
});

test("a process check fails for a missing process, and file checks follow the file's existence", async () => {
  const path = '/proc/self/status';
  expect(await probe({ kind: 'process', name: 'no-such-daemon' })).toBe('fails: no such process');
  expect(await probe({ kind: 'file', path, isThere: true })).toBe('passes');
  expect(await probe({ kind: 'file', path, isThere: false })).toBe('fails: the file exists');
  expect(await probe({ kind: 'file', path: '/no/such/file', isThere: true })).toBe('fails: the file does not exist');
  expect(await probe({ kind: 'file', path: '/no/such/file', isThere: false })).toBe('passes');
});

describe.skipIf(process.getuid?.() !== 0)('commands (needs root: only what root owns is run)', () => {
  let made: Programs;
  beforeAll(() => void (made = programs()));
  afterAll(() => made.remove());

  test('a command check is judged by its exit code and reports its last line of output', async () => {
    const run = (name: string, script: string, withinMs?: number) =>
      probe({ kind: 'command', command: [made.write(name, script)] }, withinMs);
    expect(await run('well', 'exit 0')).toBe('passes');
    expect(await run('ill', 'echo one; echo no backend; exit 2')).toBe('fails: exit code 2: no backend');
    expect(await run('slow', 'sleep 60', 200)).toMatch(/^fails: no (end|answer) within 200 ms/);
    expect(await probe({ kind: 'command', command: ['/no/such/program'] })).toMatch(/^fails: .*ENOENT/);
  });

  test('a running command check is killed when its caller aborts', async () => {
    const mark = join(made.folder, 'pid');
    const command = [made.write('waits', `echo $$ > ${mark}; exec sleep 60`)];
    const ending = new AbortController();
    const check = { kind: 'command', command } as const;
    const answered = runCheck({ kind: 'run-check', id: 1, package: 'web', check, withinMs: 60_000 }, ending);
    let pid = 0;
    await vi.waitFor(() => expect((pid = Number(readFileSync(mark, 'utf8')))).toBeGreaterThan(0), { timeout: 10_000 });
    ending.abort();
    expect((await answered).result).toBe('fails');
    await vi.waitFor(() => expect(existsSync(`/proc/${pid}`)).toBe(false), { timeout: 10_000 });
  });
});
