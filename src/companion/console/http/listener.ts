/** Opens the port of the web console and the metrics in the HTTP process, with or without TLS. */

import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import { LISTEN_BACKLOG } from '../connection-pool.js';
import type { ListenSettings } from './channel.js';
import { HTTP_LIMITS } from './limits.js';

const OPTIONS = {
  maxHeaderSize: HTTP_LIMITS.headerBytes,
  headersTimeout: HTTP_LIMITS.headersMs,
  requestTimeout: HTTP_LIMITS.requestMs,
  connectionsCheckingInterval: 1000,
};

const REASONS: Readonly<Record<string, string>> = {
  EADDRINUSE: 'another program is using that port',
  EADDRNOTAVAIL: 'this node does not have that address',
  EACCES: 'batond is not permitted to listen on a port below 1024',
};

/** Starts the HTTP or HTTPS server. If it cannot, it throws an `Error` whose message is suitable for an alarm. */
export async function startConsoleServer({ host, port, tls }: ListenSettings): Promise<Server> {
  try {
    const server = tls
      ? (await import('node:https')).createServer({ ...OPTIONS, ...tls, handshakeTimeout: HTTP_LIMITS.headersMs })
      : createServer(OPTIONS);
    await once(server.listen({ host, port, backlog: LISTEN_BACKLOG }), 'listening');
    // Ignore later errors, which come from connections that could not be accepted for lack of file descriptors.
    return server.on('error', () => undefined);
  } catch (error) {
    const { code = '', syscall, message } = error as NodeJS.ErrnoException;
    const reason =
      (syscall === 'listen' && REASONS[code]) ||
      (code.startsWith('ERR_OSSL')
        ? `console.cert and console.key are not a matching certificate and key in PEM format (${message})`
        : message);
    throw new Error(reason, { cause: error });
  }
}
