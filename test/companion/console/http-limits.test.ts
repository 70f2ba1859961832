/** Tests that the HTTP server stays available and bounded when clients are idle, slow or send too much. */

import { once } from 'node:events';
import { Socket } from 'node:net';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { ConnectionPool } from '../../../src/companion/console/connection-pool.js';
import { HTTP_LIMITS } from '../../../src/companion/console/http/limits.js';
import { startLab } from '../../kit/simulator.js';
import { countOpen, openConnections } from './connections.js';
import { consoleScenario } from './network.js';
import { startSimulatedConsole, type SimulatedConsole } from './simulated-page.js';

const PATIENTLY = { timeout: 30_000 };

describe('the HTTP server', { timeout: 60_000 }, () => {
  let page: SimulatedConsole;
  let port: number;
  const post = (path: string, length: number, token = page.token('watch')): string =>
    `POST ${path} HTTP/1.1\r\nHost: a\r\nAuthorization: Bearer ${token}\r\nContent-Length: ${length}\r\n\r\n`;
  const metrics = (): string =>
    `GET /metrics HTTP/1.1\r\nHost: a\r\nAuthorization: Bearer ${page.token('watch')}\r\n\r\n`;
  const statusOf = async (request: string): Promise<number> => {
    const [socket] = await openConnections(port, 1, request);
    return Number(String(await once(socket!, 'data')).split(' ')[1]);
  };

  beforeAll(async () => {
    const lab = await startLab(consoleScenario(['alpha', 'beta', 'gamma'], {}));
    await lab.runUntil(1000);
    page = await startSimulatedConsole(lab, 'alpha');
    port = Number(new URL(page.url).port);
  }, 60_000);
  afterAll(() => page.close());

  test.each([
    ['nothing', ''],
    ['part of the headers', 'GET /metrics HTTP/1.1\r\nHost'],
    ['part of a body', `${post('/past', 1000, 'wrong')}{`],
  ])('connections without a token that send %s displace neither new clients nor viewers', async (_, text) => {
    const [viewer] = await openConnections(port, 1, `${post('/live', 2)}{}`);
    await once(viewer!, 'data');
    const idle = await openConnections(port, HTTP_LIMITS.idleConnections + 100, text);
    expect(await statusOf(metrics())).toBe(200);
    await expect.poll(() => countOpen(idle), PATIENTLY).toBeLessThanOrEqual(HTTP_LIMITS.idleConnections);
    expect(viewer!.closed).toBe(false);
  });

  test('oversized headers and bodies are refused before they are complete', async () => {
    expect(await statusOf(`GET / HTTP/1.1\r\nHost: ${'a'.repeat(HTTP_LIMITS.headerBytes)}`)).toBe(431);
    expect(await statusOf(post('/cause', HTTP_LIMITS.bodyBytes + 1))).toBe(413);
    expect(await statusOf(post('/cause', HTTP_LIMITS.bodyBytes) + '\0'.repeat(HTTP_LIMITS.bodyBytes))).toBe(400);
  });

  test('a connection with too many pipelined requests is closed without a response', async () => {
    const sockets = await openConnections(port, 1, metrics().repeat(HTTP_LIMITS.pipelinedRequests + 1));
    await expect.poll(() => countOpen(sockets), PATIENTLY).toBe(0);
    expect(sockets[0]!.bytesRead).toBe(0);
  });

  test('requests with a token are limited, and stop counting when their clients disconnect', async () => {
    const slow = await openConnections(port, HTTP_LIMITS.activeRequests + 20, post('/cause', 10));
    await expect.poll(() => statusOf(metrics()), PATIENTLY).toBe(503);
    for (const socket of slow) socket.destroy();
    await expect.poll(() => statusOf(metrics()), PATIENTLY).toBe(200);
  });
});

test.each<[string, (index: number) => string, number]>([
  ['of an address that has many', (index) => (index < 5 ? 'browser' : 'other'), 5],
  ['of all if no address has many', (index) => (index > 25 ? 'browser' : `host${index}`), 0],
])('a full connection pool closes the oldest connection %s', (_, addressOf, expected) => {
  const pool = new ConnectionPool(30);
  const sockets = Array.from({ length: 31 }, (_, index) =>
    Object.defineProperty(new Socket(), 'remoteAddress', { value: addressOf(index) }),
  );
  for (const socket of sockets) pool.add(socket);
  expect(sockets.flatMap(({ destroyed }, index) => (destroyed ? [index] : []))).toEqual([expected]);
});
