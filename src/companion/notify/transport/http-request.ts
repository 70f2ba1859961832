/** Opens an HTTP or HTTPS request, directly or through an HTTP proxy. */

import { once } from 'node:events';
import {
  request as http,
  STATUS_CODES,
  type ClientRequest,
  type IncomingMessage,
  type OutgoingHttpHeaders,
} from 'node:http';
import { request as https } from 'node:https';
import { isIP, type Socket } from 'node:net';
import { unescape } from 'node:querystring';
import { Duplex } from 'node:stream';
import { connect } from 'node:tls';
import { urlHostWithoutBrackets } from '../../../config/values/server-url.js';
import { trustedAuthorities } from './authorities.js';
import { lookup } from './host-lookup.js';

/** Returns a POST request whose body is still to be written. Aborting `signal` closes its connections. */
export async function openPostRequest(
  url: URL,
  proxy: URL | undefined,
  headers: OutgoingHttpHeaders,
  signal: AbortSignal,
): Promise<ClientRequest> {
  const options = { method: 'POST', headers, signal };
  const isSecure = url.protocol === 'https:';
  if (proxy === undefined) {
    const direct = { ...options, agent: false, lookup };
    return isSecure ? https(url, { ...direct, ca: trustedAuthorities() }) : http(url, direct);
  }
  if (!isSecure) {
    return http(url, {
      ...options,
      ...connectionTo(proxy),
      path: `${url.origin}${url.pathname}${url.search}`,
      headers: { Host: url.host, ...headers, ...loginAt(proxy) },
    });
  }
  const tunnel = await openTunnel(proxy, `${url.hostname}:${url.port || 443}`, signal);
  // Node's HTTP client drops a connection whose socket has unread bytes when the request begins, and a nearby server has
  // answered the TLS handshake by then. It cannot see the socket behind a plain stream.
  // @ts-expect-error Node accepts a pair of its own streams, but its type declarations list only web streams.
  const socket = Duplex.from({ readable: tunnel, writable: tunnel });
  const host = urlHostWithoutBrackets(url);
  const tls = { socket, host, ca: trustedAuthorities(), ...(isIP(host) === 0 && { servername: host }) };
  return https(url, { ...options, defaultPort: 443, createConnection: () => connect(tls) });
}

function connectionTo(proxy: URL) {
  return { hostname: urlHostWithoutBrackets(proxy), port: proxy.port || 80, agent: false, lookup };
}

function loginAt({ username, password }: URL): OutgoingHttpHeaders {
  const login = Buffer.from(`${unescape(username)}:${unescape(password)}`).toString('base64');
  return username === '' ? {} : { 'Proxy-Authorization': `Basic ${login}` };
}

/** Asks the proxy for a connection to `target`, which is a host and a port (RFC 9110 section 9.3.6). */
async function openTunnel(proxy: URL, target: string, signal: AbortSignal): Promise<Socket> {
  const headers = { Host: target, Connection: 'keep-alive', ...loginAt(proxy) };
  const request = http({ ...connectionTo(proxy), method: 'CONNECT', path: target, headers, signal });
  request.on('error', () => undefined).end();
  const [{ statusCode = 0 }, socket] = (await once(request, 'connect')) as [IncomingMessage, Socket];
  socket.on('error', () => undefined);
  signal.addEventListener('abort', () => socket.destroy());
  if (statusCode >= 200 && statusCode < 300) return socket;
  throw new Error(`the proxy responded with HTTP ${statusCode} ${STATUS_CODES[statusCode] ?? ''}`);
}
