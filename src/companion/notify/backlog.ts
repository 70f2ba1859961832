/**
 * Compares the messages in an outbox with the present problems, so that a receiver that was out of reach gets no outdated
 * news. It treats single events and incidents alike. This file has no clock and does no I/O.
 */

import { cannotNotify, onlineNodeNames } from '../../render/alarm/heard.js';
import type { NotificationMessage } from './message.js';
import { queuedMessages, type MessageNote, type MessageSubject, type Outbox } from './outbox.js';
import { elapsedWallMs } from './retry.js';
import { PROBLEM_DEBOUNCE_MS, type Problem, type ProblemTracker } from './tracker.js';

export interface BacklogContext {
  tracker: ProblemTracker;
  /** The subjects of the new messages, by ID. */
  subjects: ReadonlyMap<string, MessageSubject>;
  /** Returns whether the problem or incident whose first message has this ID is still to be resolved. */
  isOpen: (id: string) => boolean;
}

const threadOf = ({ ends, escalates, id }: NotificationMessage): string => ends ?? escalates ?? id;

/** Updates the verdicts on the queued messages, and on the `fresh` ones that are about to join them. */
export function reviewBacklog(outbox: Outbox, fresh: readonly NotificationMessage[], context: BacklogContext): void {
  const { tracker, subjects, isOpen } = context;
  const messages = [...queuedMessages(outbox), ...fresh];
  const notes: Record<string, MessageNote> = {};
  for (const { id, event } of messages) {
    // Holding back the end of the alarm about failed deliveries would end that alarm again.
    const subject = event === 'notify' ? undefined : subjects.get(id);
    const note = subject ? { ...subject, queuedAt: tracker.wall } : outbox.notes?.[id];
    if (note !== undefined) notes[id] = note;
  }
  outbox.notes = notes;
  const { node, packages } = tracker.status;
  const awaitsRoute = packages.some((it) => it.name === outbox.awaitedPackage && it.node !== node);
  const resolved = new Set(messages.flatMap(({ ends }) => ends ?? []));
  for (const message of messages) {
    const note = notes[message.id];
    if (note === undefined || note.verdict === 'withdrawn') continue;
    if (message.state === 'over') {
      const first = notes[threadOf(message)];
      // Only a standby without a route discards the recovery. Elsewhere, its delivery shows when the receiver is back.
      const isNeedless =
        awaitsRoute && first?.verdict === 'withdrawn' && first.isCovered && !first.isShared && !first.wasTried;
      if (isNeedless) note.verdict = 'withdrawn';
      else note.verdict = first?.verdict === 'held' || mayBeUntrue(note, tracker) ? 'held' : undefined;
      continue;
    }
    const isShown = problemsOf(note, tracker).some(({ phase }) => phase !== 'unseen');
    if (outbox.trouble !== null) note.wasStuck = true;
    if (note.wasStuck) noteWhoElseCanReport(note, message, isShown, tracker);
    if (message.state === 'happened') {
      if (awaitsRoute && note.isCovered && message.severity === 'warning') note.verdict = 'withdrawn';
      continue;
    }
    // The recovery of an incident also tells what happened.
    const isDispensable = note.isCovered === true || message.events !== undefined;
    const hasEnded = resolved.has(threadOf(message)) || !isOpen(threadOf(message));
    if (isShown || !note.wasStuck) note.verdict = undefined;
    else if (isDispensable) note.verdict = hasEnded ? 'withdrawn' : 'held';
    else note.verdict = tracker.isReconnecting ? 'held' : undefined;
  }
}

function problemsOf({ keys, isCriticalOnly }: MessageSubject, tracker: ProblemTracker): Problem[] {
  return tracker.problemsNamed(keys).filter(({ severity }) => !isCriticalOnly || severity === 'critical');
}

/** Returns whether a recovery has waited while its problem returned, or while batond restarted and cannot tell yet. */
function mayBeUntrue(note: MessageNote, tracker: ProblemTracker): boolean {
  if (elapsedWallMs(note.queuedAt, tracker.wall) < PROBLEM_DEBOUNCE_MS) return false;
  return tracker.isCatchingUpSince(note.queuedAt) || problemsOf(note, tracker).length > 0;
}

/** A warning is covered by any node that can notify. An outage is covered only by one that has reported in its place. */
function noteWhoElseCanReport(
  note: MessageNote,
  { severity, state }: NotificationMessage,
  isShown: boolean,
  tracker: ProblemTracker,
): void {
  const { status, rejoined = status.node } = tracker;
  const able = onlineNodeNames(status).filter((node) => node !== status.node && !cannotNotify(status, node));
  const hasRejoined = rejoined !== status.node;
  if (tracker.cutOffSince !== null && isShown) note.wasCutOff = true;
  // A node that was cut off or down learns only on its return that the others went on without it.
  if (severity !== 'critical') {
    if (isShown || state === 'happened' || note.wasCutOff || hasRejoined) note.isCovered = able.length > 0;
  } else if (note.wasCutOff) {
    note.isCovered ||= hasRejoined;
  } else if (isShown) {
    note.isCovered = note.isShared && able.includes(tracker.senderOf(true) ?? '');
  }
}
