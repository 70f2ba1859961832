/** Schedules the retries that take minutes or hours. They are stored in the outbox, with wall clock times. */

import { backOffDelayMs } from '../../base/back-off.js';
import type { Ms } from '../../base/time.js';
import { hashId, type NotificationMessage } from './message.js';
import { OUTBOX_CAPACITY, type DeferredMail, type Outbox } from './outbox.js';
import type { Receiver } from './receiver.js';

/** The delays after a receiver has denied access. The last one repeats indefinitely. */
const DENIAL_DELAYS_MS: readonly Ms[] = [300_000, 900_000, 1_800_000, 3_600_000];
/** The delay for a deferred recipient doubles up to the maximum, so that the attempts span about one day. */
const DEFERRAL = { firstMs: 15_000, maxMs: 3_600_000, attempts: 32 };

/** A time in the future was stored before the clock was set back, so it yields Infinity and delays nothing. */
export function elapsedWallMs(since: number, now: number): Ms {
  return since > now ? Infinity : now - since;
}

/** The hash is long enough to notice a change, but too short to identify a password. */
const settingsHash = (receiver: Receiver): string => hashId(JSON.stringify(receiver)).slice(0, 5);

/** Suspends delivery after the receiver has denied access, and returns for how long. */
export function suspendDelivery(outbox: Outbox, receiver: Receiver, now: number): Ms {
  const settings = settingsHash(receiver);
  const lastMs = outbox.suspended?.settings === settings ? outbox.suspended.delayMs : 0;
  const delayMs = DENIAL_DELAYS_MS.find((it) => it > lastMs) ?? lastMs;
  outbox.suspended = { at: now, delayMs, settings };
  return delayMs;
}

/** A change of the receiver's settings, such as a corrected password, ends the suspension. */
export function isSuspended({ suspended }: Outbox, receiver: Receiver, now: number): boolean {
  if (suspended === undefined) return false;
  return suspended.settings === settingsHash(receiver) && elapsedWallMs(suspended.at, now) < suspended.delayMs;
}

/** Keeps a mail for the recipients that could not take it yet, unless it has been attempted too often. */
export function deferMail(outbox: Outbox, message: NotificationMessage, recipients: string[], now: number): void {
  const all = outbox.deferred ?? [];
  const earlier = all.find((it) => it.message === message);
  const attempts = (earlier?.attempts ?? 0) + 1;
  const next =
    recipients.length > 0 && attempts < DEFERRAL.attempts ? [{ message, recipients, attempts, at: now }] : [];
  outbox.deferred = [...all.filter((it) => it !== earlier), ...next].slice(-OUTBOX_CAPACITY);
}

export function dueDeferredMail({ deferred }: Outbox, now: number): DeferredMail | undefined {
  return deferred?.find(
    ({ at, attempts }) => elapsedWallMs(at, now) >= backOffDelayMs(attempts - 1, DEFERRAL.firstMs, DEFERRAL.maxMs),
  );
}
