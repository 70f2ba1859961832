/** What receivers are told. A webhook and a command get just this as JSON, so its fields are a promise (docs/notifications.md). */
import { createHash } from 'node:crypto';
import { plural } from '../cli/output/words.js';
import { visible } from '../config/characters.js';
import { EVENTS, SEVERITIES, type NotifyEvent, type Severity, type Topic } from '../config/notify-events.js';

/** An event in words, before it is known who tells it. */
export interface News {
  event: NotifyEvent;
  text: string;
  /** The node and the package that it is about. */
  node?: string;
  package?: string;
}

export interface Message extends Omit<News, 'event'> {
  format: 1;
  /** The same in each try, and at each node that tells this event. */
  id: string;
  /** When it happened, in ISO 8601. */
  time: string;
  cluster: string;
  sender: string;
  event: NotifyEvent | 'digest' | 'test';
  topic?: Topic;
  severity: Severity;
  /** `raised` and `over` are the two ends of a trouble. What has no duration has `happened`. */
  state: 'raised' | 'over' | 'happened';
  /** Of `over`: the id of the message that raised it. */
  ends?: string;
  /** Of a digest, the oldest first. */
  messages?: Message[];
}

export type Origin = Pick<Message, 'cluster' | 'sender'>;

/** A journal line may quote whatever a program wrote. */
const TEXT_MAX = 1000;

export function idOf(...parts: (string | number)[]): string {
  return createHash('sha256').update(JSON.stringify(parts)).digest('hex').slice(0, 20);
}

/** Its text is one line without control characters, which is safe in a mail's subject, a log and a terminal. */
export function messageOf(origin: Origin, news: News, rest: Pick<Message, 'id' | 'time' | 'state' | 'ends'>): Message {
  const text = shortened(visible(news.text), TEXT_MAX);
  return { format: 1, ...rest, ...origin, ...EVENTS[news.event], ...news, text };
}

export function shortened(text: string, max: number): string {
  const characters = [...text];
  return characters.length <= max ? text : `${characters.slice(0, max - 3).join('')}...`;
}

/** One message for several. `dropped`: how many more there were, for which the outbox had no room. */
export function digestOf(messages: Message[], dropped: number): Message {
  const { cluster, sender, time } = messages.at(-1)!;
  const severity = SEVERITIES.findLast((one) => messages.some((it) => it.severity === one))!;
  const lines = messages.map((it) => `${it.time} ${labelOf(it)} ${it.text}`);
  const more = dropped > 0 ? `, and ${dropped} older ones that were dropped` : '';
  const text = [`${plural(messages.length, 'event')}${more}:`, ...lines].join('\n');
  const id = idOf(...messages.map((it) => it.id));
  return { format: 1, id, time, state: 'happened', cluster, sender, severity, event: 'digest', text, messages };
}

function labelOf({ state, severity }: Message): string {
  return state === 'over' ? 'OK' : severity.toUpperCase();
}

/** `[shop] CRITICAL alpha is lost`. For a digest it has the texts of its messages, the newest first, since the end may be cut off. */
export function headline(message: Message): string {
  const { cluster, text, messages } = message;
  const parts = messages?.map((it) => it.text).reverse();
  return `[${cluster}] ${labelOf(message)} ${parts ? `${plural(parts.length, 'event')}: ${parts.join(' | ')}` : text}`;
}
