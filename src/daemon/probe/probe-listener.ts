/** Answers a load balancer's health probes on one TCP port. It never parses what a client sends. */

import { createServer, type Server, type Socket } from 'node:net';
import type { Ms } from '../../base/time.js';

const RESPONSE = 'HTTP/1.1 200 OK\r\nContent-Length: 0\r\nConnection: close\r\n\r\n';
/** Beyond this number, the oldest connection is closed, so that idle clients cannot lock the load balancer out. */
export const CONNECTIONS_MAX = 64;
const CONNECTION_LIFETIME_MS: Ms = 5000;
const RETRY_MS: Ms = 1000;

export class ProbeListener {
  /** Why the port could not be opened, or null if no attempt has failed since the last success. */
  error: NodeJS.ErrnoException | null = null;
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();
  #retry: NodeJS.Timeout | undefined;

  /** Listens on all addresses, and retries until `close` is called. `onChange` is called after each attempt. */
  constructor(port: number, onChange: () => void) {
    const server = (this.#server = createServer({ pauseOnConnect: true }, (socket) => this.#answer(socket)));
    server.on('listening', () => {
      this.error = null;
      onChange();
    });
    server.on('error', (error) => {
      // A failed accept leaves the port open.
      if (server.listening) return;
      this.error = error;
      this.#retry = setTimeout(() => server.listen(port), RETRY_MS);
      onChange();
    });
    server.listen(port);
  }

  /** Closes the port and all of its connections before it returns. */
  close(): void {
    clearTimeout(this.#retry);
    this.#server.removeAllListeners().on('error', () => undefined);
    this.#server.close();
    for (const socket of this.#sockets) socket.destroy();
  }

  #answer(socket: Socket): void {
    const [oldest] = this.#sockets;
    if (oldest !== undefined && this.#sockets.size >= CONNECTIONS_MAX) this.#sockets.delete(oldest.destroy());
    this.#sockets.add(socket);
    const lifetime = setTimeout(() => socket.destroy(), CONNECTION_LIFETIME_MS);
    socket.on('error', () => undefined);
    socket.on('close', () => {
      clearTimeout(lifetime);
      this.#sockets.delete(socket);
    });
    // A TCP probe sends nothing. Anything after the first segment stays unread, so that a client cannot keep this thread busy.
    socket.once('data', () => socket.pause().end(RESPONSE)).resume();
  }
}
