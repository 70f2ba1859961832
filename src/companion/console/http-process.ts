/** Runs the unprivileged HTTP process (http/main.ts), and reads the TLS files for it, which may be private to root. */

import { readFileSync, statSync } from 'node:fs';
import type { Socket } from 'node:net';
import { fileURLToPath } from 'node:url';
import { splitHostAndPort, type WebConsoleConfig } from '../../base/model/web-console.js';
import { packageRoot } from '../../config/version.js';
import { startConfinedServer } from '../../host/confined-server.js';
import type { CompanionContext } from '../service.js';
import { readAssets } from './assets.js';
import { HttpExchanges, type HttpHandler } from './http-exchange.js';
import { receiveMessages, sendMessage, type HttpProcessMessage, type TlsCredentials } from './http/channel.js';
import { HTTP_LIMITS } from './http/limits.js';

const PROGRAM = {
  name: 'baton-http',
  description: 'baton web console and metrics',
  script: fileURLToPath(new URL('dist/bundles/http.js', packageRoot())),
};
export const RETRY_DELAY_MS = 2000;
const CERTIFICATE_RELOAD_INTERVAL_MS = 10 * 60_000;
const MAX_PEM_BYTES = 1024 * 1024;
/** JSON needs up to six characters for each byte of a body. */
const MAX_MESSAGE_LENGTH = 8 * HTTP_LIMITS.bodyBytes;

/**
 * Serves HTTP until the context's signal is aborted. `report` receives the reason why the port cannot be opened yet, and
 * null once it is open. Throws an `Error` if the HTTP process cannot be started, or exits.
 */
export async function serveHttp(
  { cluster, runDir, signal }: CompanionContext,
  handler: HttpHandler,
  report: (problem: string | null) => void,
): Promise<void> {
  const config = cluster.console!;
  const { host, port } = splitHostAndPort(config.listen);
  const assets = [...readAssets()];
  const channel = await startConfinedServer({ ...PROGRAM, port, runDir }, signal);
  const exchanges = new HttpExchanges(channel, handler);
  let timer: NodeJS.Timeout | undefined;
  let isListening = false;
  let failure: string | undefined;
  const retry = (problem: string): void => {
    failure = problem;
    clearTimeout(timer);
    report(problem);
    timer = setTimeout(listen, RETRY_DELAY_MS);
  };
  const listen = (): void => {
    try {
      sendMessage(channel, { type: 'listen', settings: { host, port, assets, tls: readCredentials(config) } });
    } catch (error) {
      retry((error as Error).message);
    }
  };
  receiveMessages<HttpProcessMessage>(channel, MAX_MESSAGE_LENGTH, (message) => {
    if ('id' in message) return exchanges.receive(message);
    if (isListening) throw new Error('the HTTP process sent an unexpected message');
    if (message.type === 'failed') return retry(message.reason);
    isListening = true;
    failure = undefined;
    timer = setInterval(() => renewCertificate(channel, config), CERTIFICATE_RELOAD_INTERVAL_MS);
    report(null);
  });
  const stop = (): void => void channel.destroy();
  signal.addEventListener('abort', stop);
  if (signal.aborted) stop();
  else listen();
  await new Promise((resolve) => channel.once('close', resolve));
  clearTimeout(timer);
  signal.removeEventListener('abort', stop);
  if (!signal.aborted) throw new Error(failure ?? `the process ${PROGRAM.name} has exited, and is being restarted`);
}

function readCredentials({ cert, key }: WebConsoleConfig): TlsCredentials | null {
  if (cert === undefined || key === undefined) return null;
  return { cert: readPemFile(cert), key: readPemFile(key) };
}

function readPemFile(path: string): string {
  const found = statSync(path);
  if (!found.isFile() || found.size > MAX_PEM_BYTES) throw new Error(`${path} must be a regular file of at most 1 MiB`);
  const text = readFileSync(path, 'utf8');
  // This also keeps the cluster key out of the HTTP process if `console.key` names it by mistake.
  if (text.includes('-----BEGIN ')) return text;
  throw new Error(`console.cert and console.key are not a matching certificate and key: ${path} is not in PEM format`);
}

function renewCertificate(channel: Socket, config: WebConsoleConfig): void {
  try {
    const tls = readCredentials(config);
    if (tls !== null) sendMessage(channel, { type: 'renew', tls });
  } catch {
    // The files may be in the middle of a renewal, so keep using the certificate that was loaded before.
  }
}
