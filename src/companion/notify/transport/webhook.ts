/** Delivers a message in an HTTP POST request. */

import { createHmac } from 'node:crypto';
import { once } from 'node:events';
import { STATUS_CODES, type IncomingMessage } from 'node:http';
import type { WebhookDestination } from '../../../base/model/notification.js';
import { webhookRequest } from '../format/request.js';
import type { NotificationMessage } from '../message.js';
import { openPostRequest } from './http-request.js';
import { AccessDeniedError, MessageRejectedError } from './rejected.js';

/**
 * These status codes reject the message itself. All others, including 401 and 404, may go away once the receiver is
 * fixed, so they are retried.
 */
const REJECTIONS = [400, 413, 422];

/** Sends the message. Redirects are not followed, because they would pass headers with tokens to another host. */
export async function send(to: WebhookDestination, message: NotificationMessage, signal: AbortSignal): Promise<void> {
  const { url, proxy, secret, headers } = to;
  const { body, headers: formatHeaders } = webhookRequest(to, message);
  const allHeaders = {
    ...formatHeaders,
    'User-Agent': 'baton',
    ...headers,
    'Baton-Id': message.id,
    ...(secret !== undefined && { 'Baton-Signature': signBody(secret, body) }),
  };
  const request = await openPostRequest(new URL(url), proxy ? new URL(proxy) : undefined, allHeaders, signal);
  // Errors are ignored after the response, because closing the connection may still raise one.
  request.on('error', () => undefined).end(body);
  const [{ statusCode = 0 }] = (await once(request, 'response')) as [IncomingMessage];
  if (statusCode >= 200 && statusCode < 300) return;
  const text = `the server responded with HTTP ${statusCode} ${STATUS_CODES[statusCode] ?? ''}`;
  const hasPassword = /^Basic /i.test(String(request.getHeader('Authorization')));
  if (statusCode === 401 && hasPassword) throw new AccessDeniedError(text);
  throw REJECTIONS.includes(statusCode) ? new MessageRejectedError(text) : new Error(text);
}

/**
 * Returns the signature header. It also covers the time of this attempt, so that a receiver can reject a replayed
 * request.
 */
function signBody(secret: string, body: string): string {
  const seconds = Math.floor(Date.now() / 1000);
  return `t=${seconds},sha256=${createHmac('sha256', secret).update(`${seconds}.${body}`).digest('hex')}`;
}
