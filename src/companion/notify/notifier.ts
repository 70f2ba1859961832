/**
 * Decides which messages each receiver gets: single events for programs, and incidents for people. This file has no clock and does no
 * I/O, so that the tests can run it against the simulator.
 */
import type { JournalLine } from '../../client/document.js';
import { tracksAlerts, type Notification } from '../../config/model/notification.js';
import { NOTIFY_EVENTS, type NotifyEvent } from '../../config/model/notify-events.js';
import type { Ms } from '../../core/input.js';
import { causeTraits } from '../../core/placement-causes.js';
import type { NodeStatus } from '../../core/status.js';
import { currentConditions, type Condition } from './conditions.js';
import { EventReporter, type ReporterState } from './event-reporter.js';
import { GROUPING_DELAY_MS, IncidentTracker, upgradeIncident } from './incidents.js';
import type { Incident, IncidentInput } from './incident.js';
import type { MessageOrigin, NotificationMessage } from './message.js';
import { isSubscribedTo, withdrawMessage, type Outbox } from './outbox.js';
import type { Receiver } from './receiver.js';
import { elapsedWallMs } from './retry.js';
import { ARBITER_PROBLEM_SELF_REPORT_MS, ClusterView } from './sender.js';

/** An event that waits to see whether it is part of an incident. `ran` lists the packages that this node ran before it crashed. */
interface HeldEvent {
  message: NotificationMessage;
  at: number;
  crash?: { hasRebooted: boolean; ran: string[] };
}

/** The incident grouping state that is kept across restarts. Version 0.2.0 did not store it. */
export interface IncidentGroupingState {
  /** The kernel's boot ID when batond last started. */
  boot?: string;
  /** Whether batond was last shut down, as opposed to restarted. */
  wasStopped?: boolean;
  /** The node and epoch with which each package was last seen running. */
  placements: Record<string, { node: string; epoch: string }>;
  held: HeldEvent[];
  /** The open incidents, keyed by receiver name. */
  incidents: Record<string, Incident[]>;
}

export interface NotifierOptions {
  origin: MessageOrigin;
  receivers: readonly Receiver[];
  nodeTimeoutMs: Ms;
  boot: string;
}

/** Maps each receiver's name to its new messages. */
export type MessagesByReceiver = Record<string, NotificationMessage[]>;

/** The incoming webhooks of these chat services show the field `text` to people. */
const CHAT_HOSTS = /^(?:hooks\.slack\.com|chat\.googleapis\.com|discord(?:app)?\.com|.+\.webhook\.office\.com)$/;

/**
 * These events may turn out to be part of an incident, which then covers them. Any other one-time event is sent as its
 * own notification.
 */
const MAY_BE_EXPLAINED: readonly string[] = [
  'nic-failed-over',
  'program-died',
  'node-fenced',
  'package-moved',
  'package-started',
  'nic-switched',
] satisfies NotifyEvent[];

/** After a crash, the node needs this time to rejoin the cluster and learn what happened meanwhile. */
const REJOINS_MS = 10_000;

/**
 * Returns whether a receiver gets grouped incidents. By default, mail and chat receivers do, because people read them,
 * unless they subscribe to an event by name.
 */
export function wantsGroupedIncidents(to: Notification): boolean {
  if (tracksAlerts(to)) return false;
  if (to.group !== undefined) return to.group;
  if (to.events?.some((selector) => Object.hasOwn(NOTIFY_EVENTS, selector))) return false;
  return (
    to.kind === 'mail' ||
    (to.kind === 'webhook' && (to.format !== undefined || CHAT_HOSTS.test(new URL(to.url).hostname)))
  );
}

export class Notifier {
  readonly #reporter: EventReporter;
  readonly #options: NotifierOptions;
  readonly #grouping: IncidentGroupingState;
  readonly #outboxes: Record<string, Outbox>;
  readonly #view: ClusterView;
  readonly #groups = new Map<Receiver, IncidentTracker>();

