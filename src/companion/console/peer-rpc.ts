/**
 * One question of a companion to another, and its answer: a TCP connection each, on which each side sends one parcel and ends. Both are
 * sealed under the cluster key. The answer repeats the question's nonce, so an old one cannot be played again. A question that is
 * played again gets an answer that only the key opens, and changes nothing.
 */
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { pack, unpack } from '../daemon/parcel.js';

/** The stationary addresses of the two nodes on one net. */
export interface Way {
  from: string;
  to: string;
  port: number;
}

/** `hung-up`: it has not taken the question. `garbled`: what came is no answer to it. */
export class NoAnswer extends Error {
  override readonly name = 'NoAnswer';
  constructor(readonly why: 'refused' | 'silent' | 'hung-up' | 'garbled') {
    super(why);
  }
}

/** Other things are sealed under the same key, and a question must not pass for its own answer. */
const KINDS = { question: 'console question 1', answer: 'console answer 1' };
const BYTES_MAX = { question: 4096, answer: 4 << 20 };
const CONNECTIONS_MAX = 64;
/** For the whole exchange, however slowly the other side trickles. */
const WITHIN_MS = 3000;

interface Letter {
  kind: string;
  nonce: string;
  body: unknown;
}

/** Throws NoAnswer. */
export async function ask(way: Way, key: Uint8Array, body: unknown, withinMs = WITHIN_MS): Promise<unknown> {
  const nonce = randomUUID();
  const socket = connect({ host: way.to, port: way.port, localAddress: way.from });
  socket.end(sealed({ kind: KINDS.question, nonce, body }, key));
  endIn(socket, withinMs);
  const parcel = await parcelFrom(socket, BYTES_MAX.answer).finally(() => socket.destroy());
  if (parcel === '') throw new NoAnswer('hung-up');
  const answer = opened(parcel, key);
  if (answer?.kind !== KINDS.answer || answer.nonce !== nonce) throw new NoAnswer('garbled');
  return answer.body;
}

export interface Answerer {
  /** The addresses that may ask. */
  askers: readonly string[];
  keys: () => readonly Uint8Array[];
  /** If it throws, the asker is hung up on. */
  answer: (question: unknown) => Promise<unknown>;
}

/** Throws the ErrnoException of `listen`. */
export async function answerOn(host: string, port: number, answerer: Answerer): Promise<Server> {
  const server = createServer({ allowHalfOpen: true }, (socket) => {
    if (answerer.askers.includes(socket.remoteAddress ?? '')) reply(socket, answerer).catch(() => socket.destroy());
    else socket.destroy();
  });
  server.maxConnections = CONNECTIONS_MAX;
  await once(server.listen({ host, port }), 'listening');
  // Later errors are connections that could not be accepted, for want of descriptors.
  return server.on('error', () => undefined);
}

/** Under the key of the question: during a rotation that is the one which the asker is sure to have. */
async function reply(socket: Socket, { keys, answer }: Answerer): Promise<void> {
  endIn(socket, WITHIN_MS);
  const parcel = await parcelFrom(socket, BYTES_MAX.question);
  for (const key of keys()) {
    const question = opened(parcel, key);
    if (question?.kind !== KINDS.question) continue;
    socket.end(sealed({ kind: KINDS.answer, nonce: question.nonce, body: await answer(question.body) }, key));
    return;
  }
  socket.destroy();
}

function endIn(socket: Socket, ms: number): void {
  const timer = setTimeout(() => socket.destroy(), ms);
  socket.once('close', () => clearTimeout(timer));
}

function parcelFrom(socket: Socket, bytesMax: number): Promise<string> {
  return new Promise((resolve, reject) => {
    let parcel = '';
    socket.setEncoding('latin1').on('data', (piece: string) => {
      parcel += piece;
      if (parcel.length <= bytesMax) return;
      reject(new NoAnswer('garbled'));
      socket.destroy();
    });
    socket.once('end', () => resolve(parcel));
    socket.on('error', ({ code }: NodeJS.ErrnoException) => {
      const isReset = code === 'ECONNRESET' || code === 'EPIPE' || code === 'ENOTCONN';
      reject(new NoAnswer(code === 'ECONNREFUSED' ? 'refused' : isReset ? 'hung-up' : 'silent'));
    });
    socket.once('close', () => reject(new NoAnswer('silent')));
  });
}

function sealed(letter: Letter, key: Uint8Array): Buffer {
  return Buffer.from(pack(JSON.stringify(letter), [key]), 'latin1');
}

function opened(parcel: string, key: Uint8Array): Letter | null {
  try {
    return JSON.parse(unpack(parcel, [key]) ?? 'null') as Letter | null;
  } catch {
    return null;
  }
}
