/**
 * Reports single events: each entry of the event log that deserves it, and each problem that begins or ends. A node reports
 * what only it knows. One node reports what several see, and the others track it in case that node dies. This file has no
 * clock and does no I/O.
 */
import type { JournalLine } from '../../client/document.js';
import { COPY_PROBLEM_EVENTS, NOTIFY_EVENTS, type NotifyEvent } from '../../config/model/notify-events.js';
import type { Ms } from '../../core/input.js';
import type { NodeStatus } from '../../core/status.js';
import {
  FAILOVER_TAKES_MS,
  lastNodeOutage,
  LAST_NODE_KEY,
  awaitsProof,
  packagesNotYetServed,
  PLANNED_TAKES_MS,
  type Condition,
} from './conditions.js';
import { notificationForEvent, type StateFromEarlierEvents } from './event-notifications.js';
import {
  createMessage,
  fittingSubject,
  hashId,
  type MessageOrigin,
  type NotificationContent,
  type NotificationMessage,
} from './message.js';
import {
  ARBITER_PROBLEM_SELF_REPORT_MS,
  MESSAGE_ID_TIME_BUCKET_MS,
  nodeThatSendsNotifications,
  PROBLEM_DEBOUNCE_MS,
  SEND_DEADLINE_MS,
  STARTUP_SETTLE_PERIODS,
} from './sender.js';
import { recoveryText, servedText } from './wording.js';

interface TrackedCondition {
  id: string;
  /** The wall clock time at which the problem began. */
  beganAt: number;
  news: NotificationContent;
  isShared: boolean;
  /** The subject of the recovery. Version 0.3.0 stored null for a stopped node. */
  over?: string | null;
  countsAfterMs?: Ms;
  /** The packages that were down when the problem was reported. It is not over until they are served again. */
  awaits?: string[];
  proof?: Condition['proof'];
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

/** The time by which two nodes may differ in when they find a message due. */
const STATUS_SKEW_MS = 600;

type SingleCondition = Condition & { eventKey: string };

function isCritical({ event, severity = NOTIFY_EVENTS[event].severity }: NotificationContent): boolean {
  return severity === 'critical';
}

function isCriticalFor(news: NotificationContent, name: string | undefined): boolean {
  return isCritical(news) && (name === undefined || (news.package ?? name) === name);
}

/** Most outages have a critical alarm or cause. Only the others are reported by themselves, once an alarm has had time to appear. */
function singleConditions(conditions: readonly Condition[]): SingleCondition[] {
  const named = conditions.filter((it): it is SingleCondition => it.eventKey !== undefined);
  const faults = named
    .filter(({ isOutage }) => !isOutage)
    .map((it) => (it.event === 'nic-down' || it.event === 'check-failed' ? { ...it, isShared: false } : it));
  const outages = named
    .filter((outage) => outage.isOutage && !faults.some((it) => isCriticalFor(it, outage.package)))
    .map((it) => ({ ...it, countsAfterMs: it.countsAfterMs ?? FAILOVER_TAKES_MS }));
  return [...faults, ...outages].filter(
    (it, i, all) => all.findIndex(({ eventKey }) => eventKey === it.eventKey) === i,
  );
}

export class EventReporter {
  readonly #state: ReporterState;
  readonly #tracked: Record<string, TrackedCondition>;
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

  /** The reporter modifies `state` in place. Each run of the daemon has one reporter. */
  constructor(state: ReporterState, origin: MessageOrigin, nodeTimeoutMs: Ms) {
    this.#state = state;
    this.#tracked = state.troubles;
    this.#origin = origin;
    this.#nodeTimeoutMs = nodeTimeoutMs;
    this.#settlesMs = Math.max(PROBLEM_DEBOUNCE_MS, nodeTimeoutMs);
  }

