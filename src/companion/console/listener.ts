/** The port of the page and the metrics: HTTP, or HTTPS with the certificate of the cluster file. */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer, type RequestListener, type Server } from 'node:http';
import { hostAndPort, type WebPage } from '../config/web-page.js';

const CONNECTIONS_MAX = 500;
const TIMES = { headersTimeout: 10_000, requestTimeout: 20_000 };
const CERTIFICATE_READ_EACH_MS = 10 * 60_000;

const REASONS: Readonly<Record<string, string>> = {
  EADDRINUSE: 'another program has that port',
  EADDRNOTAVAIL: 'this node has no such address',
  EACCES: 'batond may not take a port below 1024',
};

/** Throws an Error whose message is fit for an alarm. */
export async function listen(page: WebPage, answer: RequestListener): Promise<Server> {
  try {
    const { cert, key } = page;
    const server =
      cert !== undefined && key !== undefined ? await secureServer(cert, key, answer) : createServer(TIMES, answer);
    server.maxConnections = CONNECTIONS_MAX;
    await once(server.listen(hostAndPort(page.listen)), 'listening');
    // Later errors are connections that could not be accepted, for want of descriptors.
    return server.on('error', () => undefined);
  } catch (error) {
    const { code = '', syscall, message } = error as NodeJS.ErrnoException;
    const reason =
      (syscall === 'listen' && REASONS[code]) ||
      (code.startsWith('ERR_OSSL') ? `cert and key are no pair of PEM files (${message})` : message);
    throw new Error(`page and metrics cannot be served on ${page.listen}: ${reason}`, { cause: error });
  }
}

async function secureServer(cert: string, key: string, answer: RequestListener): Promise<Server> {
  const read = () => ({ cert: readFileSync(cert), key: readFileSync(key) });
  const server = (await import('node:https')).createServer(
    { ...TIMES, ...read(), handshakeTimeout: TIMES.headersTimeout },
    answer,
  );
  const renew = (): void => {
    try {
      server.setSecureContext(read());
    } catch {
      // The files may be in the middle of their renewal; the certificate that was read before serves on.
    }
  };
  return server.once('listening', () => {
    const timer = setInterval(renew, CERTIFICATE_READ_EACH_MS);
    server.once('close', () => clearInterval(timer));
  });
}
