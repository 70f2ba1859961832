/**
 * Decides what this node tells, so that the cluster sends one message an event although its nodes never talk of messages. A node
 * tells what it alone knows. What several see is told by the speaker; the others keep book of it, in case the speaker dies.
 * No clock and no I/O: times are arguments.
 */
import { span } from '../cli/output/words.js';
import type { JournalLine } from '../client/document.js';
import { heardNodes } from '../client/heard.js';
import { COPY_TROUBLES, type NotifyEvent } from '../config/notify-events.js';
import type { Ms } from '../input.js';
import type { NodeStatus } from '../status.js';
import { newsOf, type Past } from './happening.js';
import { idOf, messageOf, type Message, type News, type Origin } from './message.js';
import { troublesOf, type Trouble } from './trouble.js';

interface Entry {
  id: string;
  /** By the wall clock. */
  beganAt: number;
  news: News;
  isShared: boolean;
  over?: string | null;
  /** The node that has told it, or to which it was left. Null: nobody yet. */
  teller: string | null;
}

/** What outlives a restart. Plain data. */
export interface Book extends Past {
  /** By their keys. */
  troubles: Record<string, Entry>;
}

/** Of a trouble, by the daemon's clock. */
interface Timers {
  seenAt: Ms;
  goneAt: Ms | null;
  /** When it was left to another node. */
  leftAt: Ms;
}

export const emptyBook = (): Book => ({ epochs: {}, troubles: {} });

/** A trouble has to last so long to be told, and to be gone so long to be over. One failure shows in many ways at first. */
const SETTLES_MS = 2000;
/** A speaker that lives has sent a message within this time. */
const SENDS_WITHIN_MS = 2000;
/** A daemon that has just started has not found all that is wrong yet, for so many settling times. */
const LEARNS_FOR = 5;
/** Nodes that see a trouble begin within the same slot of the wall clock give it the same id. */
const SLOT_MS = 10_000;
/** A node cannot know whether the speaker misses the arbiter too. If it alone does, it cannot take over, and somebody must say so. */
const ARBITER_REMINDER_MS = 600_000;

/** The coordinator. Where there is none, the first by name of the nodes that hear each other. */
function speakerOf(status: NodeStatus): { name: string; isLed: boolean } {
  const { membership } = status;
  if (membership?.quorum && membership.coordinator !== null) return { name: membership.coordinator, isLed: true };
  return { name: heardNodes(status).sort()[0]!, isLed: membership === null };
}

export class Teller {
  readonly #book: Book;
  readonly #origin: Origin;
  readonly #nodeTimeoutMs: Ms;
  readonly #settlesMs: Ms;
  readonly #timers = new Map<string, Timers>();
  /** Key → the slot in which it last began, and how often it had begun there before. */
  readonly #slots = new Map<string, { slot: number; before: number }>();
  /** The last line that told of a trouble of a copy. */
  #copyTrouble: { id: string; at: Ms; event: NotifyEvent } | null = null;
  #speaker = { name: '', isLed: false, since: 0 };
  #firstLookAt: Ms | null = null;

  /** It changes `book`. One teller serves one run of the daemon. */
  constructor(book: Book, origin: Origin, nodeTimeoutMs: Ms) {
    this.#book = book;
    this.#origin = origin;
    this.#nodeTimeoutMs = nodeTimeoutMs;
    this.#settlesMs = Math.max(SETTLES_MS, nodeTimeoutMs);
  }

