/** Runs one SMTP session (RFC 5321), and decides what each kind of failure means for the message. */

import { once } from 'node:events';
import { connect, isIP, isIPv6, type Socket } from 'node:net';
import { hostname } from 'node:os';
import { unescape } from 'node:querystring';
import { Readable } from 'node:stream';
import SMTPConnection from 'nodemailer/lib/smtp-connection';
import { REDACTED_PLACEHOLDER } from '../../../base/configured/secret.js';
import type { MailDestination } from '../../../base/model/notification.js';
import { urlHostWithoutBrackets, parseServerUrl } from '../../../config/values/server-url.js';
import { trustedAuthorities } from './authorities.js';
import { lookup } from './host-lookup.js';
import { AccessDeniedError, MessageRejectedError, PartialDeliveryError, UnconfirmedDeliveryError } from './rejected.js';

/** The library replaces the code of a socket's error with its own, and keeps the first as `originalCode`. */
type SmtpError = SMTPConnection.SMTPError & { originalCode?: string | undefined };

/**
 * `replyMs` applies to the greeting and to each command, and `acceptMs` to the reply to the message. Both come from
 * section 4.5.3.2. The reply to QUIT changes nothing, so it is awaited only briefly.
 */
export const SMTP_TIMEOUTS = { connectMs: 15_000, replyMs: 300_000, acceptMs: 600_000, quitMs: 1000 };
const LOOPBACK = /^(?:localhost|127(?:\.\d+){3}|::1)$/;

/** Submits a complete mail. It throws the errors of `rejected.ts`, or another error if the failure is temporary. */
export async function submitMail(
  mail: MailDestination,
  envelope: SMTPConnection.Envelope,
  content: Buffer,
  signal: AbortSignal,
  { connectMs, replyMs, acceptMs, quitMs } = SMTP_TIMEOUTS,
): Promise<void> {
  const { login, ...options } = smtpOptions(mail);
  const socket = await openSocket(options.host, options.port, connectMs, signal);
  const session = new SMTPConnection({
    ...options,
    connection: socket,
    name: ehloName(hostname(), socket.localAddress!),
    connectionTimeout: replyMs,
    greetingTimeout: replyMs,
    socketTimeout: replyMs,
  });
  const ended = new Promise<Error>((resolve) => {
    // The end is reported one turn later, so that the reply that caused it takes precedence.
    session.on('error', resolve).on('end', () => setImmediate(resolve, new Error('the server closed the connection')));
  });
  const step = <T>(start: (done: (error?: Error | null, result?: T) => void) => void): Promise<T> =>
    new Promise((resolve, reject) => {
      void ended.then(reject);
      start((error, result) => (error ? reject(error) : resolve(result as T)));
    });
  // The library closes the connection after a refused greeting, but section 3.1 asks for QUIT even then.
  session.once('error', ({ responseCode }: SmtpError) => {
    if (responseCode !== undefined && !session.upgrading && socket.writable) session.quit();
  });
  let isTransmitted = false;
  const body = Readable.from(content).on('end', () => {
    isTransmitted = true;
    if (session._socket) session._socket.setTimeout(acceptMs);
  });
  let refusals: SmtpError[];
  try {
    await step((done) => session.connect(done));
    if (login.user !== '' && session.allowsAuth) await step((done) => session.login({ ...login }, done));
    const sent = await step<SMTPConnection.SentMessageInfo>((done) => session.send(envelope, body, done));
    refusals = sent.rejectedErrors ?? [];
  } catch (error) {
    throw classify(error as SmtpError, isTransmitted, login);
  } finally {
    const timer = setTimeout(() => session.close(), quitMs);
    session.quit();
    await ended;
    clearTimeout(timer);
    socket.destroy();
  }
  if (refusals.length > 0) throw partialDelivery(refusals);
}

/** Connects without the library, which would query DNS itself and ignore the hosts file while DNS is silent. */
async function openSocket(host: string, port: number, timeout: number, signal: AbortSignal): Promise<Socket> {
  signal.throwIfAborted();
  const socket = connect({ host, port, lookup, signal, timeout }).on('error', () => undefined);
  const giveUp = (): void => void socket.destroy(new Error(`the receiver did not respond within ${timeout / 1000} s`));
  await once(socket.once('timeout', giveUp), 'connect');
  return socket.off('timeout', giveUp).setTimeout(0);
}

/** Returns the host's name if it is fully qualified, and otherwise the connection's own address (sections 4.1.3 and 4.1.4). */
export function ehloName(name: string, localAddress: string): string {
  if (/^[a-z\d-]+(?:\.[a-z\d-]+)+$/i.test(name) && isIP(name) === 0 && !name.startsWith('localhost.')) return name;
  return isIPv6(localAddress) ? `[IPv6:${localAddress.split('%')[0]}]` : `[${localAddress}]`;
}

/**
 * Returns the SMTP options. A password leaves this host only over TLS, to a server with a valid certificate. Without a
 * password, STARTTLS is opportunistic and accepts any certificate, as between mail servers, because many relays have
 * self-signed ones.
 */
function smtpOptions(mail: MailDestination) {
  const url = parseServerUrl('mail', mail.server)!;
  const [host, secure] = [urlHostWithoutBrackets(url), url.protocol === 'smtps:'];
  const { user = unescape(url.username), password: pass = unescape(url.password) } = mail;
  const requireTLS = user !== '' && !LOOPBACK.test(host);
  return {
    host,
    secure,
    requireTLS,
    opportunisticTLS: user === '',
    port: Number(url.port || (secure ? 465 : 25)),
    tls: secure || requireTLS ? { rejectUnauthorized: true, ca: trustedAuthorities() } : { rejectUnauthorized: false },
    login: { user, pass },
  };
}

function classify(error: SmtpError, isTransmitted: boolean, { user, pass }: { user: string; pass: string }): Error {
  const { code, responseCode = 0 } = error;
  // A server may quote the AUTH command, which contains the password in Base64.
  const encoded = pass === '' ? [] : [`\0${user}\0${pass}`, pass].map((it) => Buffer.from(it).toString('base64'));
  const text = encoded.reduce((rest, it) => rest.replaceAll(it, REDACTED_PLACEHOLDER), error.message);
  if (responseCode === 0 && isTransmitted) {
    return new UnconfirmedDeliveryError(`the server received the mail but did not confirm it: ${text}`);
  }
  if (responseCode < 500) return Object.assign(new Error(text), { code: error.originalCode });
  // The reply 530 asks for a login or for TLS, and says nothing about this message.
  const isAboutMessage = (code === 'EENVELOPE' || code === 'EMESSAGE') && responseCode !== 530;
  return isAboutMessage ? new MessageRejectedError(text) : new AccessDeniedError(text);
}

function partialDelivery(refusals: SmtpError[]): PartialDeliveryError {
  // Old servers reply 552 instead of 452 to too many recipients (section 4.5.3.1.10).
  const deferred = refusals.filter(({ responseCode = 0 }) => responseCode < 500 || responseCode === 552);
  const list = refusals.map(({ recipient, response }) => `${recipient} (${response})`).join(', ');
  return new PartialDeliveryError(
    `the server did not accept the mail for ${list}`,
    deferred.map((it) => it.recipient!),
  );
}
