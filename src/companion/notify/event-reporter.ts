/**
 * Decides which events this node reports, so that the cluster sends one message per event although its nodes never
 * coordinate notifications. A node reports what only it knows. Anything that several nodes see is sent by the reporting
 * node (normally the coordinator), and the others track it in case that node dies. This file has no clock and does no
 * I/O.
 */
import { hasNodeAlarm, serviceStates } from '../../render/alarm/service-state.js';
import { formatTimeSpan } from '../../render/text/words.js';
import type { JournalLine } from '../../client/document.js';
import { onlineNodeNames } from '../../render/alarm/heard.js';
import { COPY_PROBLEM_EVENTS, NOTIFY_EVENTS, type NotifyEvent } from '../../config/model/notify-events.js';
import type { Ms } from '../../core/input.js';
import type { NodeStatus } from '../../core/status.js';
import { notificationForEvent, type StateFromEarlierEvents } from './event-notifications.js';
import { clientImpactText } from './impact.js';
import {
  hashId,
  createMessage,
  type NotificationMessage,
  type NotificationContent,
  type MessageOrigin,
} from './message.js';
import { currentFaultConditions } from './conditions.js';
import type { FaultCondition } from './fault-condition.js';
import { isCriticalFor, LAST_NODE_KEY, lastNodeOutage, packagesNotYetServed } from './outage.js';

interface TrackedCondition {
  id: string;
  /** The wall clock time at which the problem began. */
  beganAt: number;
  news: NotificationContent;
  isShared: boolean;
  /** The recovery text. Version 0.3.0 stored null for a stopped node. */
  over?: string | null;
  countsAfterMs?: Ms;
  /** The packages that were down when the problem was reported. It is not over until they are served again. */
  awaits?: string[];
  /** The node that reported the problem or is responsible for doing so. It is null if there is none yet. */
  teller: string | null;
}

/** The reporter's state that survives a restart, as plain data. */
export interface ReporterState extends StateFromEarlierEvents {
  /** The tracked problems, by key. */
  troubles: Record<string, TrackedCondition>;
}

/** A problem's timestamps on the daemon's clock. */
interface Timers {
  seenAt: Ms;
  goneAt: Ms | null;
  /** The time at which this node decided that another node is responsible for reporting the problem. */
  leftAt: Ms;
}

export const emptyReporterState = (): ReporterState => ({ epochs: {}, troubles: {} });

/**
 * A problem must last this long to be reported, and be absent this long to count as resolved, because one failure at
 * first shows up in many ways.
 */
export const PROBLEM_DEBOUNCE_MS = 2000;
/**
 * The time within which the node that sends notifications for the cluster is assumed to have sent a due message, if it
 * is alive.
 */
export const SEND_DEADLINE_MS = 2000;
/** The time by which two nodes may differ in when they find a message due. */
const STATUS_SKEW_MS = 600;
/**
 * For this many settling periods after startup, the daemon may not have detected all existing problems yet, so a
 * problem's absence proves nothing.
 */
const STARTUP_SETTLE_PERIODS = 5;
/**
 * The length of the wall clock intervals from which message IDs are derived. Nodes that see a problem begin within the
 * same interval give it the same ID.
 */
export const MESSAGE_ID_TIME_BUCKET_MS = 10_000;
/**
 * After this long, a node reports its own problem with the arbiter instead of leaving that to the node that notifies
 * for the cluster. That node may not have the problem, and a node that alone cannot reach the arbiter cannot take over,
 * which someone must report.
 */
export const ARBITER_PROBLEM_SELF_REPORT_MS = 600_000;

/**
 * Returns the node that sends shared notifications: the coordinator or, if there is none, the first by name of the
 * nodes that can reach each other.
 */
export function nodeThatSendsNotifications(status: NodeStatus): { name: string; isLed: boolean } {
  const { membership } = status;
  if (membership?.quorum && membership.coordinator !== null) return { name: membership.coordinator, isLed: true };
  return { name: onlineNodeNames(status).sort()[0]!, isLed: membership === null };
}

