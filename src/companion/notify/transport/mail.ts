/** Delivers a message as a plain text email. */

import MailComposer from 'nodemailer/lib/mail-composer';
import type { MailDestination } from '../../../base/model/notification.js';
import { messageHeadline, messageParagraphs, SUBJECT_MAX, truncateText, type NotificationMessage } from '../message.js';
import { submitMail } from './smtp.js';

/** `recipients` restricts the envelope to some of the configured addresses, without changing the mail. */
export async function send(
  mail: MailDestination,
  message: NotificationMessage,
  signal: AbortSignal,
  recipients?: string[],
): Promise<void> {
  const mailId = (id: string): string => `<${id}@${message.cluster}.baton>`;
  const thread = message.ends ?? message.escalates;
  const composed = new MailComposer({
    from: mail.from,
    to: mail.to,
    subject: mailSubject(message),
    text: mailBody(message),
    messageId: mailId(message.id),
    // A recovery or escalation appears in the same mail thread as the first message.
    ...(thread !== undefined && { inReplyTo: mailId(thread), references: mailId(thread) }),
    // The Auto-Submitted header (RFC 3834) suppresses vacation replies.
    headers: { 'Auto-Submitted': 'auto-generated', 'Baton-Event': message.event },
  }).compile();
  const { from, to } = composed.getEnvelope();
  await submitMail(mail, { from, to: recipients ?? to }, await composed.build(), signal);
}

export function mailSubject({ messages: _, ...message }: NotificationMessage): string {
  const news = message.subject ?? message.summary ?? message.text.split('\n')[0];
  return truncateText(messageHeadline(message, news), SUBJECT_MAX);
}

export function mailBody(message: NotificationMessage): string {
  const { cluster, time, event, severity, sender, id, package: name } = message;
  const commands = ['baton status', ...(name === undefined ? [] : [`baton why ${name}`]), 'baton events'];
  const paragraphs = [
    ...messageParagraphs(message),
    [`For more information, run these commands on ${sender}:`, ...commands.map((it) => `    ${it}`)].join('\n'),
    [
      `cluster:  ${cluster}`,
      `time:     ${time}`,
      `event:    ${event} (${severity})`,
      `sent by:  ${sender}`,
      `id:       ${id}`,
    ].join('\n'),
  ];
  return `${paragraphs.join('\n\n')}\n`;
}
