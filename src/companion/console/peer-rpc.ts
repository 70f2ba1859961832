/**
 * Implements requests between the companion processes of two nodes. Each request uses its own TCP connection, on which
 * each side sends one message and then closes its side. Both messages are encrypted and authenticated with the cluster
 * key. The response repeats the request's nonce, so an old response cannot be replayed. A replayed request changes
 * nothing, and its response can only be read with the key.
 */

import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { encryptConfigText, decryptConfigText } from '../../../drivers/config-payload.js';
import { ConnectionPool, LISTEN_BACKLOG } from './connection-pool.js';

/** A route to a peer: the two nodes' own (not virtual) IP addresses on one network, and the port to connect to. */
export interface PeerRoute {
  from: string;
  to: string;
  port: number;
}

/**
 * An error for a request that got no valid response. `hung-up` means that the peer did not accept the request, and
 * `garbled` that the data received is not a response to it.
 */
export class PeerRequestError extends Error {
  override readonly name = 'PeerRequestError';
  constructor(readonly why: 'refused' | 'silent' | 'hung-up' | 'garbled') {
    super(why);
  }
}

/**
 * The message type tags. They are needed because other data is encrypted with the same key, and a request must not be
 * mistaken for its own response.
 */
const KINDS = { question: 'console question 1', answer: 'console answer 1' };
const BYTES_MAX = { question: 4096, answer: 4 << 20 };
/** The limit applies separately to the connections that have sent a valid request, and to those that have not. */
const CONNECTIONS_MAX = 64;
/** The time limit for the whole exchange, however slowly the other side sends. */
const TIMEOUT_MS = 3000;

interface RpcMessage {
  kind: string;
  nonce: string;
  body: unknown;
}

/**
 * Sends a request to a peer and returns the body of its response. Throws `PeerRequestError` if there is no valid
 * response.
 */
export async function requestFromPeer(
  route: PeerRoute,
  key: Uint8Array,
  body: unknown,
  withinMs = TIMEOUT_MS,
): Promise<unknown> {
  const nonce = randomUUID();
  const socket = connect({ host: route.to, port: route.port, localAddress: route.from });
  socket.end(encryptMessage({ kind: KINDS.question, nonce, body }, key));
  destroyAfter(socket, withinMs);
  const payload = await readPayload(socket, BYTES_MAX.answer).finally(() => socket.destroy());
  if (payload === '') throw new PeerRequestError('hung-up');
  const answer = decryptMessage(payload, key);
  if (answer?.kind !== KINDS.answer || answer.nonce !== nonce) throw new PeerRequestError('garbled');
  return answer.body;
}

export interface PeerRequestHandler {
  /** The source addresses that are allowed to send requests. */
  askers: readonly string[];
  keys: () => readonly Uint8Array[];
  /** Computes the response to a request. If it throws, the connection is closed. */
  answer: (question: unknown) => Promise<unknown>;
}

/** Starts a server that answers requests from peers. Throws the `ErrnoException` from `listen` if it cannot. */
export async function listenForPeerRequests(host: string, port: number, handler: PeerRequestHandler): Promise<Server> {
  const [waiting, authenticated] = [new ConnectionPool(CONNECTIONS_MAX), new ConnectionPool(CONNECTIONS_MAX)];
  const server = createServer({ allowHalfOpen: true }, (socket) => {
    if (!handler.askers.includes(socket.remoteAddress ?? '')) return void socket.destroy();
    waiting.add(socket);
    socket.once('close', () => [waiting, authenticated].forEach((pool) => pool.remove(socket)));
    const answer = (question: unknown): Promise<unknown> => {
      waiting.remove(socket);
      authenticated.add(socket);
      return handler.answer(question);
    };
    reply(socket, { ...handler, answer }).catch(() => socket.destroy());
  });
  await once(server.listen({ host, port, backlog: LISTEN_BACKLOG }), 'listening');
  // Ignore later errors, which come from connections that could not be accepted for lack of file descriptors.
  return server.on('error', () => undefined);
}

/**
 * Answers one request, using the key that the request was encrypted with. During a key rotation, that is the only key
 * that the client is sure to have.
 */
async function reply(socket: Socket, { keys, answer }: PeerRequestHandler): Promise<void> {
  destroyAfter(socket, TIMEOUT_MS);
  const payload = await readPayload(socket, BYTES_MAX.question);
  for (const key of keys()) {
    const question = decryptMessage(payload, key);
    if (question?.kind !== KINDS.question) continue;
    socket.end(encryptMessage({ kind: KINDS.answer, nonce: question.nonce, body: await answer(question.body) }, key));
    return;
  }
  socket.destroy();
}

function destroyAfter(socket: Socket, ms: number): void {
  const timer = setTimeout(() => socket.destroy(), ms);
  socket.once('close', () => clearTimeout(timer));
}

function readPayload(socket: Socket, bytesMax: number): Promise<string> {
  return new Promise((resolve, reject) => {
    let payload = '';
    socket.setEncoding('latin1').on('data', (piece: string) => {
      payload += piece;
      if (payload.length <= bytesMax) return;
      reject(new PeerRequestError('garbled'));
      socket.destroy();
    });
    socket.once('end', () => resolve(payload));
    socket.on('error', ({ code }: NodeJS.ErrnoException) => {
      const isReset = code === 'ECONNRESET' || code === 'EPIPE' || code === 'ENOTCONN';
      reject(new PeerRequestError(code === 'ECONNREFUSED' ? 'refused' : isReset ? 'hung-up' : 'silent'));
    });
    socket.once('close', () => reject(new PeerRequestError('silent')));
  });
}

function encryptMessage(message: RpcMessage, key: Uint8Array): Buffer {
  return Buffer.from(encryptConfigText(JSON.stringify(message), [key]), 'latin1');
}

function decryptMessage(payload: string, key: Uint8Array): RpcMessage | null {
  try {
    return JSON.parse(decryptConfigText(payload, [key]) ?? 'null') as RpcMessage | null;
  } catch {
    return null;
  }
}
