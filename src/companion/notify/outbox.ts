/** What waits for one receiver, and when it may go: its wishes, its rate limit and its digest. Plain data; times are the wall clock's. */
import { DEFAULT_LIMIT, type Wishes } from '../config/notification.js';
import { COPY_TROUBLES, SEVERITIES } from '../config/notify-events.js';
import { digestOf, type Message } from './message.js';

export interface Outbox {
  /** The one that is tried until it is taken. It stays as it is meanwhile, so that each try has the same id. */
  sending: Message | null;
  /** The oldest first. */
  waiting: Message[];
  /** How many found no room since the last digest. */
  dropped: number;
  /** When messages went out, as far back as the limit looks. */
  sentAt: Partial<Record<Lane, number[]>>;
  /** Why the receiver is not reached. Null: it is. */
  trouble: string | null;
}

/** Each has the limit for itself, so that a flood of small news cannot hold back a graver one. */
const LANES = ['critical', 'warning', 'other'] as const;
type Lane = (typeof LANES)[number];

export const WAITING_MAX = 200;

export function emptyOutbox(): Outbox {
  return { sending: null, waiting: [], dropped: 0, sentAt: {}, trouble: null };
}

/** A receiver with a digest has asked to get its warnings together with the infos. */
function laneOf({ severity }: Message, hasDigest: boolean): Lane {
  return severity === 'info' || (severity === 'warning' && hasDigest) ? 'other' : severity;
}

export function isWanted({ severity = 'info', events, except = [] }: Wishes, message: Message): boolean {
  const names = (word: string): boolean =>
    word === message.event || word === message.topic || (word === 'copy' && COPY_TROUBLES.includes(message.event));
  const isGrave = SEVERITIES.indexOf(message.severity) >= SEVERITIES.indexOf(severity);
  return isGrave && (events?.some(names) ?? true) && !except.some(names);
}

/** In a full outbox the oldest of the least grave messages makes room. */
export function post(outbox: Outbox, message: Message): void {
  const { waiting } = outbox;
  waiting.push(message);
  if (waiting.length <= WAITING_MAX) return;
  const least = SEVERITIES.find((severity) => waiting.some((it) => it.severity === severity));
  const oldest = waiting.findIndex((it) => it.severity === least);
  waiting.splice(oldest, 1);
  outbox.dropped++;
}

/** The message to send now, which becomes `sending`. If more wait than the limit lets through, they go as one digest. */
export function next(outbox: Outbox, { limit = DEFAULT_LIMIT, digestMs }: Wishes, now: number): Message | null {
  // What lies in the future is from before the clock was set back, and must not hold anything up.
  const isWithin = (at: number, ms: number): boolean => at <= now && now - at < ms;
  for (const lane of LANES) {
    if (outbox.sending !== null) break;
    const sentAt = (outbox.sentAt[lane] = (outbox.sentAt[lane] ?? []).filter((at) => isWithin(at, limit.perMs)));
    const due = outbox.waiting.filter((it) => laneOf(it, digestMs !== undefined) === lane);
    const [oldest] = due;
    const room = limit.messages - sentAt.length;
    const gathers = lane === 'other' && digestMs !== undefined;
    if (oldest === undefined || room <= 0 || (gathers && isWithin(Date.parse(oldest.time), digestMs))) continue;
    const taken = gathers || due.length > room || outbox.dropped > 0 ? due : [oldest];
    outbox.sending = taken.length === 1 && outbox.dropped === 0 ? oldest : digestOf(taken, outbox.dropped);
    outbox.waiting = outbox.waiting.filter((it) => !taken.includes(it));
    outbox.dropped = 0;
    sentAt.push(now);
  }
  return outbox.sending;
}
