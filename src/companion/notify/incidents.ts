/**
 * Groups problems into incidents for one receiver, so that a person gets one notification, an escalation if the
 * incident gets worse, and one recovery. Every node tracks the incidents that all nodes can see, but only one sends
 * their messages: first the reporting node (normally the coordinator), and after that the node that sent the first
 * message. This file has no clock and does no I/O.
 */
import { catalogEntry } from '../../render/alarm/catalog.js';
import { networksDown } from '../../render/alarm/service-state.js';
import { onlineNodeNames, isNodeOnline } from '../../render/alarm/heard.js';
import type { NotifyEvent, Severity } from '../../config/model/notify-events.js';
import type { Ms } from '../../core/input.js';
import type { NodeStatus } from '../../core/status.js';
import { mainProblemOfIncident, incidentRaisedNotification, incidentRecoveryNotification } from './incident-text.js';
import {
  reportableProblems,
  elapsedWallMs,
  isRelatedToIncident,
  isMoreSevere,
  activeProblems,
  INCIDENT_QUIET_PERIOD_MS,
  highestSeverity,
  type Incident,
  type IncidentProblem,
} from './incident.js';
import { hashId, createMessage, type NotificationMessage, type MessageOrigin } from './message.js';
import type { Problem } from './problem.js';
import {
  SEND_DEADLINE_MS,
  PROBLEM_DEBOUNCE_MS,
  MESSAGE_ID_TIME_BUCKET_MS,
  nodeThatSendsNotifications,
} from './event-reporter.js';

/** One fault shows up in several ways, so the first message is delayed this long in order to describe all of them. */
export const GROUPING_DELAY_MS = 5000;
/**
 * The first message is delayed up to this long while the incident has a problem that has not yet lasted long enough to
 * be reported, such as a package that is starting.
 */
const GROUPING_DELAY_MAX_MS = 20_000;
/**
 * A node whose own network is down waits this long before it notifies, because the other nodes are probably reporting
 * the incident.
 */
const CUT_OFF_DELAY_MS = 60_000;
/** An outage that ended before it could be reported is still critical if it lasted this long. */
const LONG_OUTAGE_MS = 10_000;

/**
 * These alarms of a single node usually result from a fault that is already reported for the whole cluster, normally by
 * the coordinator.
 */
const CONSEQUENCES: readonly NotifyEvent[] = [
  ...(['standby-unfit', 'flapping', 'locked', 'no-way-out', 'heartbeats-blocked', 'announce-unconfirmed'] as const),
  ...(['program-failed', 'node-slow'] as const),
];

function hadLongOutage(incident: Incident): boolean {
  return reportableProblems(incident).some(({ criticalMs = 0 }) => criticalMs >= LONG_OUTAGE_MS);
}

export class IncidentTracker {
  readonly #open: Incident[];
  readonly #origin: MessageOrigin;
  readonly #nodeTimeoutMs: Ms;
  readonly #settlesMs: Ms;
  readonly #withdraw: (id: string) => boolean;
  #reporter = { name: '', isLed: false, since: 0 };
  /** The last time at which this node's own network was down and no other node was reachable. */
  #cutOffAt = -Infinity;

  /**
   * The tracker modifies `open` in place. `withdraw` removes a message from the outbox, and returns false if it has
   * already been delivered.
   */
  constructor(open: Incident[], origin: MessageOrigin, nodeTimeoutMs: Ms, withdraw: (id: string) => boolean) {
    this.#open = open;
    this.#origin = origin;
    this.#nodeTimeoutMs = nodeTimeoutMs;
    this.#settlesMs = Math.max(PROBLEM_DEBOUNCE_MS, nodeTimeoutMs);
    this.#withdraw = withdraw;
  }

  /** Returns whether a decision may be due within the next seconds. */
  isBusy(now: number): boolean {
    return this.#open.some(({ changedAt }) => elapsedWallMs(changedAt, now) < GROUPING_DELAY_MAX_MS);
  }

