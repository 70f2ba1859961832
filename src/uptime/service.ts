/**
 * Defines the event log's `service` entries, which record whether a package is served anywhere in the cluster, as far
 * as this node knows.
 */

import type { Ms } from '../base/time.js';
import type { JournalEntry } from '../core/status.js';

/**
 * The availability states of a package, as logged in `from` and `to` of a `service` entry. `halted` means stopped by an
 * operator, whereas `halting`, `starting` and `down` count as an outage.
 */
export type PackageAvailabilityPhase = 'served' | 'halting' | 'starting' | 'down' | 'halted' | 'unknown';

export type AvailabilityChangeEvidence = {
  /** How long before this entry was written the package entered the new state. */
  agoMs?: Ms;
  /** The epoch that is being served, which numbers one assignment of the package to a node. */
  epoch?: string;
  /**
   * This is set if heartbeats from the active node stopped. That node may have kept serving, as it does while its
   * daemon restarts.
   */
  unheard?: true;
  /**
   * This is set if the change is known only from a heartbeat, so it may have happened up to one heartbeat interval
   * earlier.
   */
  byBeat?: true;
  /**
   * This is set if the entry is backdated to the first sign of the fault, such as a health check's first failed
   * attempt.
   */
  fromOnset?: true;
  /** With the cause `host-off`, the nodes that can run the package. */
  nodes?: string[];
  text?: string;
};

/** A `service` entry of the event log. Its `peer` is the serving node, even if that is this node. */
export interface AvailabilityChangeEntry extends JournalEntry {
  event: 'service';
  package: string;
  to: PackageAvailabilityPhase;
  evidence: AvailabilityChangeEvidence;
}

export function isAvailabilityChangeEntry<Entry extends JournalEntry>(
  entry: Entry,
): entry is Entry & AvailabilityChangeEntry {
  return entry.event === 'service' && entry.package !== undefined && entry.evidence !== undefined;
}

export function isOutagePhase(phase: PackageAvailabilityPhase): boolean {
  return phase === 'halting' || phase === 'starting' || phase === 'down';
}

/** Returns the time at which the package entered the state that the entry records, on the same clock as `at`. */
export function phaseStartTime({ at, evidence }: AvailabilityChangeEntry): Ms {
  return at - (evidence.agoMs ?? 0);
}

/** Rounds a duration to a tenth of a millisecond, which is the precision of reports. */
export const roundToTenthMs = (ms: Ms): Ms => Math.round(ms * 10) / 10;
