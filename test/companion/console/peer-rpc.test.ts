/** A question of one companion to another, on loopback. */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import { answerOn, ask, type Way } from '../../src/console/exchange.js';

const [OLD, KEY, WRONG] = [randomBytes(32), randomBytes(32), randomBytes(32)];
const HOST = '127.0.0.1';

function wayTo(server: Server): Way {
  onTestFinished(() => void server.close());
  return { from: HOST, to: HOST, port: (server.address() as AddressInfo).port };
}

async function companion(): Promise<{ way: Way; asked: unknown[] }> {
  const asked: unknown[] = [];
  const answer = (question: unknown) => Promise.resolve({ number: asked.push(question) });
  return { way: wayTo(await answerOn(HOST, 0, { askers: [HOST], keys: () => [OLD, KEY], answer })), asked };
}

/** Another program on that port. */
async function stranger(reply: (question: Buffer, socket: Socket) => unknown): Promise<Way> {
  const server = createServer({ allowHalfOpen: true }, (socket) => {
    const pieces: Buffer[] = [];
    socket.on('data', (piece: Buffer) => pieces.push(piece)).on('error', () => undefined);
    socket.on('end', () => reply(Buffer.concat(pieces), socket));
  });
  await once(server.listen(0, HOST), 'listening');
  return wayTo(server);
}

const send = ({ port }: Way, bytes: Buffer): Promise<Buffer> =>
  buffer(connect(port, HOST).end(bytes)).catch(() => Buffer.alloc(0));

test('it is answered under either key of a rotation', async () => {
  const { way, asked } = await companion();
  expect([await ask(way, OLD, 'one'), await ask(way, KEY, 'two')]).toEqual([{ number: 1 }, { number: 2 }]);
  expect(asked).toEqual(['one', 'two']);
});

test('a wrong key, an address of no node, garbage and too much are hung up on, and the next one is answered', async () => {
  const { way, asked } = await companion();
  await expect(ask(way, WRONG, 'key')).rejects.toThrow('hung-up');
  await expect(ask({ ...way, from: '127.0.0.2' }, KEY, 'address')).rejects.toThrow('hung-up');
  await expect(ask(way, KEY, randomBytes(10_000).toString('hex'))).rejects.toThrow('hung-up');
  for (const length of [0, 5, 200]) expect(await send(way, randomBytes(length))).toHaveLength(0);
  await ask(way, KEY, 'good');
  expect(asked).toEqual(['good']);
});

test('an answer is good for its own question alone, and nothing of it can be read on the way', async () => {
  const { way } = await companion();
  let first: Buffer | undefined;
  const replaying = await stranger(async (question, socket) => socket.end((first ??= await send(way, question))));
  expect(await ask(replaying, KEY, null)).toEqual({ number: 1 });
  expect(first!.toString('latin1')).not.toContain('number');
  await expect(ask(replaying, KEY, null)).rejects.toThrow('garbled');
});

test.each<[string, (question: Buffer) => Buffer]>([
  ['garbage', () => randomBytes(100)],
  ['the question itself', (question) => question],
  ['a flood', () => Buffer.alloc(5 << 20)],
])('%s is no answer', async (_, answerTo) => {
  const way = await stranger((question, socket) => socket.end(answerTo(question)));
  await expect(ask(way, KEY, null)).rejects.toThrow('garbled');
});

test('silence ends with the time-out, and a closed port is told from it', async () => {
  await expect(ask(await stranger(() => undefined), KEY, null, 50)).rejects.toThrow('silent');
  const server = await answerOn(HOST, 0, { askers: [], keys: () => [], answer: () => Promise.resolve() });
  const way = wayTo(server);
  await once(server.close(), 'close');
  await expect(ask(way, KEY, null)).rejects.toThrow('refused');
});
