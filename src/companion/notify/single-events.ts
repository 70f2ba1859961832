/**
 * Turns the tracker's problems into single events: one message when a problem begins, and one when it ends. Programs and
 * pagers depend on their events, fields and IDs.
 */

import { COPY_PROBLEM_EVENTS, NOTIFY_EVENTS } from '../../base/model/notify-events.js';
import type { JournalLine } from '../../core/reporting/daemon-status.js';
import type { NodeStatus } from '../../core/status.js';
import type { SeenPlacements } from './arrival.js';
import { FAILOVER_TAKES_MS, lastNodeOutage, type Condition } from './conditions.js';
import { notificationForEvent, type StateFromEarlierEvents } from './event-notifications.js';
import {
  createMessage,
  fittingSubject,
  hashId,
  timeSlot,
  type MessageOrigin,
  type NotificationContent,
  type NotificationMessage,
} from './message.js';
import type { MessageSubject } from './outbox.js';
import { PROBLEM_DEBOUNCE_MS, type Problem, type ProblemTracker, type Report } from './tracker.js';
import { recoveryText, servedText } from './wording.js';

/** A problem as it was reported, which its recovery must refer to. */
interface RaisedEvent extends Report {
  id: string;
  /** The wall clock time at which the problem began. */
  beganAt: number;
  /** The content of the message. The name of this field is stored. */
  news: NotificationContent;
  isShared: boolean;
  /** The subject of the recovery. Version 0.3.0 stored null for a stopped node. */
  over?: string | null;
  /** The packages whose outage the message stood for. It is not resolved until they are served again. */
  awaits?: string[];
  proof?: Condition['proof'];
  watched?: Condition['watched'];
}

export interface SingleEventState extends StateFromEarlierEvents {
  /** The open problems, by their `eventKey`. */
  troubles: Record<string, RaisedEvent>;
}

/** A message that has its `alert` field. `isForAll` means that no incident covers it. */
export interface SingleEvent {
  message: NotificationMessage;
  isForAll?: boolean;
  about: MessageSubject;
}

export const emptySingleEventState = (): SingleEventState => ({ epochs: {}, troubles: {} });

/** The key of the outage that the last node reports while it stops. */
const LAST_NODE_KEY = 'last-node';
/** The suffix of the key under which a warning that has become critical is reported. */
const ESCALATED = ' critical';

function isCriticalFor(content: NotificationContent, name?: string): boolean {
  const { event, severity = NOTIFY_EVENTS[event].severity } = content;
  return severity === 'critical' && (name === undefined || (content.package ?? name) === name);
}

const isSharedWithOtherNodes = ({ isShared, isOwn }: Problem): boolean => isShared && !isOwn;

/** Returns the problems that were open before a restart. Versions up to 0.5.0 also stored unreported ones, which are dropped. */
export function restoreSingleEvents({ troubles: openProblems }: SingleEventState): Condition[] {
  for (const [key, { teller: sender }] of Object.entries(openProblems)) if (!sender) delete openProblems[key];
  return Object.entries(openProblems).map(([key, { news: content, isShared, proof, watched }]) => ({
    ...content,
    key,
    eventKey: key,
    isShared,
    proof,
    watched,
    over: '',
  }));
}

export class SingleEvents {
  readonly #state: SingleEventState;
  readonly #raised: Record<string, RaisedEvent>;
  readonly #origin: MessageOrigin;
  readonly #tracker: ProblemTracker;
  /** For each key, the time slot in which its problem last began, and how often it had already begun in that slot. */
  readonly #slots = new Map<string, { slot: number; before: number }>();
  #lastCopyFailure: { id: string; at: number; content: NotificationContent } | null = null;

  /** `state` is modified in place. */
  constructor(state: SingleEventState, origin: MessageOrigin, tracker: ProblemTracker) {
    this.#state = state;
    this.#raised = state.troubles;
    this.#origin = origin;
    this.#tracker = tracker;
  }

