/**
 * Groups the changes between successive lists of problems into incidents for one receiver. Every critical problem and its end
 * get a message, whereas related warnings share one. Every node tracks the incidents that all nodes can see, but only one sends
 * their messages. This file has no clock and does no I/O.
 */
import { SEVERITIES, type Severity } from '../../config/model/notify-events.js';
import type { Ms } from '../../core/input.js';
import type { NodeStatus } from '../../core/status.js';
import { isNodeOnline, onlineNodeNames } from '../../render/alarm/heard.js';
import { awaitsProof, packagesNotYetServed } from './conditions.js';
import { CAUSES, raisedWording, recoveredWording } from './incident-text.js';
import type { Incident, IncidentInput, IncidentMember, IncidentReport } from './incident.js';
import { createMessage, hashId, type MessageOrigin, type NotificationMessage } from './message.js';
import { elapsedWallMs } from './retry.js';
import { MESSAGE_ID_TIME_BUCKET_MS, outageSender, SEND_DEADLINE_MS, type ClusterView } from './sender.js';

/** One fault shows up in several ways, so messages wait this long. A shorter outage is only a failover. */
export const GROUPING_DELAY_MS = 5000;
/** A warning says whether clients are served, so it waits up to this long for a package that is starting. */
const GROUPING_DELAY_MAX_MS = 20_000;
/** Warnings are resolved when they have been gone for this time, so that a flapping interface is one incident. */
export const INCIDENT_QUIET_PERIOD_MS = 60_000;

const isPresent = ({ goneAt }: IncidentMember): boolean => goneAt === null;
const isCritical = (member: IncidentMember): boolean => isPresent(member) && member.severity === 'critical';
const isRecent = (at: number, now: number): boolean => elapsedWallMs(at, now) < INCIDENT_QUIET_PERIOD_MS;

function orderedMembers({ members }: Incident): IncidentMember[] {
  const rank = ({ event, past, severity }: IncidentMember): number =>
    CAUSES.includes(event) ? CAUSES.indexOf(event) : CAUSES.length + Number(!past) + 2 * Number(severity === 'info');
  return Object.values(members).sort((a, b) => rank(a) - rank(b));
}

/** A problem that names neither a node nor a package, such as a lost quorum, may be related to anything. */
function isRelated({ members }: Incident, { node, package: name }: Pick<IncidentInput, 'node' | 'package'>): boolean {
  if (node === undefined && name === undefined) return true;
  return Object.values(members).some(
    (it) =>
      (it.node === undefined && it.package === undefined) ||
      (node !== undefined && it.node === node) ||
      (name !== undefined && it.package === name),
  );
}

/** Converts in place an incident that a version up to 0.4.0 has stored. */
export function upgradeIncident({ members, report }: Incident): void {
  if (report?.event !== undefined) return;
  for (const member of Object.values(members)) {
    delete members[member.key];
    if (!member.counts) continue;
    if (member.event === 'package-down') member.key = `down ${member.package}`;
    members[member.key] = member;
    member.isReported = report !== undefined && (!isCritical(member) || report.severity === 'critical');
    if (report?.severity !== 'critical' || isCritical(member)) member.criticalUntil = undefined;
  }
  if (report) report.event = members[report.lead]?.event ?? 'package-down';
}

export class IncidentTracker {
  readonly #open: Incident[];
  readonly #origin: MessageOrigin;
  readonly #view: ClusterView;
  readonly #withdraw: (id: string) => boolean;
  /** When each current problem appeared and became critical, including those that are too young to be reported. */
  #seen = new Map<string, { since: number; criticalSince: number | undefined }>();
  /** When an incident of the whole cluster last changed, even if it has been closed since. */
  #sharedChangedAt = -Infinity;

  /** The tracker modifies `open` in place. `withdraw` takes back a message whose delivery is failing, if it can. */
  constructor(open: Incident[], origin: MessageOrigin, view: ClusterView, withdraw: (id: string) => boolean) {
    this.#open = open;
    this.#origin = origin;
    this.#view = view;
    this.#withdraw = withdraw;
  }