  /** Does anything wait for time to pass? Otherwise only a new line of the journal is likely to bring news. */
  get isBusy(): boolean {
    const waits = ([key, { teller }]: [string, Entry]): boolean =>
      teller === null || this.#timers.get(key)?.goneAt !== null;
    return Object.entries(this.#book.troubles).some(waits);
  }

  /** To be called with each new line of the journal, in order. */
  read(line: JournalLine, status: NodeStatus): Message[] {
    const news = newsOf(line, status, this.#book);
    if (news === null) return [];
    const id = idOf(this.#origin.cluster, JSON.stringify(line));
    const message = messageOf(this.#origin, news, { id, time: line.time, state: 'happened' });
    if (COPY_TROUBLES.includes(news.event)) this.#copyTrouble = { id, at: line.at, event: news.event };
    return [message];
  }

  /** To be called after new lines, and often while it `isBusy`. `wall`: the wall clock at `status.now`. */
  look(status: NodeStatus, wall: number): Message[] {
    const { now } = status;
    const { troubles } = this.#book;
    this.#firstLookAt ??= now;
    this.#book.daemon ??= 'running';
    const speaker = speakerOf(status);
    if (speaker.name !== this.#speaker.name || speaker.isLed !== this.#speaker.isLed)
      this.#speaker = { ...speaker, since: now };
    const present = troublesOf(status, Object.keys(troubles));
    for (const trouble of present) this.#enter(trouble, wall - now);
    return Object.entries(troubles).flatMap(([key, entry]) => {
      const timers = this.#timers.get(key) ?? { seenAt: now, goneAt: null, leftAt: -Infinity };
      this.#timers.set(key, timers);
      timers.goneAt = present.some((it) => it.key === key) ? null : (timers.goneAt ?? now);
      return timers.goneAt === null ? this.#raise(entry, timers, status) : this.#end(key, timers.goneAt, status, wall);
    });
  }

  #enter({ key, isShared, over, since, ...news }: Trouble, wallAtZero: number): void {
    const known = this.#book.troubles[key];
    // Its end has to name what was told.
    if (known !== undefined && known.teller !== null) return;
    const beganAt = known?.beganAt ?? Math.round(wallAtZero + since);
    const id = known?.id ?? this.#newId(key, isShared, beganAt);
    const entry: Entry = { id, beganAt, news, isShared, teller: null, ...(over !== undefined && { over }) };
    // A copy that fails both notes that and raises its alarm. The note has told it then, and the end goes to those who got the note.
    const noted = news.event === 'copy' ? this.#copyTrouble : null;
    const isTold = noted !== null && Math.abs(noted.at - since) < SETTLES_MS;
    this.#book.troubles[key] = isTold
      ? { ...entry, id: noted.id, news: { ...news, event: noted.event }, teller: this.#origin.sender }
      : entry;
  }

  #newId(key: string, isShared: boolean, beganAt: number): string {
    const { cluster, sender } = this.#origin;
    const slot = Math.floor(beganAt / SLOT_MS);
    // A trouble that returns within its slot is another event.
    const last = this.#slots.get(key);
    const before = last?.slot === slot ? last.before + 1 : 0;
    this.#slots.set(key, { slot, before });
    return idOf(cluster, isShared ? '' : sender, key, slot, before);
  }

  #raise(entry: Entry, timers: Timers, { node, now }: NodeStatus): Message[] {
    const { name: speaker } = this.#speaker;
    // A speaker is missed only a node timeout after its death: what was left to it meanwhile may never have been sent.
    if (entry.teller !== speaker && now - timers.leftAt < this.#nodeTimeoutMs + SENDS_WITHIN_MS) entry.teller = null;
    const lastedMs = now - timers.seenAt;
    const isDue = entry.teller === null && lastedMs >= this.#settlesMs && this.#isDecidable(entry, now);
    const reminds = entry.teller !== node && lastedMs >= ARBITER_REMINDER_MS && entry.news.event.startsWith('arbiter-');
    if (!isDue && !reminds) return [];
    entry.teller = entry.isShared && !reminds ? speaker : node;
    timers.leftAt = entry.teller === node ? -Infinity : now;
    if (entry.teller !== node) return [];
    const time = new Date(entry.beganAt).toISOString();
    return [messageOf(this.#origin, entry.news, { id: entry.id, time, state: 'raised' })];
  }

  #end(key: string, goneAt: Ms, { node, now, peers }: NodeStatus, wall: number): Message[] {
    const entry = this.#book.troubles[key]!;
    const { id, news, over, teller, beganAt } = entry;
    const isInherited = this.#timers.get(key)!.seenAt === this.#firstLookAt;
    const hasLearnt = !isInherited || now - this.#firstLookAt! >= LEARNS_FOR * this.#settlesMs;
    const isOver = now - goneAt >= this.#settlesMs && hasLearnt && this.#isDecidable(entry, now);
    if (teller !== null && !isOver) return [];
    delete this.#book.troubles[key];
    this.#timers.delete(key);
    // Who told the beginning tells the end. The speaker stands in for one that is gone.
    const isOrphan = !peers.some((it) => it.node === teller && it.health === 'alive');
    const isMine = teller === node || (teller !== null && isOrphan && this.#speaker.name === node);
    if (!isMine || over === null) return [];
    const endedAt = wall - (now - goneAt);
    const lasted = span(endedAt - beganAt);
    const text = over === undefined ? `over after ${lasted}: ${news.text}` : `${over}, after ${lasted}`;
    const time = new Date(endedAt).toISOString();
    return [messageOf(this.#origin, { ...news, text }, { id: idOf(id, 'over'), time, state: 'over', ends: id })];
  }

  /**
   * Nodes without a coordinator may be the ones that are cut off, and then all others look lost to them. So they tell only that they
   * have none, and the rest waits for the next coordinator.
   */
  #isDecidable({ isShared, news }: Entry, now: Ms): boolean {
    const { isLed, since } = this.#speaker;
    return !isShared || (now - since >= this.#settlesMs && (isLed || news.event === 'no-quorum'));
  }
}