export class EventReporter {
  readonly #state: ReporterState;
  readonly #origin: MessageOrigin;
  readonly #nodeTimeoutMs: Ms;
  readonly #settlesMs: Ms;
  readonly #timers = new Map<string, Timers>();
  /**
   * For each problem key, the wall clock interval (`slot`) in which the problem last began, and how often it had
   * already begun in that interval. Both go into the message ID.
   */
  readonly #slots = new Map<string, { slot: number; before: number }>();
  /** The last event log entry that reported a file copy problem. */
  #lastCopyFailure: { id: string; at: Ms; event: NotifyEvent } | null = null;
  #reporter = { name: '', isLed: false, since: 0 };
  #firstUpdateAt: Ms | null = null;
  readonly #alertIds = new WeakMap<NotificationMessage, string>();
  readonly #aboutLastNode = new WeakSet<NotificationMessage>();

  /** The reporter modifies `book` in place. Each run of the daemon has one reporter. */
  constructor(book: ReporterState, origin: MessageOrigin, nodeTimeoutMs: Ms) {
    this.#state = book;
    this.#origin = origin;
    this.#nodeTimeoutMs = nodeTimeoutMs;
    this.#settlesMs = Math.max(PROBLEM_DEBOUNCE_MS, nodeTimeoutMs);
  }