  /** Returns whether a decision may be due within the next seconds. */
  isBusy(now: number): boolean {
    const times = [...this.#open.map((it) => it.changedAt), ...[...this.#seen.values()].map((it) => it.since)];
    return times.some((at) => elapsedWallMs(at, now) < GROUPING_DELAY_MAX_MS);
  }

  /** Returns whether an incident covers the event at `at`. For a fault, the sending node must certainly have seen it. */
  explains(event: NotificationMessage, at: number, now: number): boolean {
    const recent = this.#open.filter(({ changedAt }) => isRecent(changedAt, now));
    if (event.severity === 'info') return recent.length > 0 || isRecent(this.#sharedChangedAt, now);
    const isSeenByAll = ({ report, members }: Incident): boolean =>
      (report?.at ?? Infinity) < at ||
      Object.values(members).some((it) => isPresent(it) || it.event === 'package-failed-over');
    return recent.some((it) => it.isShared && isRelated(it, event) && isSeenByAll(it));
  }

  /** Returns the messages to send. `inputs` lists all current problems, and the failures since the previous call. */
  update(inputs: readonly IncidentInput[], status: NodeStatus, now: number): NotificationMessage[] {
    const { rejoined } = this.#view;
    if (rejoined === status.node) this.#takeOver(status, now);
    else if (rejoined !== undefined) this.#rejoin(rejoined, now);
    const before = this.#seen;
    this.#seen = new Map();
    const present = new Set<IncidentMember | undefined>();
    let isInTransition = false;
    for (const input of inputs) {
      if (this.#seen.has(input.key)) continue;
      const { since = now, criticalSince = now } = before.get(input.key) ?? {};
      // The outage speaks for its causes, so that they do not page a second time.
      const isConsequence = inputs.some(
        ({ key, severity }) => key === input.cause && (severity === 'critical' || input.severity !== 'critical'),
      );
      const mayPage = input.severity === 'critical' && !isConsequence;
      if (input.over) this.#seen.set(input.key, { since, criticalSince: mayPage ? criticalSince : undefined });
      const pages =
        mayPage && elapsedWallMs(criticalSince, now) >= Math.max(GROUPING_DELAY_MS, input.countsAfterMs ?? 0);
      const counts = input.isOutage ? pages : this.#counts(input, isConsequence, elapsedWallMs(since, now), now);
      const incident =
        this.#incidentWith(input, now) ?? (counts ? this.#incidentFor(input, mayPage, since, now) : null);
      if (incident !== null && (counts || incident.members[input.key]!.goneAt === null || !input.isOutage))
        present.add(this.#record(incident, input, { pages, mayPage, since }, now));
      isInTransition ||= mayPage && !pages;
    }
    const unserved = packagesNotYetServed(status);
    return [...this.#open].flatMap((incident) => {
      for (const member of Object.values(incident.members))
        if (isPresent(member) && !present.has(member) && this.#hasEnded(incident, member, status, unserved, now)) {
          if (isCritical(member)) member.criticalUntil = now;
          member.goneAt = incident.changedAt = now;
          member.totalMs += Math.max(0, now - member.since);
        }
      if (incident.isShared) this.#sharedChangedAt = Math.max(this.#sharedChangedAt, Math.min(incident.changedAt, now));
      this.#takeBack(incident, status, now);
      const members = Object.values(incident.members);
      const isGathering = !incident.report && elapsedWallMs(incident.openedAt, now) < GROUPING_DELAY_MS;
      const awaitsOutcome = isInTransition && elapsedWallMs(incident.changedAt, now) < GROUPING_DELAY_MAX_MS;
      if ((isGathering || awaitsOutcome) && !members.some((it) => isCritical(it) || it.criticalUntil)) return [];
      return !incident.isShared || this.#view.mayReport(now) ? this.#decide(incident, status, now) : [];
    });
  }

  /** Returns whether a problem that is not an outage has lasted long enough to be reported. */
  #counts(input: IncidentInput, isConsequence: boolean, lastedMs: Ms, now: number): boolean {
    const { isLed, isCutOff, settlesMs } = this.#view;
    if (input.over === undefined) return true;
    if (lastedMs < Math.max(settlesMs, input.countsAfterMs ?? 0)) return false;
    const isOwnNic = input.event === 'nic-down' && input.node === this.#origin.sender;
    // A node without a coordinator may be the one that is cut off, so its view of the others means nothing.
    if (input.isShared || isOwnNic) return isLed || isOwnNic || input.event === 'no-quorum';
    if (isConsequence || input.severity === 'critical') return !isConsequence;
    // A warning of this node that begins during a fault of the cluster is usually a passing consequence of it.
    return (
      !isCutOff && lastedMs >= (isRecent(this.#sharedChangedAt, now) ? INCIDENT_QUIET_PERIOD_MS : GROUPING_DELAY_MS)
    );
  }

  /** A problem that returns after a quiet minute is new, even if another problem has kept its incident open. */
  #incidentWith({ key }: IncidentInput, now: number): Incident | undefined {
    return this.#open.findLast(({ members }) => key in members && isRecent(members[key]!.goneAt ?? now, now));
  }

  /** Returns the incident that a new problem joins. A critical incident cannot escalate, so further harm opens another. */
  #incidentFor(input: IncidentInput, mayPage: boolean, since: number, now: number): Incident {
    const home = this.#open.findLast((it) => {
      if (it.isShared !== input.isShared) return false;
      if (input.isOutage && this.#lacksQuorum(it)) return true;
      const accepts = !it.report || (isRelated(it, input) && !(mayPage && it.report.severity === 'critical'));
      return accepts && isRecent(it.changedAt, now);
    });
    if (home !== undefined) return home;
    this.#open.push({ isShared: input.isShared, openedAt: since, changedAt: now, members: {} });
    return this.#open.at(-1)!;
  }

  /** Returns whether the incident has reported a lost quorum, which already says that all packages are affected. */
  #lacksQuorum({ members, report }: Incident): boolean {
    const isNoQuorum = (it: IncidentMember): boolean => it.event === 'no-quorum' && isPresent(it);
    return report?.severity === 'critical' && Object.values(members).some(isNoQuorum);
  }