  /**
   * Whether any decision is waiting for time to pass. Otherwise only a new event log entry is likely to produce a
   * message.
   */
  get isBusy(): boolean {
    const waits = ([key, entry]: [string, TrackedCondition]): boolean =>
      entry.teller === null ? (entry.countsAfterMs ?? 0) <= PLANNED_TAKES_MS : this.#timers.get(key)?.goneAt !== null;
    return Object.entries(this.#tracked).some(waits);
  }

  /** Versions up to 0.4.0 took the key of an alarm from its text. An alarm that they reported keeps that key while it lasts. */
  withStoredKeys(conditions: readonly Condition[]): Condition[] {
    const orphans = Object.entries(this.#tracked).filter(
      ([key, { news }]) => !news.subject && !key.endsWith(' critical') && !conditions.some((it) => it.eventKey === key),
    );
    return conditions.map((condition) => {
      const { event, eventKey, package: name } = condition;
      if (eventKey === undefined || eventKey in this.#tracked) return condition;
      const index = orphans.findIndex(
        ([key, { news }]) => key.startsWith(`${event} `) && (news.package ?? name) === (name ?? news.package),
      );
      if (index < 0) return condition;
      const [key] = orphans.splice(index, 1)[0]!;
      return { ...condition, eventKey: key, key: condition.key === eventKey ? key : condition.key };
    });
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
    if (outage === null || LAST_NODE_KEY in this.#tracked) return [];
    this.#track(outage.condition, Date.parse(line.time) - line.at, outage.packages);
    const entry = this.#tracked[LAST_NODE_KEY]!;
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
  update(conditions: readonly Condition[], status: NodeStatus, wall: number): NotificationMessage[] {
    const { now } = status;
    this.#firstUpdateAt ??= now;
    this.#state.daemon ??= 'running';
    const reporter = nodeThatSendsNotifications(status);
    if (reporter.name !== this.#reporter.name || reporter.isLed !== this.#reporter.isLed)
      this.#reporter = { ...reporter, since: now };
    const present = singleConditions(conditions);
    present.push(...this.#worsened(present).map((it) => ({ ...it, since: now })));
    const unserved = packagesNotYetServed(status);
    for (const condition of present) this.#track(condition, wall - now, [...unserved]);
    return Object.entries(this.#tracked).flatMap(([key, entry]) => {
      const timers = this.#timers.get(key) ?? { seenAt: now, goneAt: null, leftAt: -Infinity };
      this.#timers.set(key, timers);
      const lasts =
        present.some((it) => it.eventKey === key) ||
        this.#awaitsService(key, entry, unserved) ||
        (entry.teller !== null && awaitsProof(status, entry.news.package, entry.proof));
      timers.goneAt = lasts ? null : (timers.goneAt ?? now);
      const messages =
        timers.goneAt === null ? this.#raise(entry, timers, status) : this.#end(key, timers.goneAt, status, wall);
      return messages.map((message) => this.#register(message, key, entry));
    });
  }

  /** Returns whether a reported problem stays open without its cause, because the outage that it reported continues. */
  #awaitsService(key: string, { teller: sender, news, awaits = [] }: TrackedCondition, unserved: Set<string>): boolean {
    if (sender === null) return false;
    if (key === LAST_NODE_KEY) return this.#state.daemon === 'stopped' || awaits.some((name) => unserved.has(name));
    const hasOwnReport = (name: string): boolean => this.#tracked[`package-down ${name}`]?.teller != null;
    return awaits.some((name) => unserved.has(name) && (news.package === name || !hasOwnReport(name)));
  }

  /** Returns one of this reporter's messages in the form for a receiver that tracks alerts. */
  asAlert(message: NotificationMessage): NotificationMessage {
    return { ...message, alert: this.#alertIds.get(message) ?? message.id };
  }

  /** Returns the reported problems that are still present, and whose end this node would report. */
  firingAlerts(status: NodeStatus): NotificationMessage[] {
    return Object.entries(this.#tracked)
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
  #isResponsible({ teller: sender }: TrackedCondition, { node, peers }: NodeStatus): boolean {
    const isOrphan = !peers.some((it) => it.node === sender && it.health === 'alive');
    return sender === node || (sender !== null && isOrphan && this.#reporter.name === node);
  }

  /**
   * Returns an additional, critical problem for each problem that was reported as a warning but now affects clients,
   * unless another critical problem covers that. It has its own ID and its own end, so that a receiving program can
   * still pair each `raised` message with one `over` message.
   */
  #worsened(present: readonly SingleCondition[]): SingleCondition[] {
    const isReported = ({ eventKey }: SingleCondition): boolean => this.#tracked[eventKey]?.teller != null;
    const wasWarning = (it: SingleCondition): boolean =>
      isReported(it) && !isCritical(this.#tracked[it.eventKey]!.news);
    const isCovered = ({ package: name }: SingleCondition): boolean =>
      present.some((it) => !wasWarning(it) && isCriticalFor(it, name));
    return present
      .filter((it) => isCritical(it) && wasWarning(it))
      .map((it) => ({ ...it, eventKey: `${it.eventKey} critical`, over: 'An outage has ended' }))
      .filter((it) => isReported(it) || !isCovered(it));
  }

  #track(condition: SingleCondition, wallAtZero: number, unserved: readonly string[]): void {
    const {
      eventKey: key,
      isShared,
      over,
      since,
      countsAfterMs,
      key: _key,
      cause: _cause,
      isOutage: _,
      proof,
      ...news
    } = condition;
    const known = this.#tracked[key];
    // A reported problem is no longer updated, because its recovery message must refer to what was reported.
    if (known !== undefined && known.teller !== null) return;
    const beganAt = known?.beganAt ?? Math.round(wallAtZero + since);
    const id = known?.id ?? this.#newId(key, isShared, beganAt);
    const entry: TrackedCondition = { id, beganAt, news, isShared, over, teller: null };
    if (proof !== undefined) entry.proof = proof;
    if (countsAfterMs !== undefined) entry.countsAfterMs = countsAfterMs;
    if (news.severity === 'critical') entry.awaits = unserved.filter((name) => isCriticalFor(news, name));
    // A failed file copy both logs an event and raises an alarm. If the event has already been reported, the alarm's
    // recovery message goes to the receivers of that event.
    const noted = news.event === 'copy' ? this.#lastCopyFailure : null;
    const isReported = noted !== null && Math.abs(noted.at - since) < PROBLEM_DEBOUNCE_MS;
    this.#tracked[key] = isReported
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
    const entry = this.#tracked[key]!;
    const { id, news, over, beganAt } = entry;
    const isInherited = this.#timers.get(key)!.seenAt === this.#firstUpdateAt;
    const isStartupOver = !isInherited || now - this.#firstUpdateAt! >= STARTUP_SETTLE_PERIODS * this.#settlesMs;
    const isOver = now - goneAt >= this.#settlesMs && isStartupOver && this.#isDecidable(entry, now);
    if (entry.teller !== null && !isOver) return [];
    delete this.#tracked[key];
    this.#timers.delete(key);
    if (!this.#isResponsible(entry, status)) return [];
    const endedAt = wall - (now - goneAt);
    const text = recoveryText(status, { ...news, over }, endedAt - beganAt);
    const subject = fittingSubject(this.#origin.cluster, 'OK', [
      text,
      news.event === 'package-down' ? 'An outage has ended' : (over ?? text),
    ]);
    const content = { ...news, subject, text, impact: servedText(status, news.package), action: undefined };
    const time = new Date(endedAt).toISOString();
    return [createMessage(this.#origin, content, { id: hashId(id, 'over'), time, state: 'over', ends: id })];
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