  /**
   * Updates the incidents and returns the messages to send. `problems` lists all current problems, plus the
   * instantaneous events since the previous call.
   */
  update(problems: readonly Problem[], status: NodeStatus, now: number): NotificationMessage[] {
    const reporter = nodeThatSendsNotifications(status);
    if (reporter.name !== this.#reporter.name || reporter.isLed !== this.#reporter.isLed)
      this.#reporter = { ...reporter, since: now };
    const isAlone = !reporter.isLed && onlineNodeNames(status).length === 1;
    if (isAlone && networksDown(status).length > 0) this.#cutOffAt = now;
    const keys = new Set<string>();
    // Handle the problems that all nodes see first, because they decide whether an alarm of this node alone is only a
    // consequence of them.
    for (const problem of problems.toSorted((a, b) => Number(b.isShared) - Number(a.isShared)))
      if (this.#addProblem(problem, now)) keys.add(problem.key);
    for (const incident of this.#open) {
      this.#endAbsent(incident, keys, now);
      incident.explains &&= incident.explains.filter((key) => problems.some((it) => it.key === key));
    }
    return [...this.#open].flatMap((incident) => this.#decide(incident, status, now));
  }

  #addProblem(problem: Problem, now: number): boolean {
    // A problem that returns after a quiet minute counts as new, even if another problem has kept its old incident
    // open.
    const current = this.#open.findLast(({ members }) => {
      const goneAt = members[problem.key]?.goneAt;
      return goneAt === null || (goneAt !== undefined && elapsedWallMs(goneAt, now) < INCIDENT_QUIET_PERIOD_MS);
    });
    if (!current?.members[problem.key]!.counts && this.#isConsequence(problem, now)) return false;
    const incident = current ?? this.#incidentFor(problem, now);
    const known = incident.members[problem.key];
    const isNew = known?.goneAt !== null;
    const member: IncidentProblem = {
      since: now,
      goneAt: null,
      counts: false,
      times: 0,
      totalMs: 0,
      ...known,
      ...problem,
    };
    if (isNew) Object.assign(member, { since: now, goneAt: null, times: member.times + 1 });
    if (isNew) incident.changedAt = now;
    if (problem.countsAfterMs === undefined) delete member.countsAfterMs;
    if (problem.past === undefined) Object.assign(member, { goneAt: now, counts: true });
    member.counts ||= elapsedWallMs(member.since, now) >= (problem.countsAfterMs ?? this.#settlesMs);
    this.#markCritical(member, problem.severity === 'critical' && member.goneAt === null, now);
    incident.members[problem.key] = member;
    return true;
  }

  #markCritical(member: IncidentProblem, isCritical: boolean, now: number): void {
    if (!isCritical && member.criticalSince !== undefined) {
      member.criticalUntil = now;
      member.criticalMs = (member.criticalMs ?? 0) + Math.max(0, now - member.criticalSince);
    }
    member.criticalSince = isCritical ? (member.criticalSince ?? now) : undefined;
  }

  /**
   * Returns whether an alarm of this node is only a consequence of a cluster-wide incident, meaning that it began
   * during the incident and is no more severe.
   */
  #isConsequence(problem: Problem, now: number): boolean {
    const { key, event, severity, isShared } = problem;
    if (isShared || (event !== 'notify' && !CONSEQUENCES.includes(event))) return false;
    const cause = this.#open.find(
      (it) =>
        it.isShared &&
        isRelatedToIncident(it, problem) &&
        (elapsedWallMs(it.changedAt, now) < INCIDENT_QUIET_PERIOD_MS || it.explains?.includes(key) === true) &&
        (severity !== 'critical' || Object.values(it.members).some(({ criticalSince }) => criticalSince !== undefined)),
    );
    // Record that the incident explains this alarm, unless the alarm is about a failing receiver (`notify`). A receiver
    // that still fails after the incident is a separate problem.
    if (cause !== undefined && event !== 'notify') cause.explains = [...new Set([...(cause.explains ?? []), key])];
    return cause !== undefined;
  }

  /**
   * Returns whether the problem needs a notification that would not be sent if it were added to this incident, which
   * has already been reported.
   */
  #wouldHide({ report, members }: Incident, { event, package: name }: Problem, now: number): boolean {
    // If this node is itself cut off, its lost quorum is unrelated to the incident that the other nodes are reporting.
    if (event === 'no-quorum' && elapsedWallMs(this.#cutOffAt, now) < GROUPING_DELAY_MS) return true;
    // An incident that is already critical cannot escalate, so further harm needs an incident of its own.
    if (report?.severity !== 'critical') return false;
    const known = Object.values(members);
    if (event === 'package-down')
      return !known.some((it) => it.event === 'no-quorum' || (it.event === event && it.package === name));
    return event === 'no-quorum' || catalogEntry(event).danger !== undefined;
  }

  /** Returns the incident that a new problem belongs to, which may be a new one. */
  #incidentFor(problem: Problem, now: number): Incident {
    const home = this.#open.findLast(
      (it) =>
        it.isShared === problem.isShared &&
        elapsedWallMs(it.changedAt, now) < INCIDENT_QUIET_PERIOD_MS &&
        (it.report === undefined || (isRelatedToIncident(it, problem) && !this.#wouldHide(it, problem, now))),
    );
    if (home !== undefined) return home;
    const fresh = { isShared: problem.isShared, openedAt: now, changedAt: now, members: {} };
    this.#open.push(fresh);
    return fresh;
  }

  #endAbsent(incident: Incident, present: ReadonlySet<string>, now: number): void {
    // A node without a coordinator cannot see whether the cluster's problems have ended.
    const lacksClusterView = incident.isShared && !this.#reporter.isLed;
    for (const member of Object.values(incident.members)) {
      const isOwnNic = member.event === 'nic-down' && member.node === this.#origin.sender;
      if (member.goneAt !== null || present.has(member.key) || (lacksClusterView && member.counts && !isOwnNic))
        continue;
      member.goneAt = incident.changedAt = now;
      member.totalMs += Math.max(0, now - member.since);
      this.#markCritical(member, false, now);
      if (!member.counts) delete incident.members[member.key];
    }
  }

  #decide(incident: Incident, status: NodeStatus, now: number): NotificationMessage[] {
    const members = Object.values(incident.members);
    if (members.length === 0) return this.#close(incident, []);
    if (incident.isShared) this.#handOver(incident, status, now);
    if (reportableProblems(incident).length === 0 || !this.#mayDecide(incident, now)) return [];
    const { report } = incident;
    if (report === undefined) return this.#firstMessage(incident, status, now);
    const severity = !report.wasCritical && hadLongOutage(incident) ? 'critical' : this.#severityOf(incident, now);
    if (isMoreSevere(severity, report.severity)) {
      report.severity = severity;
      report.wasCritical ||= severity === 'critical';
      return this.#followUpMessage(incident, 'raised', severity, status, now);
    }
    const isQuiet = (since: number | null | undefined): boolean =>
      since != null && elapsedWallMs(since, now) >= INCIDENT_QUIET_PERIOD_MS;
    if (members.every(({ goneAt }) => isQuiet(goneAt)))
      return this.#close(incident, this.#followUpMessage(incident, 'over', report.severity, status, now));
    // An operator who was notified of an outage must learn that it has ended, even if its cause takes days to repair.
    const isCalm = members.every((it) => it.criticalSince === undefined && isQuiet(it.criticalUntil ?? report.at));
    if (report.severity !== 'critical' || !isCalm || activeProblems(incident).length === 0) return [];
    report.severity = 'warning';
    return this.#followUpMessage(incident, 'over', 'critical', status, now);
  }

  #close(incident: Incident, messages: NotificationMessage[]): NotificationMessage[] {
    this.#open.splice(this.#open.indexOf(incident), 1);
    return messages;
  }

  /** Reassigns who reports the incident, if the responsible node has died or was itself cut off. */
  #handOver(incident: Incident, status: NodeStatus, now: number): void {
    const { report } = incident;
    if (report === undefined) return;
    const mayBeUnsent = elapsedWallMs(report.at, now) < this.#nodeTimeoutMs + SEND_DEADLINE_MS;
    if (mayBeUnsent && !isNodeOnline(status, report.teller)) incident.report = undefined;
    if (!report.wasAlone || !this.#reporter.isLed) return;
    report.wasAlone = false;
    if (this.#reporter.name !== status.node && this.#withdraw(report.id)) report.teller = this.#reporter.name;
  }

  #mayDecide({ isShared }: Incident, now: number): boolean {
    const { isLed, since } = this.#reporter;
    // When the network returns, the node needs a moment to find the others.
    const isCutOff = !isLed && elapsedWallMs(this.#cutOffAt, now) < GROUPING_DELAY_MS;
    return !isShared || elapsedWallMs(since, now) >= (isCutOff ? CUT_OFF_DELAY_MS : this.#settlesMs);
  }

  /**
   * Returns the incident's severity. It is critical only if one of its problems has been critical for longer than a
   * failover takes.
   */
  #severityOf(incident: Incident, now: number): Severity {
    const severityOf = ({ severity, criticalSince, countsAfterMs = this.#settlesMs }: IncidentProblem): Severity =>
      severity === 'critical' && elapsedWallMs(criticalSince ?? now, now) < countsAfterMs ? 'warning' : severity;
    const ended = reportableProblems(incident).filter(({ goneAt }) => goneAt !== null);
    return highestSeverity([
      ...activeProblems(incident).map(severityOf),
      ...ended.map(({ severity }): Severity => (severity === 'info' ? 'info' : 'warning')),
    ]);
  }

  #firstMessage(incident: Incident, status: NodeStatus, now: number): NotificationMessage[] {
    const members = Object.values(incident.members);
    // The message says whether clients are served, so it also waits for a package that is only starting or moving.
    const isInTransition = this.#open.some((open) =>
      Object.values(open.members).some((it) => it.event === 'package-down' && !it.counts),
    );
    const isUnsettled =
      isInTransition ||
      members.some(
        (it) =>
          !it.counts || (it.criticalSince !== undefined && elapsedWallMs(it.criticalSince, now) < this.#settlesMs),
      );
    if (elapsedWallMs(incident.openedAt, now) < (isUnsettled ? GROUPING_DELAY_MAX_MS : GROUPING_DELAY_MS)) return [];
    const severity = hadLongOutage(incident) ? 'critical' : this.#severityOf(incident, now);
    const { cluster, sender } = this.#origin;
    const { isShared, openedAt } = incident;
    const lead = mainProblemOfIncident(incident).key;
    const id = hashId(
      cluster,
      'incident',
      isShared ? '' : sender,
      lead,
      Math.floor(openedAt / MESSAGE_ID_TIME_BUCKET_MS),
    );
    const teller = isShared ? this.#reporter.name : sender;
    const wasAlone = isShared && !this.#reporter.isLed && onlineNodeNames(status).length === 1;
    incident.report = {
      id,
      at: now,
      lead,
      severity,
      wasCritical: severity === 'critical',
      teller,
      updates: 0,
      wasAlone,
    };
    if (teller !== sender) return [];
    const time = new Date(openedAt).toISOString();
    return [
      createMessage(this.#origin, incidentRaisedNotification(incident, status, severity), {
        id,
        time,
        state: 'raised',
      }),
    ];
  }

  /** Returns the escalation or recovery message, if this node is responsible for sending it. */
  #followUpMessage(
    incident: Incident,
    state: 'raised' | 'over',
    severity: Severity,
    status: NodeStatus,
    now: number,
  ): NotificationMessage[] {
    const report = incident.report!;
    const id = hashId(report.id, state, ++report.updates);
    if (!isNodeOnline(status, report.teller)) report.teller = this.#reporter.name;
    if (report.teller !== status.node) return [];
    const time = new Date(state === 'over' ? incident.changedAt : now).toISOString();
    const news = (state === 'over' ? incidentRecoveryNotification : incidentRaisedNotification)(
      incident,
      status,
      severity,
    );
    const link = state === 'over' ? { ends: report.id } : { escalates: report.id };
    return [createMessage(this.#origin, news, { id, time, state, ...link })];
  }
}
