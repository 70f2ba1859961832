/** Delivers a message as a plain text email. */
import { Socket } from 'node:net';
import { unescape } from 'node:querystring';
import { createTransport } from 'nodemailer';
import type { MailDestination } from '../../../config/model/notification.js';
import { urlHostWithoutBrackets, parseServerUrl } from '../../../config/values/server-url.js';
import { summaryAndImpact, messageHeadline, truncateText, type NotificationMessage } from '../message.js';
import { MessageRejectedError } from './rejected.js';

const SUBJECT_MAX = 160;
const LOOPBACK = /^(?:localhost|127(?:\.\d+){3}|::1)$/;

export async function send(mail: MailDestination, message: NotificationMessage, signal: AbortSignal): Promise<void> {
  const socket = new Socket();
  signal.addEventListener('abort', () => socket.destroy());
  // Close the socket again if it connects after the abort. nodemailer connects whenever its DNS lookup finishes, which
  // revives a socket that was already destroyed.
  socket.on('connect', () => signal.aborted && socket.destroy());
  const mailId = (id: string): string => `<${id}@${message.cluster}.baton>`;
  const thread = message.ends ?? message.escalates;
  try {
    await createTransport({ ...smtpOptions(mail), socket }).sendMail({
      from: mail.from,
      to: mail.to,
      subject: truncateText(messageHeadline(message, summaryAndImpact(message).join(' ')), SUBJECT_MAX),
      text: mailBody(message),
      messageId: mailId(message.id),
      // A recovery or escalation appears in the same mail thread as the first message.
      ...(thread !== undefined && { inReplyTo: mailId(thread), references: mailId(thread) }),
      // The Auto-Submitted header (RFC 3834) suppresses vacation replies.
      headers: { 'Auto-Submitted': 'auto-generated', 'Baton-Event': message.event },
    });
  } catch (error) {
    const { code, responseCode = 0, message: text } = error as Error & { code?: string; responseCode?: number };
    throw code === 'EMESSAGE' && responseCode >= 500 ? new MessageRejectedError(text) : error;
  }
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
    ...{ host, secure, requireTLS },
    port: Number(url.port || (secure ? 465 : 25)),
    tls: { rejectUnauthorized: secure || requireTLS },
    ...(user !== '' && { auth: { user, pass } }),
  };
}

export function mailBody(message: NotificationMessage): string {
  const { summary, text, impact, action, cluster, time, event, severity, sender, id, package: name } = message;
  const commands = ['baton status', ...(name === undefined ? [] : [`baton why ${name}`]), 'baton events'];
  const paragraphs = [
    summary ?? text,
    impact && `Effect on clients: ${impact}`,
    action && `What to do: ${action}`,
    message.console && `Web console: ${message.console}`,
    [`For more information, run these commands on ${sender}:`, ...commands.map((it) => `    ${it}`)].join('\n'),
    [
      `cluster:  ${cluster}`,
      `time:     ${time}`,
      `event:    ${event} (${severity})`,
      `sent by:  ${sender}`,
      `id:       ${id}`,
    ].join('\n'),
  ];
  return `${paragraphs.filter(Boolean).join('\n\n')}\n`;
}
