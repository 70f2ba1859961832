/**
 * Groups the tracker's problems into incidents for one receiver. Every critical problem and its end get a message, whereas
 * related warnings share one. Grouping may delay a problem, but never hides one that lasts. Times are wall clock times.
 */

import { SEVERITIES, type Severity } from '../../base/model/notify-events.js';
import type { Ms } from '../../base/time.js';
import type { NodeStatus } from '../../core/status.js';
import { isNodeOnline } from '../../render/alarm/heard.js';
import type { Condition } from './conditions.js';
import { causeRank, isRootCause, raisedWording, recoveredWording } from './incident-text.js';
import type { Incident, IncidentMember, IncidentReport, Occurrence } from './incident.js';
import {
  createMessage,
  hashId,
  timeSlot,
  type MessageOrigin,
  type NotificationContent,
  type NotificationMessage,
} from './message.js';
import type { MessageSubject } from './outbox.js';
import { elapsedWallMs } from './retry.js';
import type { Problem, ProblemTracker } from './tracker.js';

/** One fault shows up in several ways, so messages wait this long. A shorter outage is only a failover. */
export const GROUPING_DELAY_MS = 5000;
/** A warning waits up to this long for a package that is starting, and a further root cause to see whether it passes. */
export const GROUPING_DELAY_MAX_MS = 20_000;
/** Warnings are resolved when they have been gone for this time, so that a flapping interface is one incident. */
export const INCIDENT_QUIET_PERIOD_MS = 60_000;

const isOpen = ({ goneAt }: IncidentMember): boolean => goneAt === null;
const isCritical = (member: IncidentMember): boolean => isOpen(member) && member.severity === 'critical';
const hasBeenCritical = (member: IncidentMember): boolean => isCritical(member) || member.criticalUntil !== undefined;

/** Returns the members, with the causes first. */
function membersOf({ members }: Incident): IncidentMember[] {
  const rank = ({ past, severity }: IncidentMember): number => Number(!past) + 2 * Number(severity === 'info');
  return Object.values(members).sort(
    (a, b) =>
      causeRank(a) - causeRank(b) || rank(a) - rank(b) || (isRootCause(a) ? Number(!a.cause) - Number(!b.cause) : 0),
  );
}

/** A problem that names neither a node nor a package, such as a lost quorum, may be related to anything. */
function isRelated({ members }: Incident, { node, package: name }: Pick<Occurrence, 'node' | 'package'>): boolean {
  if (node === undefined && name === undefined) return true;
  return Object.values(members).some(
    (it) =>
      (it.node === undefined && it.package === undefined) ||
      (node !== undefined && it.node === node) ||
      (name !== undefined && it.package === name),
  );
}

/** Returns whether the incident has reported a lost quorum, which already says that all packages are affected. */
function lacksQuorum({ members, report }: Incident): boolean {
  return report?.severity === 'critical' && Object.values(members).some((it) => it.event === 'no-quorum' && isOpen(it));
}

function lastMessageId({ report }: Incident): string {
  const { id, updates } = report!;
  return updates === 0 ? id : hashId(id, 'raised', updates);
}

/** Returns the peers that are offline, or have been during the incident. */
function absentPeers(status: NodeStatus, members: readonly IncidentMember[]): string[] {
  const absences = members.filter(({ event }) => event === 'node-stopped' || event === 'node-lost');
  const peers = status.peers.map(({ node }) => node);
  return peers.filter((name) => !isNodeOnline(status, name) || absences.some(({ node }) => node === name));
}

/** Returns the problems that were open before a restart. An incident of a version up to 0.4.0 is converted in place. */
export function restoreIncident({ members, report }: Incident): Condition[] {
  for (const member of report?.event === undefined ? Object.values(members) : []) {
    delete members[member.key];
    if (!member.counts) continue;
    if (member.event === 'package-down') member.key = `down ${member.package}`;
    members[member.key] = member;
    member.isReported = report !== undefined && (!isCritical(member) || report.severity === 'critical');
    if (report?.severity !== 'critical' || isCritical(member)) member.criticalUntil = undefined;
  }
  if (report) report.event ??= members[report.lead]?.event ?? 'package-down';
  return Object.values(members)
    .filter(isOpen)
    .map(({ key, event, text, node, package: name, isShared, proof, watched }) => ({
      key,
      event,
      text,
      node,
      package: name,
      isShared,
      proof,
      watched,
      over: '',
    }));
}

