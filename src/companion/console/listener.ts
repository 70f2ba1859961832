/**
 * Opens the port of the web console and the metrics. It serves HTTP, or HTTPS with the certificate from the
 * configuration file.
 */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer, type RequestListener, type Server } from 'node:http';
import { splitHostAndPort, type WebConsoleConfig } from '../../config/model/web-console.js';

const CONNECTIONS_MAX = 500;
const TIMEOUTS = { headersTimeout: 10_000, requestTimeout: 20_000 };
const CERTIFICATE_RELOAD_INTERVAL_MS = 10 * 60_000;

const REASONS: Readonly<Record<string, string>> = {
  EADDRINUSE: 'another program is using that port',
  EADDRNOTAVAIL: 'this node does not have that address',
  EACCES: 'batond is not permitted to listen on a port below 1024',
};

/** Starts the HTTP or HTTPS server. If it cannot, it throws an `Error` whose message is suitable for an alarm. */
export async function startConsoleServer(page: WebConsoleConfig, handler: RequestListener): Promise<Server> {
  try {
    const { cert, key } = page;
    const server =
      cert !== undefined && key !== undefined
        ? await secureServer(cert, key, handler)
        : createServer(TIMEOUTS, handler);
    server.maxConnections = CONNECTIONS_MAX;
    await once(server.listen(splitHostAndPort(page.listen)), 'listening');
    // Ignore later errors, which come from connections that could not be accepted for lack of file descriptors.
    return server.on('error', () => undefined);
  } catch (error) {
    const { code = '', syscall, message } = error as NodeJS.ErrnoException;
    const reason =
      (syscall === 'listen' && REASONS[code]) ||
      (code.startsWith('ERR_OSSL')
        ? `console.cert and console.key are not a matching certificate and key in PEM format (${message})`
        : message);
    throw new Error(`the web console and the metrics cannot be served on ${page.listen}: ${reason}`, { cause: error });
  }
}

async function secureServer(cert: string, key: string, handler: RequestListener): Promise<Server> {
  const read = () => ({ cert: readFileSync(cert), key: readFileSync(key) });
  const server = (await import('node:https')).createServer(
    { ...TIMEOUTS, ...read(), handshakeTimeout: TIMEOUTS.headersTimeout },
    handler,
  );
  const renew = (): void => {
    try {
      server.setSecureContext(read());
    } catch {
      // The files may be in the middle of a renewal, so keep using the certificate that was loaded before.
    }
  };
  return server.once('listening', () => {
    const timer = setInterval(renew, CERTIFICATE_RELOAD_INTERVAL_MS);
    server.once('close', () => clearInterval(timer));
  });
}
