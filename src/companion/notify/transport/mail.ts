/** A message as a mail in plain text. */
import { Socket } from 'node:net';
import { unescape } from 'node:querystring';
import { createTransport } from 'nodemailer';
import type { Mail } from '../../config/notification.js';
import { hostOf, serverUrl } from '../../config/server-url.js';
import { headline, shortened, type Message } from '../message.js';
import { Rejected } from './rejected.js';

const SUBJECT_MAX = 160;
const LOOPBACK = /^(?:localhost|127(?:\.\d+){3}|::1)$/;

export async function send(mail: Mail, message: Message, signal: AbortSignal): Promise<void> {
  const socket = new Socket();
  signal.addEventListener('abort', () => socket.destroy());
  // nodemailer connects when it has found the server, however late that is, and that revives a socket that was destroyed.
  socket.on('connect', () => signal.aborted && socket.destroy());
  const mailId = (id: string): string => `<${id}@${message.cluster}.baton>`;
  try {
    await createTransport({ ...connectionOf(mail), socket }).sendMail({
      from: mail.from,
      to: mail.to,
      subject: shortened(headline(message), SUBJECT_MAX),
      text: bodyOf(message),
      messageId: mailId(message.id),
      // The end of a trouble is shown in the thread of its beginning.
      ...(message.ends !== undefined && { inReplyTo: mailId(message.ends), references: mailId(message.ends) }),
      // RFC 3834: nobody is to answer that they are on holiday.
      headers: { 'Auto-Submitted': 'auto-generated', 'Baton-Event': message.event },
    });
  } catch (error) {
    const { code, responseCode = 0, message: text } = error as Error & { code?: string; responseCode?: number };
    throw code === 'EMESSAGE' && responseCode >= 500 ? new Rejected(text) : error;
  }
}

/**
 * A password leaves this host only under TLS, for a server with a valid certificate. Without one, STARTTLS is used as mail servers
 * use it among themselves, with any certificate: many relays have one that they signed themselves.
 */
function connectionOf(mail: Mail) {
  const url = serverUrl('mail', mail.server)!;
  const [host, secure] = [hostOf(url), url.protocol === 'smtps:'];
  const { user = unescape(url.username), password: pass = unescape(url.password) } = mail;
  const requireTLS = user !== '' && !LOOPBACK.test(host);
  return {
    ...{ host, secure, requireTLS },
    port: Number(url.port || (secure ? 465 : 25)),
    tls: { rejectUnauthorized: secure || requireTLS },
    ...(user !== '' && { auth: { user, pass } }),
  };
}

function bodyOf({ text, cluster, time, event, severity, sender, id, package: name }: Message): string {
  const commands = ['baton status', ...(name === undefined ? [] : [`baton why ${name}`]), 'baton events'];
  return [
    ...[text, ''],
    `cluster:  ${cluster}`,
    `time:     ${time}`,
    `event:    ${event} (${severity})`,
    `told by:  ${sender}`,
    `id:       ${id}`,
    ...['', `To see more, on ${sender}:`, ...commands.map((it) => `    ${it}`), ''],
  ].join('\n');
}
