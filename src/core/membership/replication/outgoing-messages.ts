/** Owns the queue of membership messages, and their sequence numbers, which a daemon never uses twice. */

import type { Ms } from '../../../base/time.js';
import type { MembershipMessage } from '../../wire/membership-message.js';

/**
 * The maximum number of messages that wait for the disk. The oldest are dropped, which is safe because any message can
 * be lost.
 */
const WAITING_MAX = 256;

interface OutboxEntry {
  /** The ID of the disk write that must complete before the message is sent. */
  readonly after: number;
  readonly to: string;
  readonly message: MembershipMessage;
  /** Whether the message is a retransmission. */
  readonly again: boolean;
}

export interface OutgoingMessages {
  outbox: readonly OutboxEntry[];
  /** The last sequence number used for appends, replies and voting rounds. */
  sequence: number;
  /** The send times of recent appends and replies, newest last. */
  sent: readonly Readonly<{ sequence: number; at: Ms }>[];
}

export function initialMessages(): OutgoingMessages {
  return { outbox: [], sequence: 0, sent: [] };
}

export function addToOutbox(messages: OutgoingMessages, entry: OutboxEntry): void {
  messages.outbox = [...messages.outbox, entry];
}

/** Rule P1: removes and returns the messages whose state has reached the disk. */
export function takeSendableMessages(messages: OutgoingMessages, lastStoredId: number): OutboxEntry[] {
  const { outbox } = messages;
  messages.outbox = outbox.filter(({ after }) => after > lastStoredId).slice(-WAITING_MAX);
  return outbox.filter(({ after }) => after <= lastStoredId);
}

export function dropMessagesToRemovedNodes(messages: OutgoingMessages, remaining: readonly string[]): void {
  messages.outbox = messages.outbox.filter(({ to }) => remaining.includes(to));
}

export function nextVotingRound(messages: OutgoingMessages): number {
  return ++messages.sequence;
}

/** Returns the sequence number for an append or reply that is sent now, and remembers its send time for `keepMs`. */
export function nextTimedSequence(messages: OutgoingMessages, keepMs: Ms, now: Ms): number {
  const sequence = ++messages.sequence;
  messages.sent = [...messages.sent.filter(({ at }) => at >= now - keepMs), { sequence, at: now }];
  return sequence;
}