  /**
   * Whether any decision is waiting for time to pass. Otherwise only a new event log entry is likely to produce a
   * message.
   */
  get isBusy(): boolean {
    const waits = ([key, { teller }]: [string, TrackedCondition]): boolean =>
      teller === null || this.#timers.get(key)?.goneAt !== null;
    return Object.entries(this.#state.troubles).some(waits);
  }

  /** Returns the messages for one event log entry. It must be called with each new entry, in order. */
  read(line: JournalLine, status: NodeStatus): NotificationMessage[] {
    const news = notificationForEvent(line, status, this.#state);
    const outage = this.#raiseLastNodeOutage(line, status);
    if (news === null) return outage;
    const id = hashId(this.#origin.cluster, JSON.stringify(line));
    const message = createMessage(this.#origin, news, { id, time: line.time, state: 'happened' });
    if (COPY_PROBLEM_EVENTS.includes(news.event)) this.#lastCopyFailure = { id, at: line.at, event: news.event };
    return [...outage, message];
  }

  #raiseLastNodeOutage(line: JournalLine, status: NodeStatus): NotificationMessage[] {
    const outage = lastNodeOutage(line, status);
    if (outage === null || LAST_NODE_KEY in this.#state.troubles) return [];
    this.#track(outage.condition, Date.parse(line.time) - line.at, outage.packages);
    const entry = this.#state.troubles[LAST_NODE_KEY]!;
    entry.teller = status.node;
    return [this.#register(this.#raisedMessage(entry), LAST_NODE_KEY, entry)];
  }

  /** Returns whether the message begins or ends the outage after the stop of the last node, which no incident covers. */
  isAboutLastNode(message: NotificationMessage): boolean {
    return this.#aboutLastNode.has(message);
  }

  #register(message: NotificationMessage, key: string, entry: TrackedCondition): NotificationMessage {
    this.#alertIds.set(message, this.#alertId(key, entry));
    if (key === LAST_NODE_KEY) this.#aboutLastNode.add(message);
    return message;
  }

  /**
   * Returns the messages for problems that have begun or ended. Call it after new event log entries, and frequently
   * while `isBusy` is true. `wall` is the wall clock time at `status.now`.
   */
  update(status: NodeStatus, wall: number): NotificationMessage[] {
    const { now } = status;
    const { troubles } = this.#state;
    this.#firstUpdateAt ??= now;
    this.#state.daemon ??= 'running';
    const reporter = nodeThatSendsNotifications(status);
    if (reporter.name !== this.#reporter.name || reporter.isLed !== this.#reporter.isLed)
      this.#reporter = { ...reporter, since: now };
    const present = currentFaultConditions(status, Object.keys(troubles));
    present.push(...this.#worsened(present).map((it) => ({ ...it, since: now })));
    const unserved = hasNodeAlarm(status, 'node-removed') ? new Set<string>() : packagesNotYetServed(status);
    for (const trouble of present) this.#track(trouble, wall - now, [...unserved]);
    return Object.entries(troubles).flatMap(([key, entry]) => {
      const timers = this.#timers.get(key) ?? { seenAt: now, goneAt: null, leftAt: -Infinity };
      this.#timers.set(key, timers);
      const lasts = present.some((it) => it.key === key) || this.#awaitsService(key, entry, unserved);
      timers.goneAt = lasts ? null : (timers.goneAt ?? now);
      const messages =
        timers.goneAt === null ? this.#raise(entry, timers, status) : this.#end(key, timers.goneAt, status, wall);
      return messages.map((message) => this.#register(message, key, entry));
    });
  }

  /** Returns whether a reported problem stays open without its cause, because the outage that it reported continues. */
  #awaitsService(key: string, { teller, news, awaits = [] }: TrackedCondition, unserved: Set<string>): boolean {
    if (teller === null) return false;
    if (key === LAST_NODE_KEY) return this.#state.daemon === 'stopped' || awaits.some((name) => unserved.has(name));
    const hasOwnReport = (name: string): boolean => this.#state.troubles[`package-down ${name}`]?.teller != null;
    return awaits.some((name) => unserved.has(name) && (news.package === name || !hasOwnReport(name)));
  }

  /** Returns one of this reporter's messages in the form for a receiver that tracks alerts. */
  asAlert(message: NotificationMessage): NotificationMessage {
    return { ...message, alert: this.#alertIds.get(message) ?? message.id };
  }

  /** Returns the reported problems that are still present, and whose end this node would report. */
  firingAlerts(status: NodeStatus): NotificationMessage[] {
    return Object.entries(this.#state.troubles)
      .filter(
        ([key, it]) =>
          it.news.event !== 'node-stopped' && this.#timers.get(key)?.goneAt === null && this.#isResponsible(it, status),
      )
      .map(([key, it]) => ({ ...this.#raisedMessage(it), alert: this.#alertId(key, it) }));
  }

  #alertId(key: string, { id, isShared, news }: TrackedCondition): string {
    const { cluster, sender } = this.#origin;
    // A failed file copy was first reported as an event, under that event's ID. A stopped node is not kept firing.
    return COPY_PROBLEM_EVENTS.includes(news.event) || news.event === 'node-stopped'
      ? id
      : hashId(cluster, isShared ? '' : sender, key);
  }

  /**
   * The node that reported a problem's start also reports its end. If that node is gone, the node that notifies for
   * the cluster (normally the coordinator) does it instead.
   */
  #isResponsible({ teller }: TrackedCondition, { node, peers }: NodeStatus): boolean {
    const isOrphan = !peers.some((it) => it.node === teller && it.health === 'alive');
    return teller === node || (teller !== null && isOrphan && this.#reporter.name === node);
  }

  /**
   * Returns an additional, critical problem for each problem that was reported as a warning but now affects clients,
   * unless another critical problem covers that. It has its own ID and its own end, so that a receiving program can
   * still pair each `raised` message with one `over` message.
   */
  #worsened(present: readonly FaultCondition[]): FaultCondition[] {
    const { troubles } = this.#state;
    const isCritical = ({ event, severity = NOTIFY_EVENTS[event].severity }: NotificationContent): boolean =>
      severity === 'critical';
    const wasWarning = ({ key }: FaultCondition): boolean =>
      troubles[key]?.teller != null && !isCritical(troubles[key].news);
    const critical = present.filter(isCritical);
    const isCovered = ({ package: name }: FaultCondition): boolean =>
      critical.some((it) => !wasWarning(it) && (name === undefined || (it.package ?? name) === name));
    return critical
      .filter(wasWarning)
      .map((it) => ({ ...it, key: `${it.key} critical` }))
      .filter((it) => troubles[it.key]?.teller != null || !isCovered(it))
      .map(({ over: _over, ...trouble }) => trouble);
  }

  #track(
    { key, isShared, over, since, countsAfterMs, past: _past, ...news }: FaultCondition,
    wallAtZero: number,
    unserved: readonly string[],
  ): void {
    const known = this.#state.troubles[key];
    // A reported problem is no longer updated, because its recovery message must refer to what was reported.
    if (known !== undefined && known.teller !== null) return;
    const beganAt = known?.beganAt ?? Math.round(wallAtZero + since);
    const id = known?.id ?? this.#newId(key, isShared, beganAt);
    const entry: TrackedCondition = { id, beganAt, news, isShared, teller: null, ...(over !== undefined && { over }) };
    if (countsAfterMs !== undefined) entry.countsAfterMs = countsAfterMs;
    if (news.severity === 'critical') entry.awaits = unserved.filter((name) => isCriticalFor(news, name));
    // A failed file copy both logs an event and raises an alarm. If the event has already been reported, the alarm's
    // recovery message goes to the receivers of that event.
    const noted = news.event === 'copy' ? this.#lastCopyFailure : null;
    const isReported = noted !== null && Math.abs(noted.at - since) < PROBLEM_DEBOUNCE_MS;
    this.#state.troubles[key] = isReported
      ? { ...entry, id: noted.id, news: { ...news, event: noted.event }, teller: this.#origin.sender }
      : entry;
  }

  #newId(key: string, isShared: boolean, beganAt: number): string {
    const { cluster, sender } = this.#origin;
    const slot = Math.floor(beganAt / MESSAGE_ID_TIME_BUCKET_MS);
    // A problem that recurs within the same wall clock interval (`slot`) is a separate event, and must get a different
    // message ID.
    const last = this.#slots.get(key);
    const before = last?.slot === slot ? last.before + 1 : 0;
    this.#slots.set(key, { slot, before });
    return hashId(cluster, isShared ? '' : sender, key, slot, before);
  }

  #raise(entry: TrackedCondition, timers: Timers, { node, now, peers }: NodeStatus): NotificationMessage[] {
    const { name: reporter, since } = this.#reporter;
    // The death of the node that notifies for the cluster is noticed only after a node timeout, so a message that was
    // left to that node in the meantime may never have been sent.
    // A node that has only passed the coordinator's role on has sent what was due before that.
    const hasSent =
      peers.some((it) => it.node === entry.teller && it.health === 'alive') && since - timers.leftAt > STATUS_SKEW_MS;
    if (entry.teller !== reporter && !hasSent && now - timers.leftAt < this.#nodeTimeoutMs + SEND_DEADLINE_MS)
      entry.teller = null;
    const lastedMs = now - timers.seenAt;
    const isDue =
      entry.teller === null &&
      lastedMs >= Math.max(this.#settlesMs, entry.countsAfterMs ?? 0) &&
      this.#isDecidable(entry, now);
    const reminds =
      entry.teller !== node && lastedMs >= ARBITER_PROBLEM_SELF_REPORT_MS && entry.news.event.startsWith('arbiter-');
    if (!isDue && !reminds) return [];
    entry.teller = entry.isShared && !reminds ? reporter : node;
    timers.leftAt = entry.teller === node ? -Infinity : now;
    return entry.teller === node ? [this.#raisedMessage(entry)] : [];
  }

  #raisedMessage({ id, news, beganAt }: TrackedCondition): NotificationMessage {
    return createMessage(this.#origin, news, { id, time: new Date(beganAt).toISOString(), state: 'raised' });
  }

  #end(key: string, goneAt: Ms, status: NodeStatus, wall: number): NotificationMessage[] {
    const { now } = status;
    const entry = this.#state.troubles[key]!;
    const { id, news, teller, beganAt } = entry;
    const isInherited = this.#timers.get(key)!.seenAt === this.#firstUpdateAt;
    const isStartupOver = !isInherited || now - this.#firstUpdateAt! >= STARTUP_SETTLE_PERIODS * this.#settlesMs;
    const isOver = now - goneAt >= this.#settlesMs && isStartupOver && this.#isDecidable(entry, now);
    if (teller !== null && !isOver) return [];
    delete this.#state.troubles[key];
    this.#timers.delete(key);
    if (!this.#isResponsible(entry, status)) return [];
    const endedAt = wall - (now - goneAt);
    const lasted = formatTimeSpan(endedAt - beganAt);
    const isRemoved = news.node !== undefined && ![status, ...status.peers].some(({ node }) => node === news.node);
    const over = isRemoved ? `${news.node} was removed from the cluster` : entry.over;
    const text = over == null ? `Resolved after ${lasted}. The problem was: ${news.text}` : `${over} after ${lasted}`;
    const { action: _action, ...about } = news;
    const impact = clientImpactText(status, serviceStates(status), news.package);
    const time = new Date(endedAt).toISOString();
    return [
      createMessage(
        this.#origin,
        { ...about, text, impact },
        { id: hashId(id, 'over'), time, state: 'over', ends: id },
      ),
    ];
  }

  /**
   * Returns whether this node can decide about the problem now. A node without a coordinator may itself be cut off,
   * which makes all others look offline. It therefore reports only the lack of quorum, and other shared problems wait
   * for the next coordinator.
   */
  #isDecidable({ isShared, news }: TrackedCondition, now: Ms): boolean {
    const { isLed, since } = this.#reporter;
    return !isShared || (now - since >= this.#settlesMs && (isLed || news.event === 'no-quorum'));
  }
}
