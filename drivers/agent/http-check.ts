/**
 * The `http` check. It needs only the status of one response, and reads it from a plain socket, because Node's HTTP
 * client costs much more CPU time than the connection itself.
 */

import { connect, isIP, type Socket } from 'node:net';
import type { CheckTarget } from '../../src/base/cluster.js';
import { endpointOfUrl } from '../../src/base/model/check-endpoint.js';
import type { CheckFailure } from '../../src/core/input.js';

const HEADER_BYTES_MAX = 65_536;
/** The limits on reading the rest of a response, which may be endless. */
const BODY_BYTES_MAX = 1 << 20;
const BODY_WAIT_MS = 1000;
const NOT_HTTP: CheckFailure = { code: 'not-http' };
/** All sockets can share this buffer, because each read is copied at once. */
const buffer = Buffer.allocUnsafeSlow(HEADER_BYTES_MAX);

/** Returns why the check fails, or null if it passes. Rejects with the socket's error. */
export async function whyHttpCheckFails(
  check: Extract<CheckTarget, { kind: 'http' }>,
  signal: AbortSignal,
): Promise<CheckFailure | null> {
  const url = new URL(check.url);
  const host = check.host ?? url.host;
  const tls = url.protocol === 'https:' ? await import('node:tls') : null;
  signal.throwIfAborted();
  return new Promise((resolve, reject) => {
    let received = '';
    let isJudged = false;
    const finish = (result: CheckFailure | null): void => {
      resolve(result);
      socket.destroy();
    };
    // The result does not wait for the body, but a server that cannot send it logs an error.
    const finishAndDiscardBody = (result: CheckFailure | null): void => {
      resolve(result);
      isJudged = true;
      const timer = setTimeout(() => socket.destroy(), BODY_WAIT_MS).unref();
      socket.once('close', () => clearTimeout(timer));
    };
    const callback = (length: number): boolean => {
      if (isJudged) {
        if (socket.bytesRead > BODY_BYTES_MAX) socket.destroy();
        return true;
      }
      received += buffer.toString('latin1', 0, length);
      const result = judgeResponse(received);
      if (result !== undefined) finishAndDiscardBody(result);
      else if (received.length > HEADER_BYTES_MAX) finish({ code: 'header-too-long' });
      return true;
    };
    const options = { ...endpointOfUrl(url), onread: { buffer, callback } };
    // The server's identity is irrelevant here, and many certificates cover only the name that clients use.
    const socket: Socket = tls
      ? tls.connect({ ...options, rejectUnauthorized: false, servername: serverName(host) })
      : connect(options);
    signal.addEventListener('abort', () => isJudged || finish({ code: 'error', detail: 'canceled' }));
    socket.on('error', reject).on('end', () => finish({ code: 'error', detail: 'ECONNRESET' }));
    socket.write(
      `GET ${url.pathname}${url.search} HTTP/1.1\r\nuser-agent: baton\r\nHost: ${host}\r\nConnection: close\r\n\r\n`,
    );
  });
}

/** Returns the TLS server name for a Host header. It is empty for an IP address (RFC 6066, section 3). */
function serverName(host: string): string {
  const name = host.replace(/:\d+$/, '');
  return name.startsWith('[') || isIP(name) !== 0 ? '' : name;
}

/** Returns undefined until the header of the final response is complete. Interim responses (1xx) are skipped. */
function judgeResponse(received: string): CheckFailure | null | undefined {
  const headers = received.trimStart().split(/\r?\n\r?\n/);
  const incomplete = headers.pop() ?? '';
  for (const header of headers) {
    const status = Number(/^HTTP\/\d\.\d (\d{3})(?:\s|$)/.exec(header)?.[1]);
    if (Number.isNaN(status)) return NOT_HTTP;
    if (status >= 200) return status < 400 ? null : { code: 'http-status', status };
  }
  return 'HTTP/'.startsWith(incomplete.slice(0, 5)) ? undefined : NOT_HTTP;
}
