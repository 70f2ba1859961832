/** A message as JSON in an HTTP POST. */
import { createHmac } from 'node:crypto';
import { once } from 'node:events';
import { request as http, STATUS_CODES, type IncomingMessage } from 'node:http';
import { request as https } from 'node:https';
import type { Webhook } from '../../config/notification.js';
import type { Message } from '../message.js';
import { Rejected } from './rejected.js';

/** These find fault with the message. All others, 401 and 404 too, may pass when somebody mends the receiver. */
const REJECTIONS = [400, 413, 422];

/** Redirections are not followed: they would carry headers with tokens to another host. */
export async function send({ url, secret, headers }: Webhook, message: Message, signal: AbortSignal): Promise<void> {
  const body = JSON.stringify(message);
  const request = (url.startsWith('https:') ? https : http)(url, {
    method: 'POST',
    agent: false,
    signal,
    headers: {
      'Content-Type': 'application/json',
      'User-Agent': 'baton',
      ...headers,
      'Baton-Id': message.id,
      ...(secret !== undefined && { 'Baton-Signature': signatureOf(secret, body) }),
    },
  });
  // The end of the connection may be an error that comes after the answer.
  request.on('error', () => undefined).end(body);
  const [{ statusCode = 0 }] = (await once(request, 'response')) as [IncomingMessage];
  if (statusCode >= 200 && statusCode < 300) return;
  const text = `it answers ${statusCode} ${STATUS_CODES[statusCode] ?? ''}`;
  throw REJECTIONS.includes(statusCode) ? new Rejected(text) : new Error(text);
}

/** The time of this try is signed too, so that a receiver can refuse a request that somebody has recorded. */
function signatureOf(secret: string, body: string): string {
  const seconds = Math.floor(Date.now() / 1000);
  return `t=${seconds},sha256=${createHmac('sha256', secret).update(`${seconds}.${body}`).digest('hex')}`;
}
