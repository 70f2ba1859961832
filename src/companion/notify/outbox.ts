/**
 * Queues the messages for one receiver, and decides when they may be sent according to its filters, rate limit and
 * digest setting. The outbox is plain data, and its times are wall clock times.
 */
import { DEFAULT_NOTIFY_RATE_LIMIT, type NotifyFilter } from '../../config/model/notification.js';
import { COPY_PROBLEM_EVENTS, NOTIFY_EVENTS, SEVERITIES, type NotifyEvent } from '../../config/model/notify-events.js';
import { pluralize } from '../../render/text/words.js';
import { createDigestMessage, createMessage, hashId, type NotificationMessage } from './message.js';

export interface Outbox {
  /** The message that is being delivered. It stays unchanged until it is accepted, so that each attempt has the same ID. */
  sending: NotificationMessage | null;
  /** The queued messages, with the oldest first. */
  waiting: NotificationMessage[];
  /** The number of messages dropped for lack of space since the last digest. */
  dropped: number;
  /** For each severity class (lane), the times at which messages were sent within the rate limit's window. */
  sentAt: Partial<Record<Lane, number[]>>;
  /** The reason why delivery to the receiver fails, or null if it works. */
  trouble: string | null;
  /** It is set after the receiver has denied access. `settings` is a hash of the receiver's settings at that time. */
  suspended?: { at: number; delayMs: number; settings: string };
  /** The mails that only some recipients have got. They are kept apart, so that one full mailbox delays nobody else. */
  deferred?: DeferredMail[];
}

export interface DeferredMail {
  message: NotificationMessage;
  recipients: string[];
  attempts: number;
  /** The time of the last attempt. */
  at: number;
}

/**
 * The severity classes (lanes) of messages. Each has its own rate limit, so that a flood of minor messages cannot delay
 * a more severe one.
 */
const LANES = ['critical', 'warning', 'other'] as const;
type Lane = (typeof LANES)[number];

export const OUTBOX_CAPACITY = 200;
/** Alerts cannot be combined, and one fault can open and resolve an alert for every package. */
const ALERT_OUTBOX_CAPACITY = 2000;

export function emptyOutbox(): Outbox {
  return { sending: null, waiting: [], dropped: 0, sentAt: {}, trouble: null };
}

/**
 * Returns the severity class (lane) whose rate limit applies to a message. For a receiver that gets digests, warnings
 * share a class with info messages.
 */
function rateLimitLane({ severity }: NotificationMessage, hasDigest: boolean): Lane {
  return severity === 'info' || (severity === 'warning' && hasDigest) ? 'other' : severity;
}

export function isSubscribedTo(
  { severity = 'info', events, except = [] }: NotifyFilter,
  message: Pick<NotificationMessage, 'event' | 'topic' | 'severity'>,
): boolean {
  const names = (selector: string): boolean =>
    selector === message.event ||
    selector === message.topic ||
    (selector === 'copy' && COPY_PROBLEM_EVENTS.includes(message.event));
  // A receiver that subscribes to an event by name still gets it when the fault did not affect clients, although the
  // message then has a lower severity.
  const listed = events?.some((selector) => selector === message.event)
    ? NOTIFY_EVENTS[message.event as NotifyEvent].severity
    : 'info';
  const isSevereEnough = [message.severity, listed].some(
    (it) => SEVERITIES.indexOf(it) >= SEVERITIES.indexOf(severity),
  );
  return isSevereEnough && (events?.some(names) ?? true) && !except.some(names);
}

/** Queues a message. If the outbox is full, the oldest of the least severe messages is dropped. */
export function enqueueMessage(outbox: Outbox, message: NotificationMessage): void {
  const { waiting } = outbox;
  waiting.push(message);
  if (waiting.length <= (message.alert === undefined ? OUTBOX_CAPACITY : ALERT_OUTBOX_CAPACITY)) return;
  const least = SEVERITIES.find((severity) => waiting.some((it) => it.severity === severity));
  const oldest = waiting.findIndex((it) => it.severity === least);
  waiting.splice(oldest, 1);
  outbox.dropped++;
}

/** Removes a message that is held up by a delivery in progress. Returns whether it has done so. */
export function withdrawMessage(outbox: Outbox, id: string): boolean {
  if (outbox.sending === null) return false;
  if (outbox.sending.id === id) {
    Object.assign(outbox, { sending: null, trouble: null });
    return true;
  }
  const index = outbox.waiting.findIndex((it) => it.id === id);
  if (index >= 0) outbox.waiting.splice(index, 1);
  return index >= 0;
}

/**
 * Replaces `nextMessageToSend` for a receiver that tracks alerts. Messages go singly and in order, because a late
 * recovery would resolve the next occurrence of its problem.
 */
export function nextAlertToSend(outbox: Outbox): NotificationMessage | null {
  const [oldest] = outbox.waiting;
  if (outbox.sending === null && oldest !== undefined && outbox.dropped > 0) {
    const { cluster, sender, id, time } = oldest;
    const text = `${sender} dropped ${pluralize(outbox.dropped, 'message')} because its queue was full, so alerts may be missing or remain open.`;
    outbox.sending = createMessage(
      { cluster, sender },
      { event: 'notify', subject: `${sender} dropped notifications`, text },
      { id: hashId(id, 'dropped'), time, state: 'happened' },
    );
    outbox.dropped = 0;
  }
  return (outbox.sending ??= outbox.waiting.shift() ?? null);
}

/**
 * Returns the message to send now, and stores it in `sending`. If more messages are queued than the rate limit allows,
 * they are combined into one digest.
 */
export function nextMessageToSend(
  outbox: Outbox,
  { limit = DEFAULT_NOTIFY_RATE_LIMIT, digestMs }: NotifyFilter,
  now: number,
): NotificationMessage | null {
  // A time in the future was recorded before the clock was set back, and must not delay anything.
  const isWithin = (at: number, ms: number): boolean => at <= now && now - at < ms;
  for (const lane of LANES) {
    if (outbox.sending !== null) break;
    const sentAt = (outbox.sentAt[lane] = (outbox.sentAt[lane] ?? []).filter((at) => isWithin(at, limit.perMs)));
    const due = outbox.waiting.filter((it) => rateLimitLane(it, digestMs !== undefined) === lane);
    const [oldest] = due;
    const room = limit.messages - sentAt.length;
    const gathers = lane === 'other' && digestMs !== undefined;
    if (oldest === undefined || room <= 0 || (gathers && isWithin(Date.parse(oldest.time), digestMs))) continue;
    const taken = gathers || due.length > room || outbox.dropped > 0 ? due : [oldest];
    outbox.sending = taken.length === 1 && outbox.dropped === 0 ? oldest : createDigestMessage(taken, outbox.dropped);
    outbox.waiting = outbox.waiting.filter((it) => !taken.includes(it));
    outbox.dropped = 0;
    sentAt.push(now);
  }
  return outbox.sending;
}
