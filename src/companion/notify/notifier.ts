/**
 * Decides which messages each receiver gets: single events for programs, and incidents for people. This file has no clock and does no
 * I/O, so that the tests can run it against the simulator.
 */

import { tracksAlerts, type Notification } from '../../base/model/notification.js';
import { NOTIFY_EVENTS, type NotifyEvent } from '../../base/model/notify-events.js';
import type { Ms } from '../../base/time.js';
import type { JournalLine } from '../../core/reporting/daemon-status.js';
import type { NodeStatus } from '../../core/status.js';
import { findArrival, type SeenPlacements } from './arrival.js';
import { reviewBacklog } from './backlog.js';
import { currentConditions } from './conditions.js';
import type { Incident, Occurrence } from './incident.js';
import {
  GROUPING_DELAY_MAX_MS,
  GROUPING_DELAY_MS,
  INCIDENT_QUIET_PERIOD_MS,
  Incidents,
  restoreIncident,
} from './incidents.js';
import { createMessage, type MessageOrigin, type NotificationContent, type NotificationMessage } from './message.js';
import { isSubscribedTo, withdrawMessage, type MessageSubject, type Outbox } from './outbox.js';
import type { Receiver } from './receiver.js';
import { elapsedWallMs } from './retry.js';
import { restoreSingleEvents, SingleEvents, type SingleEvent, type SingleEventState } from './single-events.js';
import { ProblemTracker } from './tracker.js';
import { namesOf, servedText } from './wording.js';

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
  placements: SeenPlacements;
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
  'port-steered',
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
  readonly #singles: SingleEvents;
  readonly #options: NotifierOptions;
  readonly #grouping: IncidentGroupingState;
  readonly #outboxes: Record<string, Outbox>;
  readonly #tracker: ProblemTracker;
  readonly #groups = new Map<Receiver, Incidents>();
  /** The subjects of the messages of the current update, by ID. */
  readonly #subjects = new Map<string, MessageSubject>();
  /** The nodes that are out of service, and when an operator last changed them. */
  #halted: { nodes: string; changedAt: number } | undefined;

  /** The notifier modifies `state` in place. Each run of the companion process has one notifier. */
  constructor(
    state: { book: SingleEventState; grouping?: IncidentGroupingState; outboxes: Record<string, Outbox> },
    options: NotifierOptions,
  ) {
    const { origin, receivers, nodeTimeoutMs, boot } = options;
    this.#options = options;
    this.#outboxes = state.outboxes;
    const grouping = (this.#grouping = state.grouping ??= { boot, placements: {}, held: [], incidents: {} });
    const grouped = receivers.filter(wantsGroupedIncidents);
    grouping.incidents = Object.fromEntries(grouped.map(({ name }) => [name, grouping.incidents[name] ?? []]));
    const reported = [
      ...Object.values(grouping.incidents).flat().flatMap(restoreIncident),
      ...restoreSingleEvents(state.book),
    ];
    this.#tracker = new ProblemTracker(reported, nodeTimeoutMs, grouping.boot !== boot || grouping.wasStopped === true);
    this.#singles = new SingleEvents(state.book, origin, this.#tracker);
    for (const to of grouped) {
      const queue = {
        describe: (id: string, subject: MessageSubject): void => void this.#subjects.set(id, subject),
        mayHaveArrived: (id: string): boolean => this.#outboxes[to.name]!.notes?.[id]?.wasTried === true,
        withdraw: (id: string): boolean => withdrawMessage(this.#outboxes[to.name]!, id),
      };
      this.#groups.set(to, new Incidents(grouping.incidents[to.name]!, origin, this.#tracker, queue));
    }
  }

  /** Returns the problems that this node has to keep firing in Alertmanager. */
  firingAlerts(): NotificationMessage[] {
    return this.#tracker.isStarted ? this.#singles.firingAlerts() : [];
  }

  /** Whether a decision may be due within the next seconds. */
  get isBusy(): boolean {
    const isGrouping = this.#grouping.held.length > 0 || [...this.#groups.values()].some((it) => it.isBusy);
    return isGrouping || !this.#tracker.isStarted || this.#tracker.hasChangedWithin(GROUPING_DELAY_MAX_MS);
  }

  /**
   * Returns the new messages for each receiver. `lines` are the new event log entries. `isCurrent` is false if the
   * daemon no longer answers and `status` is outdated.
   */
  update(lines: readonly JournalLine[], status: NodeStatus, now: number, isCurrent = true): MessagesByReceiver {
    const events = lines.flatMap((line) => this.#singles.read(line, status, this.#grouping.placements));
    const conditions = this.#singles.withStoredKeys(currentConditions(status));
    const problems = isCurrent ? this.#tracker.update(conditions, lines, status, now) : null;
    if (problems !== null) events.push(...this.#singles.update(problems));
    const plain = events.map(({ message: { alert: _alert, ...message }, ...rest }) => ({ ...rest, message }));
    const halted = status.halted.join();
    if (halted !== this.#halted?.nodes) this.#halted = { nodes: halted, changedAt: this.#halted ? now : -Infinity };
    const direct = plain.filter((event) => this.#routeEvent(event, status, now));
    for (const { event, cause } of lines) {
      if (event === 'node-stopping') this.#grouping.wasStopped = cause === 'stop';
      if (cause === 'host-off') for (const { crash } of this.#grouping.held) if (crash) crash.hasRebooted = true;
    }
    const deliveries: MessagesByReceiver = {};
    for (const to of this.#options.receivers) {
      deliveries[to.name] = (this.#groups.has(to) ? direct : tracksAlerts(to) ? events : plain).map((it) => it.message);
    }
    if (problems === null) return deliveries;
    const due = this.#takeDue(status, now);
    const failovers = this.#detectFailovers(status);
    for (const [to, incidents] of this.#groups) {
      const unexplained = due.filter(({ message, at, crash }) => crash || !incidents.explains(message, at));
      const faults = unexplained.filter((it) => !isFinal(it)).map(({ message }) => toOccurrence(message));
      // An unreachable receiver is not sent a notification about its own failure.
      const isUnreachable = this.#outboxes[to.name]?.trouble != null;
      const isWanted = (it: Occurrence): boolean =>
        isSubscribedTo(to, { ...NOTIFY_EVENTS[it.event], ...it }) && !(it.event === 'notify' && isUnreachable);
      const singles = unexplained.filter(isFinal).map((it) => this.#withOutage(it, status));
      deliveries[to.name]!.push(...incidents.update(problems, [...failovers, ...faults], isWanted), ...singles);
    }
    for (const { message, about } of events) this.#subjects.set(message.id, about);
    this.#reviewBacklogs(deliveries);
    return deliveries;
  }

  #reviewBacklogs(fresh: MessagesByReceiver): void {
    for (const [name, outbox] of Object.entries(this.#outboxes)) {
      const isOpen = (id: string): boolean =>
        this.#singles.isOpen(id) || this.#grouping.incidents[name]?.some(({ report }) => report?.id === id) === true;
      reviewBacklog(outbox, fresh[name] ?? [], { tracker: this.#tracker, subjects: this.#subjects, isOpen });
    }
    this.#subjects.clear();
  }

  /** A node that has to elect itself after a power cut has found no cluster, so no node was left to report the outage. */
  #withOutage({ message, crash }: HeldEvent, status: NodeStatus): NotificationMessage {
    const packages = status.packages
      .filter(({ state }) => state === 'running' || state === 'starting')
      .map(({ name }) => name);
    if (!crash?.hasRebooted || !status.membership?.wasElected || packages.length === 0) return message;
    const { id, time, state, node } = message;
    const names = namesOf(packages.map((name) => ({ package: name })));
    const content: NotificationContent = {
      event: 'node-crashed',
      events: ['node-crashed', 'package-down'],
      node,
      packages,
      subject: `${names} had an outage: ${node} restarted unexpectedly`,
      text: `${node} has booted after a power loss or a crash, and found no running cluster, so ${names} had an outage.`,
      impact: servedText(status),
      action: 'For the length of the outage, run `baton report`.',
    };
    return createMessage(this.#options.origin, content, { id, time, state });
  }

  /** Only the new active node logs a failover, but the node that reports the incident must know of it too. */
  #detectFailovers({ packages, node: self }: NodeStatus): Occurrence[] {
    const { placements } = this.#grouping;
    const wasLeftOut = (this.#tracker.rejoined ?? self) !== self;
    return packages.flatMap((pkg): Occurrence | [] => {
      const { name, state, node, epoch } = pkg;
      if (state !== 'running' || node === null || epoch === null) return [];
      const before = placements[name];
      const arrival = findArrival(pkg, placements);
      placements[name] = { node, epoch };
      if (before === undefined || before.epoch === epoch || wasLeftOut) return [];
      if (!arrival?.isFailover) return [];
      return {
        key: `failover ${name}`,
        event: 'package-failed-over',
        severity: 'warning',
        isShared: true,
        failover: { package: name, from: arrival.from, to: node, cause: arrival.cause },
        node: arrival.from,
        package: name,
        subject: `${name} failed over to ${node}`,
        text: `${name} failed over from ${arrival.from} to ${node}`,
        action: `To see the reason for the failover, run \`baton why ${name}\`.`,
      };
    });
  }

  /**
   * Returns whether this event is sent immediately to receivers that get grouped incidents. Otherwise it is either
   * delayed in case an incident explains it, or already covered by a problem in the status.
   */
  #routeEvent({ message, isForAll }: SingleEvent, { node, peers }: NodeStatus, now: number): boolean {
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
    if (topic === 'drills' || topic === 'copies' || isForAll) return true;
    if (state !== 'happened' || event === 'package-failed-over') return false;
    if (!MAY_BE_EXPLAINED.includes(event)) return true;
    // The message about `baton node halt` or `baton node run` accounts for the moves that follow it.
    const isPartOfWork =
      event === 'package-moved' && elapsedWallMs(this.#halted!.changedAt, now) < INCIDENT_QUIET_PERIOD_MS;
    if (!isPartOfWork) grouping.held.push({ message, at: now });
    return false;
  }

  #takeDue(status: NodeStatus, now: number): HeldEvent[] {
    const { held } = this.#grouping;
    const due = held.filter(({ at, crash }) => elapsedWallMs(at, now) >= (crash ? REJOINS_MS : GROUPING_DELAY_MS));
    this.#grouping.held = held.filter((it) => !due.includes(it));
    const { isLed } = this.#tracker;
    const isOwnTurn =
      status.membership === null ? this.#tracker.senderOf(true) === status.node : status.membership.wasElected === true;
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

function toOccurrence(message: NotificationMessage): Occurrence {
  const { severity, node, package: name, subject, summary, text, action } = message;
  const event = message.event as NotifyEvent;
  const about = { key: `${event} ${name ?? node}`, event, node, package: name };
  return { ...about, severity, isShared: false, subject, text: summary ?? text, action };
}
