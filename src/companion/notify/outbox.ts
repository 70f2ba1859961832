/**
 * Queues the messages for one receiver, and decides when they may be sent according to its filters, rate limit and
 * digest setting. The outbox is plain data, and its times are wall clock times.
 */

import { DEFAULT_NOTIFY_RATE_LIMIT, type NotifyFilter } from '../../base/model/notification.js';
import { COPY_PROBLEM_EVENTS, NOTIFY_EVENTS, SEVERITIES, type NotifyEvent } from '../../base/model/notify-events.js';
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
  /** The notes on the queued messages, by ID. A message that has none, such as one from version 0.6.0, is always sent. */
  notes?: Record<string, MessageNote>;
  /** The package on another node that supplies the only route to the receiver, as of the last attempt. */
  awaitedPackage?: string | undefined;
}

/** The problems that a message raises or resolves. */
export interface MessageSubject {
  keys: string[];
  /** Whether the message is only about their critical phase. */
  isCriticalOnly: boolean;
  /** Whether another node may send the same message. */
  isShared: boolean;
}

export interface MessageNote extends MessageSubject {
  queuedAt: number;
  /** Whether deliveries to the receiver failed while the message waited, and whether this node was cut off then. */
  wasStuck?: true;
  wasCutOff?: true;
  /** Whether another node could notify meanwhile. */
  isCovered?: boolean;
  /** Whether an attempt may have reached the receiver. */
  wasTried?: boolean;
  /** A message is `held` while it would mislead, and `withdrawn` once it is certain to. */
  verdict?: 'held' | 'withdrawn' | undefined;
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

/** Returns the queued messages, with the oldest first. A digest is replaced by its messages. */
export function queuedMessages({ sending, waiting }: Outbox): NotificationMessage[] {
  return [...(sending?.messages ?? (sending ? [sending] : [])), ...waiting];
}

const isSendable = ({ notes }: Outbox, { id }: NotificationMessage): boolean => notes?.[id]?.verdict === undefined;

/** Carries out the verdicts on the queued messages. No attempt may be in progress. */
function applyVerdicts(outbox: Outbox): void {
  const { sending, notes } = outbox;
  const isTakenBack = sending !== null && !(sending.messages ?? [sending]).every((it) => isSendable(outbox, it));
  const waiting = isTakenBack ? queuedMessages(outbox) : outbox.waiting;
  outbox.waiting = waiting.filter(({ id }) => notes?.[id]?.verdict !== 'withdrawn');
  if (!isTakenBack) return;
  outbox.sending = null;
  // Without a message to send, nothing would show that the receiver is back.
  if (!outbox.waiting.some((it) => isSendable(outbox, it))) outbox.trouble = null;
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
  applyVerdicts(outbox);
  const oldest = outbox.waiting.find((it) => isSendable(outbox, it));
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
  if (outbox.sending === null && oldest !== undefined) {
    outbox.sending = oldest;
    outbox.waiting = outbox.waiting.filter((it) => it !== oldest);
  }
  return outbox.sending;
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
  applyVerdicts(outbox);
  // A time in the future was recorded before the clock was set back, and must not delay anything.
  const isWithin = (at: number, ms: number): boolean => at <= now && now - at < ms;
  for (const lane of LANES) {
    if (outbox.sending !== null) break;
    const sentAt = (outbox.sentAt[lane] = (outbox.sentAt[lane] ?? []).filter((at) => isWithin(at, limit.perMs)));
    const due = outbox.waiting.filter(
      (it) => isSendable(outbox, it) && rateLimitLane(it, digestMs !== undefined) === lane,
    );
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