  /** The notifier modifies `state` in place. Each run of the companion process has one notifier. */
  constructor(
    state: { book: ReporterState; grouping?: IncidentGroupingState; outboxes: Record<string, Outbox> },
    options: NotifierOptions,
  ) {
    const { origin, receivers, nodeTimeoutMs, boot } = options;
    this.#options = options;
    this.#outboxes = state.outboxes;
    this.#reporter = new EventReporter(state.book, origin, nodeTimeoutMs);
    this.#grouping = state.grouping ??= { boot, placements: {}, held: [], incidents: {} };
    this.#view = new ClusterView(nodeTimeoutMs);
    this.#view.wasAway = this.#grouping.boot !== boot || this.#grouping.wasStopped === true;
    const stored = this.#grouping.incidents;
    this.#grouping.incidents = {};
    for (const to of receivers.filter(wantsGroupedIncidents)) {
      const open = (this.#grouping.incidents[to.name] = stored[to.name] ?? []);
      open.forEach(upgradeIncident);
      const takeBack = (id: string): boolean => withdrawMessage(this.#outboxes[to.name]!, id);
      this.#groups.set(to, new IncidentTracker(open, origin, this.#view, takeBack));
    }
  }

  get hasGroups(): boolean {
    return this.#groups.size > 0;
  }

  /** Returns the problems that this node has to keep firing in Alertmanager. */
  firingAlerts(status: NodeStatus): NotificationMessage[] {
    return this.#reporter.firingAlerts(status);
  }

  isBusy(now: number): boolean {
    const groups = [...this.#groups.values()];
    return this.#reporter.isBusy || this.#grouping.held.length > 0 || groups.some((it) => it.isBusy(now));
  }

  /**
   * Returns the new messages for each receiver. `lines` are the new event log entries. `isCurrent` is false if the
   * daemon no longer answers and `status` is outdated.
   */
  update(lines: readonly JournalLine[], status: NodeStatus, now: number, isCurrent = true): MessagesByReceiver {
    const events = lines.flatMap((line) => this.#reporter.read(line, status));
    const conditions = isCurrent ? this.#reporter.withStoredKeys(currentConditions(status)) : [];
    if (isCurrent) events.push(...this.#reporter.update(conditions, status, now));
    const deliveries: MessagesByReceiver = Object.fromEntries(
      this.#options.receivers.map((to) => [
        to.name,
        tracksAlerts(to) ? events.map((it) => this.#reporter.asAlert(it)) : events,
      ]),
    );
    if (!this.hasGroups) return deliveries;
    for (const { event, cause } of lines) if (event === 'node-stopping') this.#grouping.wasStopped = cause === 'stop';
    const direct = events.filter((message) => this.#routeEvent(message, status, now));
    for (const { name } of this.#groups.keys()) deliveries[name] = [...direct];
    if (!isCurrent) return deliveries;
    this.#view.update(lines, status, now);
    const due = this.#takeDue(status, now);
    const problems = [...this.#incidentInputs(conditions, status), ...this.#detectFailovers(status)];
    for (const [to, incidents] of this.#groups) {
      const unexplained = due.filter(({ message, at, crash }) => crash || !incidents.explains(message, at, now));
      const faults = unexplained.filter((it) => !isFinal(it)).map(({ message }) => toIncidentInput(message));
      // An unreachable receiver is not sent a notification about its own failure.
      const isUnreachable = this.#outboxes[to.name]?.trouble != null;
      const wanted = [...problems, ...faults].filter(
        (it) => isSubscribedTo(to, { ...NOTIFY_EVENTS[it.event], ...it }) && !(it.event === 'notify' && isUnreachable),
      );
      const singles = unexplained.filter(isFinal).map(({ message }) => message);
      deliveries[to.name]!.push(...incidents.update(wanted, status, now), ...singles);
    }
    return deliveries;
  }

  #incidentInputs(conditions: readonly Condition[], { node }: NodeStatus): IncidentInput[] {
    return conditions.flatMap(({ key, eventKey: _eventKey, since: _since, ...condition }) => {
      if (key === undefined) return [];
      const reminder = {
        ...condition,
        key: `own ${key}`,
        isShared: false,
        countsAfterMs: ARBITER_PROBLEM_SELF_REPORT_MS,
      };
      return [
        { ...condition, key },
        ...(condition.event.startsWith('arbiter-') && this.#view.sender !== node ? [reminder] : []),
      ];
    });
  }

  /** Only the new active node logs a failover, but the node that reports the incident must know of it too. */
  #detectFailovers({ packages, node: self }: NodeStatus): IncidentInput[] {
    const { placements } = this.#grouping;
    const wasLeftOut = (this.#view.rejoined ?? self) !== self;
    return packages.flatMap(({ name, state, node, epoch, reasons }): IncidentInput | [] => {
      if (state !== 'running' || node === null || epoch === null) return [];
      const [before, reason] = [placements[name], reasons?.at(-1)];
      placements[name] = { node, epoch };
      if (before === undefined || before.epoch === epoch || wasLeftOut) return [];
      if (reason?.from === undefined || causeTraits(reason.cause).kind !== 'failure') return [];
      return {
        key: `failover ${name}`,
        event: 'package-failed-over',
        severity: 'warning',
        isShared: true,
        node: reason.from,
        package: name,
        subject: `${name} failed over to ${node}`,
        text: `${name} failed over from ${reason.from} to ${node}`,
        action: `To see the reason for the failover, run \`baton why ${name}\`.`,
      };
    });
  }

  /**
   * Returns whether this event is sent immediately to receivers that get grouped incidents. Otherwise it is either
   * delayed in case an incident explains it, or already covered by a problem in the status.
   */
  #routeEvent(message: NotificationMessage, { node, peers }: NodeStatus, now: number): boolean {
    const { event, topic, state } = message;
    const grouping = this.#grouping;
    if (event === 'node-started' || event === 'node-crashed') {
      const ran = Object.keys(grouping.placements).filter((name) => grouping.placements[name]!.node === node);
      const crash = { hasRebooted: grouping.boot !== this.#options.boot, ran };
      Object.assign(grouping, { boot: this.#options.boot, wasStopped: false, placements: {} });
      if (event === 'node-crashed') grouping.held.push({ message, at: now, crash });
      // A node reports its own start only if it has no peers. Otherwise the node that notifies for the cluster reports
      // that this node is back.
      return event === 'node-started' && peers.length === 0;
    }
    if (topic === 'drills' || topic === 'copies' || this.#reporter.isAboutLastNode(message)) return true;
    if (state !== 'happened' || event === 'package-failed-over') return false;
    if (!MAY_BE_EXPLAINED.includes(event)) return true;
    grouping.held.push({ message, at: now });
    return false;
  }

  #takeDue(status: NodeStatus, now: number): HeldEvent[] {
    const { held } = this.#grouping;
    const due = held.filter(({ at, crash }) => elapsedWallMs(at, now) >= (crash ? REJOINS_MS : GROUPING_DELAY_MS));
    this.#grouping.held = held.filter((it) => !due.includes(it));
    const { sender, isLed } = this.#view;
    const isOwnTurn = status.membership === null ? sender === status.node : status.membership.wasElected === true;
    // The other nodes have already reported the absence of a node that rebooted or lost its packages, unless they were
    // down as well.
    const wasNoticed = ({ hasRebooted, ran }: { hasRebooted: boolean; ran: string[] }): boolean =>
      isLed &&
      !isOwnTurn &&
      (hasRebooted || status.packages.some(({ name, node }) => ran.includes(name) && node !== status.node));
    return due.filter(({ crash }) => crash === undefined || !wasNoticed(crash));
  }
}

/**
 * Returns whether the event needs no later recovery message. A reboot is already over when it is reported, whereas a
 * crash of batond may repeat.
 */
function isFinal({ message, crash }: HeldEvent): boolean {
  return message.severity === 'info' || crash?.hasRebooted === true;
}

function toIncidentInput(message: NotificationMessage): IncidentInput {
  const { severity, node, package: name, subject, summary, text, action } = message;
  const event = message.event as NotifyEvent;
  const about = { key: `${event} ${name ?? node}`, event, node, package: name };
  return { ...about, severity, isShared: false, subject, text: summary ?? text, action };
}
