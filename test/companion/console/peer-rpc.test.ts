/** Tests requests from one companion process to another over loopback. */

import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import { listenForPeerRequests, requestFromPeer, type PeerRoute } from '../../../src/companion/console/peer-rpc.js';
import { openConnections } from './connections.js';

const [OLD, KEY, WRONG] = [randomBytes(32), randomBytes(32), randomBytes(32)];
const HOST = '127.0.0.1';

function pathTo(server: Server): PeerRoute {
  onTestFinished(() => void server.close());
  return { from: HOST, to: HOST, port: (server.address() as AddressInfo).port };
}

async function companion(): Promise<{ way: PeerRoute; asked: unknown[] }> {
  const asked: unknown[] = [];
  const answer = (question: unknown) => Promise.resolve({ number: asked.push(question) });
  return {
    way: pathTo(await listenForPeerRequests(HOST, 0, { askers: [HOST], keys: () => [OLD, KEY], answer })),
    asked,
  };
}

/** Starts a program other than baton on the port. */
async function foreignServer(reply: (question: Buffer, socket: Socket) => unknown): Promise<PeerRoute> {
  const server = createServer({ allowHalfOpen: true }, (socket) => {
    const pieces: Buffer[] = [];
    socket.on('data', (piece: Buffer) => pieces.push(piece)).on('error', () => undefined);
    socket.on('end', () => reply(Buffer.concat(pieces), socket));
  });
  await once(server.listen(0, HOST), 'listening');
  return pathTo(server);
}

const send = ({ port }: PeerRoute, bytes: Buffer): Promise<Buffer> =>
  buffer(connect(port, HOST).end(bytes)).catch(() => Buffer.alloc(0));

test("a node's web console process answers requests from peers under either key during a key rotation", async () => {
  const { way, asked } = await companion();
  expect([await requestFromPeer(way, OLD, 'one'), await requestFromPeer(way, KEY, 'two')]).toEqual([
    { number: 1 },
    { number: 2 },
  ]);
  expect(asked).toEqual(['one', 'two']);
});

test("a node's web console process drops peer requests with a wrong key, a foreign address, garbage or excess size, and still answers the next one", async () => {
  const { way, asked } = await companion();
  await expect(requestFromPeer(way, WRONG, 'key')).rejects.toThrow('hung-up');
  await expect(requestFromPeer({ ...way, from: '127.0.0.2' }, KEY, 'address')).rejects.toThrow('hung-up');
  await expect(requestFromPeer(way, KEY, randomBytes(10_000).toString('hex'))).rejects.toThrow('hung-up');
  for (const length of [0, 5, 200]) expect(await send(way, randomBytes(length))).toHaveLength(0);
  await requestFromPeer(way, KEY, 'good');
  expect(asked).toEqual(['good']);
});

test("idle connections from a peer's address do not lock out that peer", async () => {
  const { way } = await companion();
  await openConnections(way.port, 500);
  expect(await requestFromPeer(way, KEY, null, 30_000)).toEqual({ number: 1 });
});

test('a web console process encrypts its response to a peer, and the response cannot be replayed for another request', async () => {
  const { way } = await companion();
  let first: Buffer | undefined;
  const replaying = await foreignServer(async (question, socket) => socket.end((first ??= await send(way, question))));
  expect(await requestFromPeer(replaying, KEY, null)).toEqual({ number: 1 });
  expect(first!.toString('latin1')).not.toContain('number');
  await expect(requestFromPeer(replaying, KEY, null)).rejects.toThrow('garbled');
});

test.each<[string, (question: Buffer) => Buffer]>([
  ['garbage', () => randomBytes(100)],
  ['the question itself', (question) => question],
  ['a flood', () => Buffer.alloc(5 << 20)],
])('the client rejects %s as a response', async (_, answerTo) => {
  const way = await foreignServer((question, socket) => socket.end(answerTo(question)));
  await expect(requestFromPeer(way, KEY, null)).rejects.toThrow('garbled');
});

test('the client distinguishes a timeout from a closed port', async () => {
  await expect(requestFromPeer(await foreignServer(() => undefined), KEY, null, 50)).rejects.toThrow('silent');
  const server = await listenForPeerRequests(HOST, 0, { askers: [], keys: () => [], answer: () => Promise.resolve() });
  const way = pathTo(server);
  await once(server.close(), 'close');
  await expect(requestFromPeer(way, KEY, null)).rejects.toThrow('refused');
});
