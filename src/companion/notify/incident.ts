/**
 * Defines an incident, which is a group of related problems. It is plain data that is stored in notify.json, and its
 * times are wall-clock times.
 */
import { SEVERITIES, type Severity } from '../../config/model/notify-events.js';
import type { Ms } from '../../core/input.js';
import type { Problem } from './problem.js';

export interface IncidentProblem extends Problem {
  /** The time at which the problem last appeared. */
  since: number;
  /** The time at which the problem ended. It is null while the problem is present. */
  goneAt: number | null;
  /** Whether the problem has ever lasted long enough to be reported. */
  counts: boolean;
  /** The times at which the problem last became critical, and last stopped being critical. */
  criticalSince?: number | undefined;
  criticalUntil?: number;
  /** How long the problem was critical in total, up to `criticalUntil`. */
  criticalMs?: Ms;
  /** How often the problem has appeared, and how long its finished appearances lasted in total. */
  times: number;
  totalMs: Ms;
}

export interface Incident {
  isShared: boolean;
  openedAt: number;
  /** The time at which a problem last appeared or ended. */
  changedAt: number;
  members: Record<string, IncidentProblem>;
  /**
   * The keys of this node's active alarms that get no notification of their own, because they are consequences of this
   * incident.
   */
  explains?: string[];
  /**
   * The record of the incident's notifications. It is absent until the incident has been reported, by this node or by
   * the node that reports for the cluster.
   */
  report?: IncidentReport | undefined;
}

export interface IncidentReport {
  /** The ID of the first message. */
  id: string;
  at: number;
  /** The key of the problem whose event type was used for the incident's first message. */
  lead: string;
  /** The severity of the incident as it was last reported to the receiver. */
  severity: Severity;
  /** Whether any message of this incident has been critical. */
  wasCritical: boolean;
  /** The node that sends the messages of this incident. */
  teller: string;
  /** How many messages have followed the first. */
  updates: number;
  /** Whether this node sent the first message while it could not reach any other node. */
  wasAlone?: boolean;
}

/** An incident ends when it has had no problem for this time. A problem that returns sooner belongs to the same incident. */
export const INCIDENT_QUIET_PERIOD_MS = 60_000;

/**
 * Returns the time since `since`. A timestamp in the future was stored before the clock was set back, so it yields
 * Infinity and delays nothing.
 */
export function elapsedWallMs(since: number, now: number): Ms {
  return since > now ? Infinity : now - since;
}

export function isMoreSevere(a: Severity, b: Severity): boolean {
  return SEVERITIES.indexOf(a) > SEVERITIES.indexOf(b);
}

export function highestSeverity(severities: readonly Severity[]): Severity {
  return SEVERITIES.findLast((one) => severities.includes(one)) ?? 'info';
}

export function reportableProblems({ members }: Incident): IncidentProblem[] {
  return Object.values(members).filter(({ counts }) => counts);
}

export function activeProblems(incident: Incident): IncidentProblem[] {
  return reportableProblems(incident).filter(({ goneAt }) => goneAt === null);
}

/**
 * Returns whether a problem belongs to the incident. A problem that names neither a node nor a package, such as a lost
 * quorum, may be related to anything.
 */
export function isRelatedToIncident(
  { members }: Incident,
  { node, package: name }: Pick<Problem, 'node' | 'package'>,
): boolean {
  if (node === undefined && name === undefined) return true;
  return Object.values(members).some(
    (it) =>
      (it.node === undefined && it.package === undefined) ||
      (node !== undefined && it.node === node) ||
      (name !== undefined && it.package === name),
  );
}
