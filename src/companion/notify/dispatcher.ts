/** Empties the outboxes. Each receiver is served by itself, so that one that hangs holds up no other. */
import { setMaxListeners } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { plural } from '../cli/output/words.js';
import type { Note } from '../client/document.js';
import type { Ms } from '../input.js';
import type { Message } from './message.js';
import { emptyOutbox, isWanted, next, post, type Outbox } from './outbox.js';
import { deliver, type Failure, type Receiver } from './receiver.js';
import type { Store } from './store.js';

export interface Surroundings {
  store: Store;
  alarm: (text: string | null) => void;
  note: (note: Note) => void;
}

/** The pauses between tries. The last one is repeated for ever. */
const PAUSES_MS: readonly Ms[] = [1000, 2000, 4000, 8000, 15_000, 30_000];
/** A receiver that fails once or twice is worth no alarm. */
const ALARM_AFTER = 3;
/** A disk that hangs must not hold back the message that tells of it. */
const STORES_WITHIN_MS = 1000;
/** At the end a try that is under way may still succeed: batond waits 300 ms for its companion. */
const LAST_TRY_MS = 200;

export class PostOffice {
  readonly #receivers: readonly Receiver[];
  readonly #around: Surroundings;
  readonly #pausesMs: readonly Ms[];
  /** By the receiver's name, while its outbox is being emptied. */
  readonly #rounds = new Map<string, Promise<void>>();
  readonly #closed = new AbortController();
  #alarm: string | null | undefined;

  /** What waited for a receiver that has left the cluster file is dropped. */
  constructor(receivers: readonly Receiver[], around: Surroundings, pausesMs = PAUSES_MS) {
    this.#receivers = receivers;
    this.#around = around;
    this.#pausesMs = pausesMs;
    setMaxListeners(receivers.length, this.#closed.signal);
    const { state } = around.store;
    state.outboxes = Object.fromEntries(receivers.map(({ name }) => [name, state.outboxes[name] ?? emptyOutbox()]));
    // The alarm about a rejected message would otherwise stay until the next message, whatever the operator does.
    for (const outbox of Object.values(state.outboxes)) if (outbox.sending === null) outbox.trouble = null;
  }

  /** Puts them into the outboxes, stores all, and sends what is due. To be called without any, too, as time passes. */
  post(messages: readonly Message[]): void {
    if (messages.length > 0) this.#around.store.passNews();
    for (const receiver of this.#receivers) {
      const outbox = this.#outboxOf(receiver);
      // A receiver that is not reached cannot be told so.
      const isPointless = ({ event }: Message): boolean => event === 'notify' && outbox.trouble !== null;
      for (const message of messages) if (isWanted(receiver, message) && !isPointless(message)) post(outbox, message);
      if (this.#rounds.has(receiver.name)) continue;
      const round = this.#empty(receiver).finally(() => this.#rounds.delete(receiver.name));
      this.#rounds.set(receiver.name, round);
    }
    void this.#store();
  }

  async close(): Promise<void> {
    await Promise.race([Promise.all(this.#rounds.values()), sleep(LAST_TRY_MS)]);
    this.#closed.abort();
    await this.#around.store.save();
  }

  #outboxOf({ name }: Receiver): Outbox {
    return this.#around.store.state.outboxes[name]!;
  }

  async #empty(receiver: Receiver): Promise<void> {
    const outbox = this.#outboxOf(receiver);
    const { signal } = this.#closed;
    let failures = 0;
    for (let message; (message = next(outbox, receiver, Date.now())) !== null;) {
      await this.#store();
      if (signal.aborted) return;
      const failure = await deliver(receiver, message, signal);
      if (signal.aborted) return;
      if (failure === null || failure.isFinal) {
        failures = 0;
        this.#finish(receiver, message, failure);
        continue;
      }
      if (++failures >= ALARM_AFTER) outbox.trouble = failure.text;
      await this.#store();
      const pause = this.#pausesMs[failures - 1] ?? this.#pausesMs.at(-1);
      if (await sleep(pause, false, { signal }).catch(() => true)) return;
    }
  }

  #finish(receiver: Receiver, { id, event, text }: Message, rejection: Failure | null): void {
    const outbox = this.#outboxOf(receiver);
    outbox.sending = null;
    // If a message about this duty's alarm could raise that alarm, the two might chase each other for ever.
    if (rejection === null) outbox.trouble = null;
    else if (event !== 'notify') outbox.trouble = `a message was rejected, and is lost: ${rejection.text}`;
    const evidence = { receiver: receiver.name, id, message: event, ...(rejection && { text: text.slice(0, 500) }) };
    this.#around.note({ event: 'notify', cause: rejection === null ? 'sent' : 'rejected', evidence });
    void this.#store();
  }

  /** Stores all, and brings the alarm up to date. */
  async #store(): Promise<void> {
    const { store, alarm } = this.#around;
    await Promise.race([store.save(), sleep(STORES_WITHIN_MS, undefined, { ref: false })]);
    const troubles = this.#receivers.flatMap((receiver) => {
      const { trouble, sending, waiting } = this.#outboxOf(receiver);
      const held = sending === null ? '' : ` (${plural(waiting.length + 1, 'message waits', 'messages wait')})`;
      return trouble === null ? [] : `${receiver.name} cannot be notified: ${trouble}${held}`;
    });
    const text = [...troubles, ...(store.trouble === null ? [] : [store.trouble])].join('; ') || null;
    if (text !== this.#alarm) alarm(text);
    this.#alarm = text;
  }
}