  /** Versions up to 0.4.0 took the key of an alarm from its text. An alarm that they reported keeps that key while it lasts. */
  withStoredKeys(conditions: readonly Condition[]): Condition[] {
    const orphans = Object.entries(this.#raised).filter(
      ([key, { news: content }]) =>
        !content.subject && !key.endsWith(ESCALATED) && !conditions.some((it) => it.eventKey === key),
    );
    return conditions.map((condition) => {
      const { event, eventKey, package: name } = condition;
      if (eventKey === undefined || eventKey in this.#raised) return condition;
      const index = orphans.findIndex(
        ([key, { news: content }]) =>
          key.startsWith(`${event} `) && (content.package ?? name) === (name ?? content.package),
      );
      if (index < 0) return condition;
      const [key] = orphans.splice(index, 1)[0]!;
      return { ...condition, eventKey: key, key: condition.key === eventKey ? key : condition.key };
    });
  }

  /** Returns the messages for one event log entry. It must be called with each new entry, in order. */
  read(line: JournalLine, status: NodeStatus, seen: SeenPlacements): SingleEvent[] {
    const events: SingleEvent[] = [];
    const outage = LAST_NODE_KEY in this.#raised ? null : lastNodeOutage(line, status);
    if (outage !== null) {
      const { content, ...rest } = outage;
      this.#store(LAST_NODE_KEY, {
        news: content,
        ...rest,
        isShared: false,
        teller: status.node,
        beganAt: Date.parse(line.time),
      });
      events.push(this.#event(LAST_NODE_KEY));
    }
    const content = notificationForEvent(line, status, this.#state, seen);
    if (content === null) return events;
    const id = hashId(this.#origin.cluster, JSON.stringify(line));
    if (COPY_PROBLEM_EVENTS.includes(content.event)) this.#lastCopyFailure = { id, at: line.at, content };
    return [
      ...events,
      {
        message: createMessage(this.#origin, content, { id, alert: id, time: line.time, state: 'happened' }),
        about: { keys: [], isCriticalOnly: false, isShared: false },
      },
    ];
  }

  /** Returns the messages for the problems that have begun, got worse or ended. */
  update(all: readonly Problem[]): SingleEvent[] {
    this.#state.daemon ??= 'running';
    const named = all.filter(({ eventKey }) => eventKey !== undefined);
    const criticalProblems = named.filter(
      (it) => isCriticalFor(it) && !it.isOutage && (it.phase === 'present' || it.phase === 'pending'),
    );
    const problems = [...named, ...named.flatMap((it) => this.#escalation(it, criticalProblems) ?? [])];
    const open = new Set(problems.flatMap((it) => (it.phase === 'ended' ? [] : it.eventKey)));
    const raised = problems.flatMap((problem) => this.#raise(problem, criticalProblems) ?? []);
    const ended = Object.keys(this.#raised).filter((key) => !open.has(key) && !this.#awaitsService(key));
    return [
      ...raised,
      ...ended.flatMap(
        (key) =>
          this.#resolve(
            key,
            problems.find((it) => it.eventKey === key),
          ) ?? [],
      ),
    ];
  }

  /** Returns the open problems whose end this node would report. A stopped node is not kept firing. */
  firingAlerts(): NotificationMessage[] {
    return Object.entries(this.#raised)
      .filter(([, it]) => it.news.event !== 'node-stopped' && this.#tracker.isResponsibleFor(it))
      .map(([key]) => this.#event(key).message);
  }

  isOpen(id: string): boolean {
    return Object.values(this.#raised).some((it) => it.id === id);
  }

  /** A warning that becomes critical is a second problem, so that a program can pair each `raised` with one `over`. */
  #escalation(problem: Problem, criticalProblems: readonly Problem[]): Problem | null {
    const wasWarning = ({ eventKey = '' }: Problem): boolean =>
      eventKey in this.#raised && !isCriticalFor(this.#raised[eventKey]!.news);
    const hasSettled = this.#tracker.status.now - problem.severitySince >= this.#tracker.settlesMs;
    if (!wasWarning(problem) || (hasSettled && !isCriticalFor(problem))) return null;
    return {
      ...problem,
      eventKey: `${problem.eventKey}${ESCALATED}`,
      since: problem.severitySince,
      over: 'An outage has ended',
      isRedundant: !hasSettled || criticalProblems.some((it) => !wasWarning(it) && isCriticalFor(it, problem.package)),
    };
  }

  /** Most outages have a critical alarm or cause. Only the others get a message, once an alarm has had time to appear. */
  #isCovered({ isOutage, package: name, seenAt }: Problem, criticalProblems: readonly Problem[]): boolean {
    if (!isOutage) return false;
    const covers = (it: Problem): boolean => it.hasBegun && isCriticalFor(it, name);
    return this.#tracker.status.now - seenAt < FAILOVER_TAKES_MS || criticalProblems.some(covers);
  }

  /** Returns the message that reports the problem, if one is due and this node is to send it. */
  #raise(problem: Problem, criticalProblems: readonly Problem[]): SingleEvent | null {
    const { eventKey: key = '', proof, watched } = problem;
    const known = this.#raised[key];
    if (known && proof) known.proof = proof;
    if (known && watched) known.watched = watched;
    if (problem.phase !== 'present') return null;
    if (known) return this.#raiseAgain(key, known, problem);
    if (problem.isRedundant || this.#isCovered(problem, criticalProblems)) return null;
    return this.#raiseFirst(key, problem);
  }

  /** Repeats a report that another node may have failed to deliver. */
  #raiseAgain(key: string, known: RaisedEvent, problem: Problem): SingleEvent | null {
    const { status, wall } = this.#tracker;
    // A message of this node stays in its queue, so this node also owes the recovery.
    if (known.teller !== status.node && this.#tracker.mayBeLost(known, [problem])) known.at = null;
    const sender = this.#tracker.senderOf(isSharedWithOtherNodes(problem), [problem]);
    if (known.at !== null || sender === null) return null;
    known.teller = sender;
    known.at = wall;
    return sender === status.node ? this.#event(key) : null;
  }

  #raiseFirst(key: string, problem: Problem): SingleEvent | null {
    const { status, wall } = this.#tracker;
    const isShared = isSharedWithOtherNodes(problem);
    const sender = this.#tracker.senderOf(isShared, [problem]);
    if (sender === null) return null;
    const { event, severity, subject, text, impact, action, node, over: recoverySubject, proof } = problem;
    const content = {
      event,
      ...(severity && { severity }),
      subject,
      text,
      impact,
      action,
      node,
      package: problem.package,
    };
    const awaits = status.packages
      .map(({ name }) => name)
      .filter((name) => isCriticalFor(content, name) && this.#tracker.isDown(name));
    const beganAt = Math.round(wall - status.now + problem.since!);
    const stored = this.#store(key, {
      beganAt,
      news: content,
      isShared,
      over: recoverySubject,
      awaits,
      proof,
      watched: problem.watched,
      teller: sender,
      at: wall,
    });
    // A failed file copy both logs an event and raises an alarm. The end of the alarm resolves that event.
    const copy = event === 'copy' ? this.#lastCopyFailure : null;
    if (copy !== null && Math.abs(copy.at - problem.since!) < PROBLEM_DEBOUNCE_MS) {
      stored.id = copy.id;
      stored.news = { ...content, event: copy.content.event };
      return null;
    }
    return sender === status.node ? this.#event(key) : null;
  }

  #store(key: string, raised: Omit<RaisedEvent, 'id'>): RaisedEvent {
    const { cluster, sender } = this.#origin;
    const slot = timeSlot(raised.beganAt);
    const last = this.#slots.get(key);
    const before = last?.slot === slot ? last.before + 1 : 0;
    this.#slots.set(key, { slot, before });
    return (this.#raised[key] = { ...raised, id: hashId(cluster, raised.isShared ? '' : sender, key, slot, before) });
  }

  #awaitsService(key: string): boolean {
    const { news: content, awaits = [] } = this.#raised[key]!;
    if (key === LAST_NODE_KEY && this.#state.daemon === 'stopped') return true;
    const standsFor = (name: string): boolean =>
      content.package === name || content.event === 'package-down' || !(`package-down ${name}` in this.#raised);
    return awaits.some((name) => standsFor(name) && this.#tracker.isDown(name));
  }

  #resolve(key: string, problem: Problem | undefined): SingleEvent | null {
    const { status, wall } = this.#tracker;
    const raised = this.#raised[key]!;
    const { id, news: raisedContent, beganAt } = raised;
    const recoverySubject = problem?.partlyOver ?? raised.over;
    const endedAt = wall - (status.now - (problem?.goneAt ?? status.now));
    const text = recoveryText(status, { ...raisedContent, over: recoverySubject }, endedAt - beganAt);
    const short = raisedContent.event === 'package-down' ? 'An outage has ended' : (recoverySubject ?? text);
    const subject = fittingSubject(this.#origin.cluster, 'OK', [text, short]);
    const content = { subject, text, impact: servedText(status, raisedContent.package), action: undefined };
    const time = new Date(endedAt).toISOString();
    const event = this.#event(key, content, { id: hashId(id, 'over'), time, state: 'over', ends: id });
    delete this.#raised[key];
    return this.#tracker.isResponsibleFor(raised) ? event : null;
  }

  /** Returns the message that raises the problem, with any changes. */
  #event(key: string, content?: Partial<NotificationContent>, fields?: Partial<NotificationMessage>): SingleEvent {
    const { cluster, sender } = this.#origin;
    const { id, isShared, news: raisedContent, beganAt, awaits = [] } = this.#raised[key]!;
    const keepsId = COPY_PROBLEM_EVENTS.includes(raisedContent.event) || raisedContent.event === 'node-stopped';
    const alert = keepsId ? id : hashId(cluster, isShared ? '' : sender, key);
    const rest = { id, alert, time: new Date(beganAt).toISOString(), state: 'raised' as const, ...fields };
    const isCriticalOnly = key.endsWith(ESCALATED);
    const own = isCriticalOnly ? key.slice(0, -ESCALATED.length) : key;
    const about = { keys: [own, ...awaits.map((name) => `down ${name}`)], isCriticalOnly, isShared };
    return {
      message: createMessage(this.#origin, { ...raisedContent, ...content }, rest),
      isForAll: key === LAST_NODE_KEY,
      about,
    };
  }
}