  #record(
    incident: Incident,
    input: IncidentInput,
    { pages, mayPage, since }: { pages: boolean; mayPage: boolean; since: number },
    now: number,
  ): IncidentMember {
    const known = incident.members[input.key];
    const wasCritical = known !== undefined && isCritical(known);
    const member: IncidentMember = { since, goneAt: null, counts: true, times: 0, totalMs: 0, ...known, ...input };
    if (known?.goneAt !== null) {
      Object.assign(member, { since, goneAt: input.over ? null : now, times: member.times + 1, proof: input.proof });
      incident.changedAt = now;
    }
    if (known?.severity === 'info' && input.severity !== 'info') member.isReported = false;
    member.past = input.over && input.text;
    if (pages && !wasCritical) member.isReported = this.#lacksQuorum(incident) && input.isOutage === true;
    if (pages || (mayPage && wasCritical)) member.criticalUntil = undefined;
    else if (member.severity === 'critical') member.severity = 'warning';
    if (wasCritical && !mayPage && input.severity !== 'critical') member.criticalUntil = now;
    return (incident.members[input.key] = member);
  }

  /** Returns whether the absence of a problem from the list proves that it has ended. */
  #hasEnded(
    incident: Incident,
    member: IncidentMember,
    status: NodeStatus,
    unserved: Set<string>,
    now: number,
  ): boolean {
    const { event, node, package: name = '' } = member;
    if (this.#view.isStartingUp(now) || awaitsProof(status, name, member.proof)) return false;
    if (event === 'package-down') return !unserved.has(name);
    if (!incident.isShared || (event === 'nic-down' && node === status.node)) return true;
    const isUnobserved = status.peers.some((it) => it.node === node && !isNodeOnline(status, node));
    return this.#view.isLed && !isUnobserved;
  }

  /** The node that restores the quorum reports what happened without one, even if it passes the coordinator's role on. */
  #takeOver(status: NodeStatus, now: number): void {
    for (const incident of this.#open) {
      if (Object.values(incident.members).some((it) => isCritical(it) || it.criticalUntil))
        incident.report ??= this.#newReport(incident, status.node, onlineNodeNames(status), now);
      if (incident.report) incident.report.teller = status.node;
    }
  }

  /** Leaves to the other nodes what happened while they ran the cluster without this one. */
  #rejoin(coordinator: string, now: number): void {
    this.#seen.clear();
    for (const incident of this.#open.filter(({ isShared }) => isShared)) {
      this.#sharedChangedAt = now;
      const report = (incident.report ??= this.#newReport(incident, coordinator, [], now));
      if (report.wasAlone && !this.#withdrawLast(incident)) continue;
      for (const member of Object.values(incident.members)) {
        if ((isCritical(member) || member.criticalUntil) && !member.isReported) delete incident.members[member.key];
        member.isReported = true;
      }
      if (report.isUnsent || report.witnesses?.includes(coordinator)) report.teller = coordinator;
      report.isUnsent = false;
    }
  }

  /** Takes back a message that is outdated before it could be delivered, or that a failed node may not have sent. */
  #takeBack(incident: Incident, status: NodeStatus, now: number): void {
    const { report } = incident;
    if (report === undefined) return;
    const members = Object.values(incident.members);
    const isOutdated = !members.some(report.severity === 'critical' ? isCritical : isPresent);
    if (isOutdated || (report.wasAlone && this.#view.isReconnecting(now))) this.#withdrawLast(incident);
    const mayBeUnsent = elapsedWallMs(report.at, now) < this.#view.nodeTimeoutMs + SEND_DEADLINE_MS;
    if (mayBeUnsent && !isNodeOnline(status, report.teller)) this.#markUnsent(incident);
  }

  #withdrawLast(incident: Incident): boolean {
    const { id, updates } = incident.report!;
    const isWithdrawn = this.#withdraw(updates === 0 ? id : hashId(id, 'raised', updates));
    if (isWithdrawn) this.#markUnsent(incident);
    return isWithdrawn;
  }

  #markUnsent({ report, members }: Incident): void {
    Object.assign(report!, { isUnsent: report!.updates === 0, attempted: report!.severity, wasAlone: false, at: 0 });
    if (report!.severity === 'critical') report!.severity = 'warning';
    for (const member of Object.values(members)) if (member.past !== undefined) member.isReported = false;
  }

  #newReport(incident: Incident, sender: string, witnesses: string[], now: number): IncidentReport {
    const members = orderedMembers(incident);
    const isLead = ({ event }: IncidentMember): boolean => event === 'no-quorum' || event === 'package-down';
    const { key: lead, event, severity = 'warning' } = members.find(isLead) ?? members[0]!;
    const slot = Math.floor(incident.openedAt / MESSAGE_ID_TIME_BUCKET_MS);
    const id = hashId(this.#origin.cluster, 'incident', incident.isShared ? '' : sender, lead, slot);
    const known = severity === 'info' ? severity : 'warning';
    return { id, lead, event, at: now, severity: known, teller: sender, witnesses, updates: 0, isUnsent: true };
  }

  #decide(incident: Incident, status: NodeStatus, now: number): NotificationMessage[] {
    const members = orderedMembers(incident);
    if (members.length === 0) return this.#close(incident, []);
    const sender = incident.isShared ? this.#view.sender : status.node;
    const report = (incident.report ??= this.#newReport(incident, sender, onlineNodeNames(status), now));
    const isRestarting = status.peers.some((it) => it.node === report.teller && it.isRestarting);
    if (!isNodeOnline(status, report.teller) && !isRestarting) report.teller = sender;
    const critical = members.filter(isCritical);
    const calming = members.filter((it) => it.criticalUntil !== undefined);
    const isCalm = calming.every((it) => elapsedWallMs(it.criticalUntil!, now) >= GROUPING_DELAY_MS);
    const recovered = isCalm ? calming : [];
    const endedOutages = recovered.filter(({ event }) => event === 'package-down');
    const news = members.filter((it) => !it.isReported && (isPresent(it) || it.past === undefined));
    const severity = SEVERITIES.findLast((level) => news.some((it) => it.severity === level));
    const isWorse =
      severity !== undefined && (report.isUnsent || (severity === 'warning' && report.severity === 'info'));
    let messages: NotificationMessage[] = [];
    if (severity === 'critical' || (critical.length > 0 && endedOutages.length > 0)) {
      if (incident.isShared) report.teller = outageSender(status, sender);
      messages = this.#raise(incident, 'critical', endedOutages, status, now);
    } else if (critical.length === 0 && recovered.length > 0) {
      // The receiver learns that an outage has ended, even if its cause takes days to repair.
      messages = this.#resolve(incident, 'critical', recovered, status);
      if (!members.some(isPresent)) return this.#close(incident, messages);
      report.severity = 'warning';
    } else if (isWorse && calming.length === 0) {
      if (report.isUnsent) report.teller = sender;
      messages = this.#raise(incident, severity, [], status, now);
    } else if (members.every(({ goneAt }) => !isRecent(goneAt ?? now, now)))
      return this.#close(incident, this.#resolve(incident, report.severity, members, status));
    for (const member of recovered) member.criticalUntil = undefined;
    for (const { key } of endedOutages) delete incident.members[key];
    return messages;
  }

  #close(incident: Incident, messages: NotificationMessage[]): NotificationMessage[] {
    this.#open.splice(this.#open.indexOf(incident), 1);
    return messages;
  }

  #raise(
    incident: Incident,
    severity: Severity,
    recovered: IncidentMember[],
    status: NodeStatus,
    now: number,
  ): NotificationMessage[] {
    const report = incident.report!;
    const members = orderedMembers(incident);
    const isFirst = report.isUnsent && (report.attempted ?? severity) === severity;
    const rest = isFirst
      ? { id: report.id, time: new Date(incident.openedAt).toISOString() }
      : { id: hashId(report.id, 'raised', ++report.updates), time: new Date(now).toISOString(), escalates: report.id };
    const lead = isFirst ? undefined : members.find((it) => isCritical(it) && !it.isReported);
    Object.assign(report, { severity, at: now, isUnsent: false, wasAlone: incident.isShared && !this.#view.isLed });
    for (const member of members) member.isReported = true;
    if (report.teller !== status.node) return [];
    const content = { ...namesOf(incident, lead), ...raisedWording(status, members, recovered), severity };
    return [createMessage(this.#origin, content, { ...rest, state: 'raised' })];
  }

  /** If the first message was never delivered, the recovery is the summary of the incident. */
  #resolve(incident: Incident, severity: Severity, news: IncidentMember[], status: NodeStatus): NotificationMessage[] {
    const report = incident.report!;
    const id = hashId(report.id, 'over', ++report.updates);
    report.isUnsent = false;
    if (report.teller !== status.node) return [];
    const content = { ...namesOf(incident), ...recoveredWording(status, orderedMembers(incident), news), severity };
    const time = new Date(incident.changedAt).toISOString();
    return [createMessage(this.#origin, content, { id, time, state: 'over', ends: report.id })];
  }
}

/** Returns the fields by which filters and programs classify a message about the incident. */
function namesOf(
  { members, report }: Incident,
  lead = members[report!.lead],
): Pick<IncidentInput, 'event' | 'events' | 'node' | 'package' | 'packages'> {
  const events = [...new Set(Object.values(members).map(({ event }) => event))];
  const packages = Object.values(members).flatMap((it) => (it.event === 'package-down' ? it.package! : []));
  return {
    event: lead?.event ?? report!.event ?? events[0]!,
    events,
    node: lead?.node,
    package: lead?.package,
    packages,
  };
}