/** The receiver's queue. `withdraw` takes back a message whose delivery is failing, if it can. */
interface IncidentQueue {
  describe: (id: string, subject: MessageSubject) => void;
  mayHaveArrived: (id: string) => boolean;
  withdraw: (id: string) => boolean;
}

export class Incidents {
  readonly #open: Incident[];
  readonly #origin: MessageOrigin;
  readonly #tracker: ProblemTracker;
  readonly #queue: IncidentQueue;
  /** The problems that the status shows and the receiver wants, by key. */
  #shown = new Map<string | undefined, Problem>();
  /** When an incident of the whole cluster last changed, even if it has been closed since. */
  #sharedChangedAt = -Infinity;

  /** `open` is modified in place. */
  constructor(open: Incident[], origin: MessageOrigin, tracker: ProblemTracker, queue: IncidentQueue) {
    this.#open = open;
    this.#origin = origin;
    this.#tracker = tracker;
    this.#queue = queue;
  }

  /** Whether a decision may be due within the next seconds. */
  get isBusy(): boolean {
    return this.#open.some((it) => this.#isWithin(it.changedAt, GROUPING_DELAY_MAX_MS));
  }

  #isWithin(at: number | null, ms = INCIDENT_QUIET_PERIOD_MS): boolean {
    return at === null || elapsedWallMs(at, this.#tracker.wall) < ms;
  }

  /** Returns whether an incident covers the event at `at`. For a fault, the sending node must certainly have seen it. */
  explains(event: NotificationMessage, at: number): boolean {
    const recent = this.#open.filter(({ changedAt }) => this.#isWithin(changedAt));
    if (event.severity === 'info') return recent.length > 0 || this.#isWithin(this.#sharedChangedAt);
    const isSeenByAll = ({ report, members }: Incident): boolean =>
      (report?.at ?? Infinity) < at ||
      Object.values(members).some((it) => isOpen(it) || it.event === 'package-failed-over');
    return recent.some((it) => it.isShared && isRelated(it, event) && isSeenByAll(it));
  }

  /** Returns the messages to send. `occurrences` are those since the previous call. */
  update(
    problems: readonly Problem[],
    occurrences: readonly Occurrence[],
    isWanted: (it: Occurrence) => boolean,
  ): NotificationMessage[] {
    const { wall, rejoined } = this.#tracker;
    const shown = problems.filter(
      (it) => (it.phase === 'present' || it.phase === 'pending') && !it.isSingleOnly && isWanted(it),
    );
    this.#shown = new Map(shown.map((it) => [it.key, it]));
    if (rejoined !== undefined) for (const incident of this.#open) this.#rejoin(incident, rejoined);
    for (const problem of problems) this.#follow(problem);
    for (const it of occurrences.filter(isWanted)) {
      this.#enter(this.#incidentWith(it) ?? this.#incidentFor(it, wall), it, wall).goneAt = wall;
    }
    for (const incident of [...this.#open]) this.#splitOffLastingWarnings(incident);
    const isInTransition = shown.some((it) => this.#mayPage(it) && !this.#pages(it));
    return [...this.#open].flatMap((incident) => {
      if (incident.isShared) {
        this.#sharedChangedAt = Math.max(this.#sharedChangedAt, Math.min(incident.changedAt, wall));
      }
      this.#takeBack(incident);
      return this.#mustWait(incident, isInTransition) ? [] : this.#decide(incident);
    });
  }

  /** A cause speaks for its consequences, unless they are worse than it. A dead trunk or switch speaks for all hosts behind it. */
  #isConsequence({ cause, severity }: Occurrence): boolean {
    const root = this.#shown.get(cause);
    return (
      root !== undefined && (root.severity === 'critical' || severity !== 'critical' || root.isCommonCause === true)
    );
  }

  #mayPage(problem: Occurrence): boolean {
    return problem.severity === 'critical' && !this.#isConsequence(problem);
  }

  #pages(problem: Problem): boolean {
    const lastedMs = this.#tracker.status.now - problem.severitySince;
    return this.#mayPage(problem) && problem.phase === 'present' && lastedMs >= GROUPING_DELAY_MS;
  }

