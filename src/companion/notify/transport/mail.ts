/** Delivers a message as a plain text email. */
import MailComposer from 'nodemailer/lib/mail-composer';
import type { MailDestination } from '../../../config/model/notification.js';
import {
  summaryAndImpact,
  messageHeadline,
  messageParagraphs,
  truncateText,
  type NotificationMessage,
} from '../message.js';
import { submitMail } from './smtp.js';

const SUBJECT_MAX = 80;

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

/** Returns as many whole sentences as fit. If the first does not, the details in parentheses are dropped before its end is. */
export function mailSubject(message: NotificationMessage): string {
  const sentences = messageHeadline(message, summaryAndImpact(message).join(' ')).split(/(?<=\.) /);
  while (sentences.length > 1 && sentences.join(' ').length > SUBJECT_MAX) sentences.pop();
  const subject = sentences.join(' ');
  return subject.length <= SUBJECT_MAX ? subject : truncateText(subject.replace(/ \([^()]*\)/g, ''), SUBJECT_MAX);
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
