/** Runs the `dns` check against UDP sockets that reply in ways that a correct server does not. */

import { createSocket, type RemoteInfo, type Socket } from 'node:dgram';
import { once } from 'node:events';
import { expect, onTestFinished, test } from 'vitest';
import { runCheck } from '../../../drivers/agent/check-runner.js';

async function bind(host: string, port = 0): Promise<Socket> {
  const socket = createSocket('udp4').bind(port, host);
  onTestFinished(() => void socket.close());
  await once(socket, 'listening');
  return socket;
}

/** Starts a check, and returns the query that the server has received. */
async function ask(name: string, withinMs = 5000) {
  const server = await bind('127.0.0.1');
  const check = { kind: 'dns', name, host: '127.0.0.1', port: server.address().port } as const;
  const answer = runCheck({ kind: 'run-check', id: 1, package: 'dns', check, withinMs });
  const [query, client] = (await once(server, 'message')) as [Buffer, RemoteInfo];
  const send = (message: Buffer, from = server): void => from.send(message, client.port, client.address);
  const response = (code: number): Buffer => Buffer.from([query[0]!, query[1]!, 0x81, code, ...query.subarray(4)]);
  return { port: check.port, query, send, response, answer };
}

test.each([
  ['example.lan', '076578616d706c65036c616e00'],
  ['example.lan.', '076578616d706c65036c616e00'],
  ['.', '00'],
])('the query for %s is a recursive query for its A record', async (name, encoded) => {
  const { query, send, response, answer } = await ask(name);
  expect(query.subarray(2).toString('hex')).toBe(`01000001000000000000${encoded}00010001`);
  send(response(0));
  expect(await answer).toMatchObject({ result: 'passes' });
});

test.each([1, 2, 3, 4, 5, 15])('the response code %i fails', async (responseCode) => {
  const { send, response, answer } = await ask('example.lan');
  send(response(responseCode));
  expect(await answer).toMatchObject({ result: 'fails', failure: { code: 'dns-error', responseCode } });
});

test('only a response to the query, from the address and port that were asked, counts', async () => {
  const { port, query, send, response, answer } = await ask('example.lan');
  send(response(0), await bind('127.0.0.2', port));
  send(response(0), await bind('127.0.0.1'));
  const withOtherId = response(0).fill(query[0]! ^ 1, 0, 1);
  for (const message of [Buffer.alloc(0), response(0).subarray(0, 11), query, withOtherId]) send(message);
  send(response(2));
  expect(await answer).toMatchObject({ failure: { code: 'dns-error', responseCode: 2 } });
});

test('a server that does not reply causes a timeout', async () => {
  const { answer } = await ask('example.lan', 100);
  expect(await answer).toMatchObject({ failure: { code: 'timed-out' } });
});
