/**
 * Builds the requests for services that show a message to people. A message can quote a program's output or a lock
 * reason, which must not mention a whole channel or disguise a link.
 */

import { messageHeadline, messageParagraphs, truncateBytes, type NotificationMessage } from '../message.js';

/** ntfy turns a message of more than 4096 bytes into an attachment. The other services allow more, even after escaping. */
const TEXT_MAX_BYTES = 3000;

const STYLES = {
  critical: { color: 'attention', priority: '5', tag: 'rotating_light' },
  warning: { color: 'warning', priority: '4', tag: 'warning' },
  info: { color: 'default', priority: '2', tag: 'information_source' },
  over: { color: 'good', priority: '3', tag: 'white_check_mark' },
};

const styleOf = ({ state, severity }: NotificationMessage) => STYLES[state === 'over' ? state : severity];
const titleOf = ({ messages: _, ...message }: NotificationMessage): string => messageHeadline(message, message.event);

/** A digest uses its headline, which lists the newest events first, because the end may be truncated. */
function textOf(message: NotificationMessage): string {
  return truncateBytes(
    message.messages ? messageHeadline(message) : messageParagraphs(message).join('\n'),
    TEXT_MAX_BYTES,
  );
}

/** Mattermost has no escape for a mention, so a zero-width space follows an `@` at the start of a word. */
function escapeMentions(text: string): string {
  const escaped = text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;');
  return escaped.replace(/(?<![a-z\d])@/gi, '@\u200b');
}

export function slackBody(message: NotificationMessage): object {
  return { text: `*${titleOf(message)}*\n${escapeMentions(textOf(message))}`, unfurl_links: false };
}

export function mattermostBody(message: NotificationMessage): object {
  return { text: `**${titleOf(message)}**\n${escapeMentions(textOf(message)).replace(/[\\[\]*~]/g, '\\$&')}` };
}

/** Returns an Adaptive Card. It uses text runs because, unlike text blocks, they are not interpreted as Markdown. */
export function teamsBody(message: NotificationMessage): object {
  const paragraph = (text: string, style: object = {}): object => ({
    type: 'RichTextBlock',
    inlines: [{ type: 'TextRun', text, ...style }],
  });
  const title = paragraph(titleOf(message), { weight: 'bolder', color: styleOf(message).color });
  const lines = textOf(message).split('\n');
  const content = {
    $schema: 'http://adaptivecards.io/schemas/adaptive-card.json',
    type: 'AdaptiveCard',
    version: '1.2',
    body: [title, ...lines.map((it) => paragraph(it))],
    ...(message.console && { actions: [{ type: 'Action.OpenUrl', title: 'Web console', url: message.console }] }),
  };
  return {
    type: 'message',
    attachments: [{ contentType: 'application/vnd.microsoft.card.adaptive', contentUrl: null, content }],
  };
}

/** Returns a request for a topic's URL. The headers contain only names and URLs, and never quoted text. */
export function ntfyRequest(message: NotificationMessage): { body: string; headers: Record<string, string> } {
  const { priority, tag } = styleOf(message);
  return {
    body: textOf(message),
    headers: {
      'Content-Type': 'text/plain; charset=utf-8',
      'X-Title': titleOf(message),
      'X-Priority': priority,
      'X-Tags': tag,
      ...(message.console && { 'X-Click': message.console }),
    },
  };
}