  #isAdmitted(problem: Problem, lastedMs: Ms): boolean {
    if (problem.phase !== 'present' || problem.isRedundant || !this.#shown.has(problem.key)) return false;
    if (problem.isShared && !problem.isOutage) return true;
    if (this.#mayPage(problem)) return this.#pages(problem);
    if (this.#isConsequence(problem) || this.#tracker.cutOffSince !== null) return false;
    // A warning of this node that begins during a fault of the cluster is usually a passing consequence of it.
    return lastedMs >= (this.#isWithin(this.#sharedChangedAt) ? INCIDENT_QUIET_PERIOD_MS : GROUPING_DELAY_MS);
  }

  /** Copies the state of a problem into its incident. */
  #follow(problem: Problem): void {
    const { phase, seenAt, goneAt, since: _since, severitySince: _at, hasBegun: _hasBegun, ...condition } = problem;
    const { wall, status } = this.#tracker;
    let incident = this.#incidentWith(problem);
    let member = incident?.members[problem.key];
    const before = member?.goneAt === null ? member.severity : undefined;
    if (!incident || member?.goneAt !== null) {
      if (!this.#isAdmitted(problem, status.now - seenAt)) return;
      const since = wall - (status.now - seenAt);
      incident ??= this.#incidentFor(problem, since);
      if (member?.severity === 'info' && problem.severity !== 'info') member.isReported = false;
      member = this.#enter(incident, condition, since);
    }
    if (phase === 'ended') {
      if (problem.partlyOver) member.over = problem.partlyOver;
      member.goneAt = incident.changedAt = wall - (status.now - (goneAt ?? status.now));
      member.totalMs += Math.max(0, member.goneAt - member.since);
      if (before === 'critical') member.criticalUntil = member.goneAt;
    }
    if (phase === 'ended' || phase === 'unseen') return;
    Object.assign(member, { cause: undefined }, condition, { past: problem.text });
    if (problem.severity !== 'critical') {
      if (before === 'critical') member.criticalUntil = wall;
      if (before === 'info' && problem.severity === 'warning') member.isReported = false;
    } else if (before !== 'critical' && this.#pages(problem)) {
      member.isReported = lacksQuorum(incident) && problem.isOutage === true;
      member.criticalUntil = undefined;
    } else if (before !== 'critical') {
      member.severity = 'warning';
    }
  }

  #enter(incident: Incident, input: Occurrence, since: number): IncidentMember {
    const known = incident.members[input.key];
    incident.changedAt = this.#tracker.wall;
    const times = (known?.times ?? 0) + 1;
    return (incident.members[input.key] = { counts: true, totalMs: 0, ...known, ...input, since, goneAt: null, times });
  }

  /** A problem that returns after a quiet minute is new, even if another problem has kept its incident open. */
  #incidentWith({ key }: Occurrence): Incident | undefined {
    return this.#open.findLast(({ members }) => key in members && this.#isWithin(members[key]!.goneAt));
  }

  /** Returns the incident that a new problem joins. A critical incident cannot escalate, so further harm opens another. */
  #incidentFor(input: Occurrence, since: number): Incident {
    const home = this.#open.findLast((it) => {
      if (it.isShared !== input.isShared) return false;
      if (input.isOutage && lacksQuorum(it)) return true;
      const accepts =
        !it.report || (isRelated(it, input) && !(this.#mayPage(input) && it.report.severity === 'critical'));
      return accepts && this.#isWithin(it.changedAt);
    });
    return home ?? this.#openIncident(input.isShared, since);
  }

