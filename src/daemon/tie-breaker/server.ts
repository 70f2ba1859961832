/**
 * The tie-breaker: a TCP server that stores one encrypted record for the nodes of one cluster. It makes no decisions,
 * opens no connections and needs no privileges.
 */

import { once } from 'node:events';
import { createServer, type AddressInfo, type Socket } from 'node:net';
import {
  decodeRequest,
  encodeRefusal,
  encodeReply,
  FrameReader,
  type Identity,
  type Refusal,
} from '../../../drivers/arbiter/tie-breaker/protocol.js';
import type { Ms } from '../../base/time.js';
import { readFailureReason } from '../../config/reading/bounded-file.js';
import type { TieBreakerCredentials } from '../../config/tie-breaker-credentials.js';
import { StartupError } from '../../host/startup-error.js';
import { Admission } from './admission.js';
import { RECORD_FILE_NAME, RegisterStore } from './store.js';

const IDLE_MS: Ms = 60_000;
/** A new connection must send an authentic request within this time, however many bytes it sends. */
const AUTHENTICATE_WITHIN_MS: Ms = 5000;
const REFUSAL_LOG_INTERVAL_MS: Ms = 60_000;

const REFUSAL_TEXTS: Record<Refusal, string> = {
  protocol: 'it is not a request of a compatible version of baton',
  cluster: 'it comes from a cluster with another name. A tie-breaker serves only one cluster',
  key: 'it was made with another cluster key. If the key was replaced, run: baton join NODE --tie-breaker --force',
};

export interface TieBreakerOptions {
  credentials: TieBreakerCredentials;
  stateDir: string;
  /** The local IP address to listen on. The default is all addresses. */
  listen?: string | undefined;
  log: (line: string) => void;
}

export interface RunningTieBreaker {
  port: number;
  close(): Promise<void>;
}

/** Thrown if the tie-breaker cannot start. The message says what to do. */
export class TieBreakerStartError extends Error {
  override readonly name = 'TieBreakerStartError';
}

export async function startTieBreaker(options: TieBreakerOptions): Promise<RunningTieBreaker> {
  const { credentials, stateDir, listen, log } = options;
  const server = createServer({ noDelay: true });
  try {
    await once(server.listen({ port: credentials.port, ...(listen !== undefined && { host: listen }) }), 'listening');
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    throw new TieBreakerStartError(
      code === 'EADDRINUSE'
        ? `TCP port ${credentials.port} is in use. Stop the program that uses it, or choose another port with: baton join NODE --tie-breaker --address HOST:PORT`
        : `cannot listen on TCP port ${credentials.port}: ${message}`,
    );
  }
  // The record is read only now, because another tie-breaker could have written it for as long as it had the port.
  let store: RegisterStore;
  try {
    store = new RegisterStore(stateDir, credentials.cluster, log);
  } catch (error) {
    server.close();
    if (error instanceof StartupError) throw new TieBreakerStartError(error.message);
    throw new TieBreakerStartError(
      `cannot use ${RECORD_FILE_NAME} in ${stateDir}: ${readFailureReason(error)}\nChoose a directory that this user can write with --state-dir. If the file is unreadable, delete it.`,
    );
  }
  const identity = { cluster: credentials.cluster, keys: credentials.keys.map((key) => Buffer.from(key, 'hex')) };
  const clients = new Clients(identity, store, log);
  server.on('connection', (socket) => clients.accept(socket));
  server.on('error', ({ message }) => log(`A connection could not be accepted: ${message}`));
  return {
    port: (server.address() as AddressInfo).port,
    async close() {
      clients.close();
      await once(server.close(), 'close');
    },
  };
}

class Clients {
  readonly #identity: Identity;
  readonly #store: RegisterStore;
  readonly #log: (line: string) => void;
  readonly #admission = new Admission<Socket>();
  readonly #loggedAt = new Map<Refusal, Ms>();

  constructor(identity: Identity, store: RegisterStore, log: (line: string) => void) {
    this.#identity = identity;
    this.#store = store;
    this.#log = log;
  }

  accept(socket: Socket): void {
    this.#admission.add(socket, socket.remoteAddress ?? '')?.destroy();
    const reader = new FrameReader();
    socket.on('data', (chunk: Buffer) => {
      const frame = reader.add(chunk);
      // A client that does not read its answers must not fill this process's memory with them.
      if (frame === 'invalid' || socket.writableLength > 0) return this.#drop(socket);
      const bytes = frame === 'incomplete' ? reader.announcedBytes : frame.length;
      if (!this.#admission.allowsFrame(socket, bytes, performance.now())) this.#drop(socket);
      else if (frame !== 'incomplete') this.#answer(socket, frame);
    });
    const deadline = setTimeout(() => {
      if (!this.#admission.isAuthenticated(socket)) this.#drop(socket);
    }, AUTHENTICATE_WITHIN_MS);
    socket.once('close', () => clearTimeout(deadline));
    socket.setTimeout(IDLE_MS);
    for (const event of ['timeout', 'error', 'close']) socket.on(event, () => this.#drop(socket));
  }

  close(): void {
    for (const socket of this.#admission.connections) this.#drop(socket);
  }

  #answer(socket: Socket, frame: Buffer): void {
    const request = decodeRequest(this.#identity, frame);
    if (typeof request === 'string') return this.#refuse(socket, request);
    this.#admission.authenticate(socket);
    socket.write(encodeReply(this.#identity, request.nonce, this.#store.apply(request.operation)));
  }

  #refuse(socket: Socket, refusal: Refusal): void {
    const now = performance.now();
    if (now - (this.#loggedAt.get(refusal) ?? -Infinity) >= REFUSAL_LOG_INTERVAL_MS) {
      this.#loggedAt.set(refusal, now);
      this.#log(`A request from ${socket.remoteAddress} was refused, because ${REFUSAL_TEXTS[refusal]}`);
    }
    socket.pause().end(encodeRefusal(refusal), () => this.#drop(socket));
  }

  #drop(socket: Socket): void {
    this.#admission.remove(socket);
    socket.destroy();
  }
}
