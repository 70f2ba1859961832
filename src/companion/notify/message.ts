/** Creates and words the notification messages, whose fields `client/notification.ts` defines. */

import { createHash } from 'node:crypto';
import { NOTIFY_EVENTS, SEVERITIES, type Severity } from '../../base/model/notify-events.js';
import type { NotificationContent, NotificationMessage } from '../../client/notification.js';
import { escapeControlCharacters } from '../../config/reading/characters.js';
import { pluralize } from '../../render/text/words.js';

export type { NotificationContent, NotificationMessage };

export type MessageOrigin = Pick<NotificationMessage, 'cluster' | 'sender' | 'console'>;

/** The text length is limited because an event log entry may quote arbitrary program output. */
const TEXT_MAX = 1000;
/** The summary must leave room in `text` for the impact and the action. */
const SUMMARY_MAX = 600;

export const SUBJECT_MAX = 80;

/** Nodes that see a problem begin within the same slot of ten seconds give it the same ID. */
export const timeSlot = (wall: number): number => Math.floor(wall / 10_000);

export function hashId(...parts: (string | number)[]): string {
  return createHash('sha256').update(JSON.stringify(parts)).digest('hex').slice(0, 20);
}

/**
 * Creates a message. Its text is one line without control characters, so it is safe in a mail subject, a log and a
 * terminal.
 */
export function createMessage(
  origin: MessageOrigin,
  content: NotificationContent,
  rest: Pick<NotificationMessage, 'id' | 'time' | 'state' | 'ends' | 'escalates' | 'alert'>,
): NotificationMessage {
  const clean = (text: string, max: number): string => truncateText(escapeControlCharacters(text), max);
  const summary = clean(content.impact === undefined ? content.text : endWithPeriod(content.text), SUMMARY_MAX);
  const details = {
    subject: clean(content.subject ?? content.text, SUBJECT_MAX),
    ...(content.impact !== undefined && { impact: clean(content.impact, TEXT_MAX) }),
    ...(content.action !== undefined && { action: clean(content.action, TEXT_MAX) }),
  };
  const message = {
    format: 1 as const,
    ...rest,
    ...origin,
    ...NOTIFY_EVENTS[content.event],
    ...content,
    summary,
    ...details,
  };
  const link = origin.console === undefined ? '' : ` Web console: ${origin.console}`;
  const parts = [...summaryAndImpact(message), details.action ?? ''].filter((part) => part !== '');
  return {
    ...message,
    text:
      truncateText(link === '' ? parts.join(' ') : parts.map(endWithPeriod).join(' '), TEXT_MAX - link.length) + link,
  };
}

/** Returns the first candidate that fits in a mail's subject line after the cluster and the label, or else the last. */
export function fittingSubject(
  cluster: string,
  label: Severity | 'OK',
  candidates: (string | false | undefined)[],
): string {
  const all = candidates.filter((it) => typeof it === 'string');
  return all.find((it) => `[${cluster}] ${label} ${it}`.length <= SUBJECT_MAX) ?? all.at(-1)!;
}

/** Returns what is wrong and whether clients are affected. An outage comes first, because the end may be cut off. */
export function summaryAndImpact({ summary, text, impact, severity, state }: NotificationMessage): string[] {
  const parts = [summary ?? text, impact ?? ''].filter((part) => part !== '');
  return severity === 'critical' && state !== 'over' ? parts.reverse() : parts;
}

/** Ends the text with a full stop. A command at its end is put in backquotes first, so that nobody copies the full stop with it. */
export function endWithPeriod(text: string): string {
  if (text === '' || /[.?!]$/.test(text)) return text;
  return `${text.replace(/(?<=: )(?:baton|etcdctl|systemctl) [^:;`]*$/, '`$&`')}.`;
}

export function truncateText(text: string, max: number): string {
  const characters = [...text];
  return characters.length <= max ? text : `${characters.slice(0, max - 3).join('')}...`;
}

/** Truncates the text to a length in UTF-8, without splitting a character. */
export function truncateBytes(text: string, max: number): string {
  if (Buffer.byteLength(text) <= max) return text;
  return `${text.slice(0, new TextEncoder().encodeInto(text, new Uint8Array(max - 3)).read)}...`;
}

/** Returns the parts of the message for a person to read. */
export function messageParagraphs({ summary, text, impact, action, console: link }: NotificationMessage): string[] {
  return [
    summary ?? text,
    impact && `Effect: ${impact}`,
    action && `What to do: ${action}`,
    link && `Web console: ${link}`,
  ].filter((part): part is string => Boolean(part));
}

/**
 * Combines several messages into one digest. `dropped` is the number of further messages that did not fit in the
 * outbox.
 */
export function createDigestMessage(messages: NotificationMessage[], dropped: number): NotificationMessage {
  const { cluster, sender, time } = messages.at(-1)!;
  const severity = SEVERITIES.findLast((one) => messages.some((it) => it.severity === one))!;
  const lines = messages.map((it) => `${it.time} ${severityLabel(it)} ${it.text}`);
  const more = dropped > 0 ? `, and ${dropped} older ones that were dropped because the queue was full` : '';
  const text = [`${pluralize(messages.length, 'event')}${more}:`, ...lines].join('\n');
  const id = hashId(...messages.map((it) => it.id));
  const [count, latest] = [pluralize(messages.length, 'event'), messages.at(-1)!.subject];
  const subject = fittingSubject(cluster, severity, [latest && `${count}, most recently: ${latest}`, count]);
  const about = { cluster, sender, severity, subject, text, messages };
  return { format: 1, id, time, state: 'happened', event: 'digest', ...about };
}

function severityLabel({ state, severity }: NotificationMessage): string {
  return state === 'over' ? 'OK' : severity.toUpperCase();
}

/**
 * Returns a one-line form such as `[shop] WARNING alpha is offline.` A digest lists its messages with the newest first,
 * because the end may be truncated.
 */
export function messageHeadline(message: NotificationMessage, text = message.text): string {
  const { cluster, messages } = message;
  const parts = messages?.map((it) => summaryAndImpact(it).join(' ')).reverse();
  return `[${cluster}] ${severityLabel(message)} ${parts ? `${pluralize(parts.length, 'event')}: ${parts.join(' | ')}` : text}`;
}
