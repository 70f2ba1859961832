/**
 * Delivers the messages in the outboxes. Each receiver is served independently, so that a hung receiver does not delay
 * the others.
 */
import { setMaxListeners } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { pluralize } from '../../render/text/words.js';
import type { CompanionEvent } from '../../client/document.js';
import type { Ms } from '../../core/input.js';
import type { NotificationMessage } from './message.js';
import { emptyOutbox, isSubscribedTo, nextMessageToSend, enqueueMessage, type Outbox } from './outbox.js';
import { deliverMessage, type DeliveryFailure, type Receiver } from './receiver.js';
import type { NotifyStateStore } from './store.js';

export interface DispatcherContext {
  store: NotifyStateStore;
  alarm: (text: string | null) => void;
  note: (note: CompanionEvent) => void;
}

/** The delays between delivery attempts. The last one repeats indefinitely. */
const RETRY_DELAYS_MS: readonly Ms[] = [1000, 2000, 4000, 8000, 15_000, 30_000];
/** The number of consecutive failures that raises an alarm. One or two failures do not. */
const ALARM_AFTER = 3;
/**
 * Delivery waits at most this long for the state to be saved, because a hung disk must not delay the message that
 * reports it.
 */
const STORES_WITHIN_MS = 1000;
/** At shutdown, a delivery in progress gets this long to finish. batond waits 300 ms for its companion process. */
const LAST_TRY_MS = 200;

export class NotificationDispatcher {
  readonly #receivers: readonly Receiver[];
  readonly #context: DispatcherContext;
  readonly #retryDelaysMs: readonly Ms[];
  /** The deliveries in progress, keyed by receiver name. */
  readonly #deliveries = new Map<string, Promise<void>>();
  readonly #closed = new AbortController();
  #alarm: string | null | undefined;

  /** Messages that were queued for a receiver that is no longer configured are dropped. */
  constructor(receivers: readonly Receiver[], context: DispatcherContext, retryDelaysMs = RETRY_DELAYS_MS) {
    this.#receivers = receivers;
    this.#context = context;
    this.#retryDelaysMs = retryDelaysMs;
    setMaxListeners(receivers.length, this.#closed.signal);
    const { state } = context.store;
    state.outboxes = Object.fromEntries(receivers.map(({ name }) => [name, state.outboxes[name] ?? emptyOutbox()]));
    // Clear the stored delivery error at startup. Otherwise the alarm about a rejected message would stay raised until
    // the next message is sent, whatever the operator does.
    for (const outbox of Object.values(state.outboxes)) if (outbox.sending === null) outbox.trouble = null;
  }

  /**
   * Queues the messages, saves the state, and sends what is due. It must also be called periodically without new
   * messages.
   */
  dispatch(newMessages: NotificationMessage[] | Readonly<Record<string, NotificationMessage[]>>): void {
    for (const receiver of this.#receivers) {
      // An array goes to all receivers. Otherwise each receiver gets the messages listed under its name.
      const messages = Array.isArray(newMessages) ? newMessages : (newMessages[receiver.name] ?? []);
      if (messages.length > 0) this.#context.store.markEventsConsumed();
      const outbox = this.#outboxOf(receiver);
      // An unreachable receiver is not sent a notification about its own failure.
      const isPointless = ({ event }: NotificationMessage): boolean => event === 'notify' && outbox.trouble !== null;
      for (const message of messages)
        if (isSubscribedTo(receiver, message) && !isPointless(message)) enqueueMessage(outbox, message);
      if (this.#deliveries.has(receiver.name)) continue;
      const round = this.#drain(receiver).finally(() => this.#deliveries.delete(receiver.name));
      this.#deliveries.set(receiver.name, round);
    }
    void this.#store();
  }

  async close(): Promise<void> {
    await Promise.race([Promise.all(this.#deliveries.values()), sleep(LAST_TRY_MS)]);
    this.#closed.abort();
    await this.#context.store.save();
  }

  #outboxOf({ name }: Receiver): Outbox {
    return this.#context.store.state.outboxes[name]!;
  }

  async #drain(receiver: Receiver): Promise<void> {
    const outbox = this.#outboxOf(receiver);
    const { signal } = this.#closed;
    let failures = 0;
    for (let message; (message = nextMessageToSend(outbox, receiver, Date.now())) !== null;) {
      await this.#store();
      if (signal.aborted) return;
      const failure = await deliverMessage(receiver, message, signal);
      if (signal.aborted) return;
      if (failure === null || failure.isFinal) {
        failures = 0;
        this.#finish(receiver, message, failure);
        continue;
      }
      if (++failures >= ALARM_AFTER && outbox.sending !== null) outbox.trouble = failure.text;
      await this.#store();
      const pause = this.#retryDelaysMs[failures - 1] ?? this.#retryDelaysMs.at(-1);
      if (await sleep(pause, false, { signal }).catch(() => true)) return;
    }
  }

  #finish(receiver: Receiver, { id, event, text }: NotificationMessage, rejection: DeliveryFailure | null): void {
    const outbox = this.#outboxOf(receiver);
    outbox.sending = null;
    // The `notify` alarm reports failed deliveries. If the rejected message was itself about that alarm, do not raise
    // it again, because that could loop forever.
    if (rejection === null) outbox.trouble = null;
    else if (event !== 'notify')
      outbox.trouble = `the receiver rejected a message, which was then discarded: ${rejection.text}`;
    const evidence = { receiver: receiver.name, id, message: event, ...(rejection && { text: text.slice(0, 500) }) };
    this.#context.note({ event: 'notify', cause: rejection === null ? 'sent' : 'rejected', evidence });
    void this.#store();
  }

  /** Saves the state and updates the alarm. */
  async #store(): Promise<void> {
    const { store, alarm } = this.#context;
    await Promise.race([store.save(), sleep(STORES_WITHIN_MS, undefined, { ref: false })]);
    const problems = this.#receivers.flatMap((receiver) => {
      const { trouble, sending, waiting } = this.#outboxOf(receiver);
      const held =
        sending === null ? '' : ` (${pluralize(waiting.length + 1, 'message is queued', 'messages are queued')})`;
      return trouble === null ? [] : `notifications to ${receiver.name} are failing: ${trouble}${held}`;
    });
    const text = [...problems, ...(store.trouble === null ? [] : [store.trouble])].join('; ') || null;
    if (text !== this.#alarm) alarm(text);
    this.#alarm = text;
  }
}