  #openIncident(isShared: boolean, openedAt: number): Incident {
    this.#open.push({ isShared, openedAt, changedAt: this.#tracker.wall, members: {} });
    return this.#open.at(-1)!;
  }

  /** A warning that joins a reported incident gets no message at first. If it lasts, it becomes an incident of its own. */
  #splitOffLastingWarnings(incident: Incident): void {
    if (incident.report === undefined || incident.report.isUnsent) return;
    const untold = membersOf(incident).filter((it) => this.#isNews(it) && isOpen(it) && !hasBeenCritical(it));
    const lasts = (it: IncidentMember): boolean =>
      isRootCause(it) && !this.#shown.get(it.cause)?.isCommonCause
        ? !this.#isWithin(it.since, GROUPING_DELAY_MAX_MS)
        : !this.#isWithin(it.since) && !this.#isConsequence(it);
    const first = untold.find(lasts);
    if (first !== undefined) this.#splitOff(incident, untold, first.since);
  }

  #splitOff(incident: Incident, leaving: readonly IncidentMember[], openedAt: number): void {
    const { members } = this.#openIncident(incident.isShared, openedAt);
    for (const member of leaving) {
      members[member.key] = member;
      delete incident.members[member.key];
    }
  }

  #isNews({ key, isReported, past }: IncidentMember): boolean {
    return !isReported && (past === undefined || this.#shown.get(key)?.phase === 'present');
  }

  /** The node that restores the quorum reports what happened without one. Any other node leaves its absence to the others. */
  #rejoin(incident: Incident, coordinator: string): void {
    if (!incident.isShared) return;
    this.#sharedChangedAt = this.#tracker.wall;
    if (coordinator === this.#origin.sender) {
      if (membersOf(incident).some(hasBeenCritical)) incident.report ??= this.#newReport(incident, coordinator);
      return;
    }
    // A message that may have arrived needs its recovery.
    if (lacksQuorum(incident) && !this.#queue.mayHaveArrived(lastMessageId(incident))) this.#withdrawLast(incident);
    for (const { key, isReported } of membersOf(incident)) if (!isReported) delete incident.members[key];
  }

  /** Takes back a message that another node must send. */
  #takeBack(incident: Incident): void {
    const { report, isShared } = incident;
    if (report === undefined || report.at === null) return;
    const told = membersOf(incident).filter(report.severity === 'critical' ? isCritical : isOpen);
    const problems = told.flatMap(({ key }) => this.#shown.get(key) ?? []);
    const mayBeLost = isShared && problems.length > 0 && this.#tracker.mayBeLost(report, problems);
    if (mayBeLost && report.teller !== this.#origin.sender) this.#markUnsent(incident);
    else if (mayBeLost || (isShared && this.#tracker.isReconnecting)) this.#withdrawLast(incident);
  }

  #withdrawLast(incident: Incident): void {
    if (this.#queue.withdraw(lastMessageId(incident))) this.#markUnsent(incident);
  }

  #markUnsent(incident: Incident): void {
    const report = incident.report!;
    const isUnsent = report.updates === 0;
    for (const member of membersOf(incident)) {
      if (isUnsent ? member.past !== undefined : member.severity === report.severity) member.isReported = false;
    }
    Object.assign(report, { isUnsent, attempted: report.severity, at: null });
    if (report.severity === 'critical') report.severity = 'warning';
  }

  #mustWait(incident: Incident, isInTransition: boolean): boolean {
    const { cutOffSince, isReconnecting, isLed } = this.#tracker;
    // The other nodes are probably reporting the incident of a node that is cut off.
    if (incident.isShared && (cutOffSince === null ? isReconnecting && !isLed : this.#isWithin(cutOffSince))) {
      return true;
    }
    if (membersOf(incident).some(hasBeenCritical)) return false;
    if (isInTransition && this.#isWithin(incident.changedAt, GROUPING_DELAY_MAX_MS)) return true;
    return !incident.report && this.#isWithin(incident.openedAt, GROUPING_DELAY_MS);
  }

  #newReport(incident: Incident, sender: string): IncidentReport {
    const members = membersOf(incident);
    const isLead = ({ event }: IncidentMember): boolean => event === 'no-quorum' || event === 'package-down';
    const { key: lead, event, severity } = members.find(isLead) ?? members[0]!;
    const id = hashId(
      this.#origin.cluster,
      'incident',
      incident.isShared ? '' : sender,
      lead,
      timeSlot(incident.openedAt),
    );
    return {
      id,
      lead,
      event,
      at: null,
      severity: severity === 'info' ? severity : 'warning',
      teller: sender,
      updates: 0,
      isUnsent: true,
    };
  }

  #decide(incident: Incident): NotificationMessage[] {
    const members = membersOf(incident);
    if (members.length === 0) return this.#close(incident, []);
    const sender = this.#tracker.senderOf(
      incident.isShared,
      members.flatMap(({ key }) => this.#shown.get(key) ?? []),
    );
    if (sender === null) return [];
    const report = (incident.report ??= this.#newReport(incident, sender));
    const calming = members.filter((it) => it.criticalUntil !== undefined);
    const recovered = calming.some((it) => this.#isWithin(it.criticalUntil!, GROUPING_DELAY_MS)) ? [] : calming;
    const endedOutages = recovered.filter(({ event }) => event === 'package-down');
    const news = members.filter((it) => this.#isNews(it) && (isOpen(it) || it.past === undefined));
    const severity = SEVERITIES.findLast((level) => news.some((it) => it.severity === level));
    const isWorse =
      severity !== undefined && (report.isUnsent || (severity === 'warning' && report.severity === 'info'));
    if ((severity === 'critical' || isWorse) && !report.isUnsent && report.missedBy?.includes(sender)) {
      // The sender does not know this incident, so it opens a new one, and would never resolve this one.
      this.#splitOff(incident, news, Math.min(...news.map(({ since }) => since)));
      return [];
    }
    let messages: NotificationMessage[] = [];
    if (severity === 'critical' || (members.some(isCritical) && endedOutages.length > 0)) {
      messages = this.#raise(incident, 'critical', sender, endedOutages);
    } else if (!members.some(isCritical) && recovered.length > 0) {
      // The receiver learns that an outage has ended, even if its cause takes days to repair.
      messages = this.#resolve(incident, 'critical', recovered);
      report.severity = 'warning';
      for (const member of members) if (!isOpen(member)) delete incident.members[member.key];
    } else if (isWorse && calming.length === 0) {
      messages = this.#raise(incident, severity, sender, []);
    } else if (!members.some(({ goneAt }) => this.#isWithin(goneAt))) {
      return this.#close(incident, this.#resolve(incident, report.severity, members));
    }
    for (const member of recovered) member.criticalUntil = undefined;
    for (const { key } of endedOutages) delete incident.members[key];
    return messages;
  }

  #close(incident: Incident, messages: NotificationMessage[]): NotificationMessage[] {
    this.#open.splice(this.#open.indexOf(incident), 1);
    return messages;
  }

  #raise(incident: Incident, severity: Severity, sender: string, recovered: IncidentMember[]): NotificationMessage[] {
    const { status, wall } = this.#tracker;
    const report = incident.report!;
    const members = membersOf(incident).filter((it) => !isOpen(it) || isCritical(it) || this.#shown.has(it.key));
    const isFirst = report.isUnsent && (report.attempted ?? severity) === severity;
    const rest = isFirst
      ? { id: report.id, time: new Date(incident.openedAt).toISOString() }
      : { id: hashId(report.id, 'raised', ++report.updates), time: new Date(wall).toISOString(), escalates: report.id };
    const lead = isFirst ? undefined : members.find((it) => isCritical(it) && !it.isReported);
    if (report.isUnsent) report.missedBy = absentPeers(status, members);
    Object.assign(report, { severity, teller: sender, at: wall, isUnsent: false });
    for (const member of members) member.isReported = true;
    if (sender !== status.node) return [];
    this.#describe(rest.id, incident, members.filter(severity === 'critical' ? isCritical : isOpen), severity);
    const content = { ...namesOf(incident, lead), ...raisedWording(status, members, recovered), severity };
    return [createMessage(this.#origin, content, { ...rest, state: 'raised' })];
  }

  #describe(id: string, { isShared }: Incident, members: readonly IncidentMember[], severity: Severity): void {
    this.#queue.describe(id, {
      keys: members.map(({ key }) => key),
      isCriticalOnly: severity === 'critical',
      isShared,
    });
  }

  /** If the first message was never delivered, the recovery is the summary of the incident. */
  #resolve(incident: Incident, severity: Severity, news: IncidentMember[]): NotificationMessage[] {
    const report = incident.report!;
    const id = hashId(report.id, 'over', ++report.updates);
    Object.assign(report, { isUnsent: false, at: null });
    if (!this.#tracker.isResponsibleFor(report)) return [];
    this.#describe(id, incident, news, severity);
    const content = {
      ...namesOf(incident),
      ...recoveredWording(this.#tracker.status, membersOf(incident), news),
      severity,
    };
    const time = new Date(incident.changedAt).toISOString();
    return [createMessage(this.#origin, content, { id, time, state: 'over', ends: report.id })];
  }
}

/** Returns the fields by which filters and programs classify a message about the incident. */
function namesOf({ members, report }: Incident, lead = members[report!.lead]): Omit<NotificationContent, 'text'> {
  const events = [...new Set(Object.values(members).map(({ event }) => event))];
  const packages = Object.values(members).flatMap((it) => (it.event === 'package-down' ? it.package! : []));
  const failovers = Object.values(members).flatMap(({ failover }) => failover ?? []);
  const about = { node: lead?.node, package: lead?.package, packages, ...(failovers.length > 0 && { failovers }) };
  return { event: lead?.event ?? report!.event!, events, ...about };
}
