/**
 * Owns what this node knows of its contact with a coordinator. An append sets all three times, but they differ after a
 * start, a departure and a change of role, so none can replace another.
 */

import { NEVER, type Ms } from '../../../base/time.js';

export interface CoordinatorContact {
  /** The coordinator that this node follows, which may be this node itself. */
  coordinator: string | null;
  /** The time at which `coordinator` was last known to be in office. It is `NEVER` until there has been one. */
  coordinatorHeardAt: Ms;
  /**
   * The time from which elections count the coordinator's silence: its last message, or else the daemon's start. It is
   * backdated when the coordinator departs.
   */
  silentSince: Ms;
  /**
   * The last time at which this voter replied to a coordinator, including itself, or else the daemon's start. It bounds
   * the leases of earlier coordinators (rule E8), so it must never be backdated.
   */
  answeredAt: Ms;
}

export function initialContact(now: Ms): CoordinatorContact {
  return { coordinator: null, coordinatorHeardAt: NEVER, silentSince: now, answeredAt: now };
}

/** The previous daemon may have answered a coordinator until the moment at which this one started. */
export function beginListening(contact: CoordinatorContact, now: Ms): void {
  contact.silentSince = now;
  contact.answeredAt = now;
}

export function heardFromCoordinator(contact: CoordinatorContact, node: string, now: Ms): void {
  contact.coordinator = node;
  contact.coordinatorHeardAt = now;
  contact.silentSince = now;
  contact.answeredAt = now;
}

/** A coordinator that has announced its stop counts as silent for a whole election timeout. */
export function coordinatorDeparted(contact: CoordinatorContact, timeoutMs: Ms, now: Ms): void {
  contact.silentSince = Math.min(contact.silentSince, now - timeoutMs);
}

export function tookOffice(contact: CoordinatorContact, self: string, now: Ms): void {
  contact.coordinator = self;
  contact.coordinatorHeardAt = now;
}

export function resumedOffice(contact: CoordinatorContact, now: Ms): void {
  contact.coordinatorHeardAt = now;
}

export function answeredOwnRound(contact: CoordinatorContact, now: Ms): void {
  contact.answeredAt = now;
}

export function passedRoleTo(contact: CoordinatorContact, successor: string, now: Ms): void {
  contact.coordinator = successor;
  contact.coordinatorHeardAt = now;
  contact.silentSince = now;
}
