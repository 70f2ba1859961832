/** Defines an incident, which is a group of related problems. It is stored in notify.json, with wall clock times. */

import type { NotifyEvent, Severity } from '../../base/model/notify-events.js';
import type { Ms } from '../../base/time.js';
import type { Failover } from '../../client/notification.js';
import type { Condition } from './conditions.js';
import type { Report } from './tracker.js';

/** A failure without duration, such as a failover. */
export type Occurrence = Omit<Condition, 'over' | 'since'> & { failover?: Failover };

export interface IncidentMember extends Occurrence {
  over?: string;
  /** It is set unless the member has no duration. The stored format has a text here, of which only the presence matters. */
  past?: string | undefined;
  /** Versions up to 0.4.0 also stored problems that had not lasted long enough to be reported. */
  counts: boolean;
  /** When the problem last appeared, and when it ended. */
  since: number;
  goneAt: number | null;
  /** How often the problem has appeared, and how long its finished appearances lasted in total. */
  times: number;
  totalMs: Ms;
  /** When the problem ceased to be critical. It is absent once that has been reported. */
  criticalUntil?: number | undefined;
  /** Whether the receiver has been told of the problem at its present severity. */
  isReported?: boolean;
}

export interface Incident {
  isShared: boolean;
  openedAt: number;
  /** When a problem last appeared or ended. */
  changedAt: number;
  members: Record<string, IncidentMember>;
  /** It is absent while the first symptoms are being collected. */
  report?: IncidentReport;
}

export interface IncidentReport extends Report {
  /** The ID of the first message, and the key and event of the problem that it is named after. */
  id: string;
  lead: string;
  event?: NotifyEvent;
  /** The severity that the receiver knows. */
  severity: Severity;
  /** How many messages have followed the first. */
  updates: number;
  /** Whether the first message is still to be sent. */
  isUnsent?: boolean;
  /** The severity with which it may have arrived nevertheless. Its ID must not be used for another. */
  attempted?: Severity;
  /** The peers that were away before the first message, and so do not know its ID. Versions up to 0.5.0 did not store them. */
  missedBy?: string[];
}
