/**
 * Delivers the messages in the outboxes. Each receiver is served independently, so that a hung receiver does not delay
 * the others.
 */

import { setMaxListeners } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Package } from '../../base/cluster.js';
import { isDeepEqual } from '../../base/equality.js';
import { tracksAlerts } from '../../base/model/notification.js';
import type { Ms } from '../../base/time.js';
import type { CompanionEvent } from '../../core/reporting/daemon-status.js';
import { pluralize } from '../../render/text/words.js';
import { COMPANION_SHUTDOWN_TIMEOUT_MS } from '../protocol.js';
import type { CompanionContext } from '../service.js';
import { ALERT_REFRESH_MS } from './format/alerts.js';
import { createDigestMessage, type NotificationMessage } from './message.js';
import {
  emptyOutbox,
  isSubscribedTo,
  nextAlertToSend,
  nextMessageToSend,
  enqueueMessage,
  queuedMessages,
  type Outbox,
} from './outbox.js';
import { findPackageWithRoute } from './package-route.js';
import { attemptTimeoutMs, deliverMessage, type DeliveryFailure, type Receiver } from './receiver.js';
import { deferMail, dueDeferredMail, elapsedWallMs, isSuspended, suspendDelivery } from './retry.js';
import type { NotifyStateStore } from './store.js';

export interface DispatcherContext {
  store: NotifyStateStore;
  alarm: CompanionContext['alarm'];
  /** Returns the packages that this node could run, and that are on another node. */
  standbyOf?: () => readonly Package[];
  note: (note: CompanionEvent) => void;
}

/** The delays between delivery attempts. The last one repeats indefinitely. */
const RETRY_DELAYS_MS: readonly Ms[] = [1000, 2000, 4000, 8000, 15_000, 30_000];
/** The number of consecutive failures that raises an alarm. One or two failures do not. */
const ALARM_AFTER = 3;
/** A message that is undelivered for this long raises the alarm, so that another node can send it in time. */
export const SLOW_DELIVERY_MS = 25_000;
/** A mail that the server has received this often without confirming it is not sent again. */
const UNCONFIRMED_COPIES_MAX = 3;
/**
 * Delivery waits at most this long for the state to be saved, because a hung disk must not delay the message that
 * reports it.
 */
const STORES_WITHIN_MS = 1000;
/** At shutdown, a delivery in progress gets this long to finish. A restart waits 300 ms for the companion process. */
const LAST_TRY_MS = 200;
/** After a final stop, no daemon is left to send a critical message, and none is waiting to start. */
const FINAL_TRY_MS = COMPANION_SHUTDOWN_TIMEOUT_MS - 500;

export class NotificationDispatcher {
  readonly #receivers: readonly Receiver[];
  readonly #context: DispatcherContext;
  readonly #retryDelaysMs: readonly Ms[];
  /** The deliveries in progress, keyed by receiver name. */
  readonly #deliveries = new Map<string, Promise<void>>();
  readonly #closed = new AbortController();
  /** For each Alertmanager, the time at which its alerts were last repeated, and the number of consecutive failures. */
  readonly #refreshes = new Map<string, { at: number; failures: number }>();
  #alarm: Parameters<CompanionContext['alarm']> | undefined;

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
    for (const outbox of Object.values(state.outboxes)) {
      if (outbox.sending === null && !outbox.deferred?.length) outbox.trouble = null;
    }
  }

  /**
   * Queues the messages, saves the state, and sends what is due. It must also be called periodically without new
   * messages. `firing` returns the alerts that are open at the time of its call.
   */
  dispatch(
    newMessages: NotificationMessage[] | Readonly<Record<string, NotificationMessage[]>>,
    firing: () => NotificationMessage[] = () => [],
  ): void {
    for (const receiver of this.#receivers) {
      // An array goes to all receivers. Otherwise each receiver gets the messages listed under its name.
      const messages = Array.isArray(newMessages) ? newMessages : (newMessages[receiver.name] ?? []);
      if (messages.length > 0) this.#context.store.markEventsConsumed();
      const outbox = this.#outboxOf(receiver);
      // An unreachable receiver is not sent a notification about its own failure, but an open alert must be resolved.
      const isPointless = ({ event, state }: NotificationMessage): boolean =>
        event === 'notify' && outbox.trouble !== null && !(state === 'over' && tracksAlerts(receiver));
      for (const message of messages) {
        if (isSubscribedTo(receiver, message) && !isPointless(message)) enqueueMessage(outbox, message);
      }
      if (this.#deliveries.has(receiver.name)) continue;
      const round = this.#drain(receiver, firing).finally(() => this.#deliveries.delete(receiver.name));
      this.#deliveries.set(receiver.name, round);
    }
    void this.#store();
  }

  async close(): Promise<void> {
    const { grouping, outboxes } = this.#context.store.state;
    const lastTries = [...this.#deliveries].map(([name, delivery]) => {
      const outbox = outboxes[name]!;
      const isUrgent =
        outbox.trouble === null && queuedMessages(outbox).some(({ severity }) => severity === 'critical');
      return Promise.race([delivery, sleep(grouping?.wasStopped && isUrgent ? FINAL_TRY_MS : LAST_TRY_MS)]);
    });
    await Promise.all(lastTries);
    this.#closed.abort();
    await this.#context.store.save();
  }

  #outboxOf({ name }: Receiver): Outbox {
    return this.#context.store.state.outboxes[name]!;
  }

  async #drain(receiver: Receiver, firing: () => NotificationMessage[]): Promise<void> {
    const outbox = this.#outboxOf(receiver);
    const { signal } = this.#closed;
    if (isSuspended(outbox, receiver, Date.now())) return;
    let [failures, timeouts, copies] = [0, 0, 0];
    let slowAt = 0;
    const next = tracksAlerts(receiver) ? nextAlertToSend : nextMessageToSend;
    for (let message; (message = next(outbox, receiver, Date.now())) !== null;) {
      const untried = (message.messages ?? [message])
        .flatMap(({ id }) => outbox.notes?.[id] ?? [])
        .filter((it) => !it.wasTried);
      for (const note of untried) note.wasTried = true;
      await this.#store();
      if (signal.aborted) return;
      const [startedAt, withinMs] = [performance.now(), attemptTimeoutMs(receiver, timeouts)];
      if (failures === 0) slowAt = startedAt + SLOW_DELIVERY_MS;
      const failure = await this.#attempt(receiver, message, withinMs, Math.max(0, slowAt - startedAt));
      if (signal.aborted) return;
      const isUnsent = failure?.isUnsent ?? (receiver.kind === 'mail' && failure && !failure.isUnconfirmed);
      if (isUnsent) for (const note of untried) note.wasTried = false;
      await this.#noteMissingRoute(outbox, failure);
      if (failure?.isDenied) return this.#suspend(receiver, failure);
      if (failure?.isUnconfirmed) copies++;
      if (failure === null || failure.isFinal || failure.deferred || copies >= UNCONFIRMED_COPIES_MAX) {
        failures = copies = 0;
        this.#finish(receiver, message, failure);
        continue;
      }
      // A timer can fire slightly before its time by this clock.
      timeouts = performance.now() - startedAt > 0.9 * withinMs ? timeouts + 1 : 0;
      if (++failures >= ALARM_AFTER && outbox.sending !== null) outbox.trouble = failure.text;
      await this.#store();
      const pause = this.#retryDelaysMs[failures - 1] ?? this.#retryDelaysMs.at(-1);
      if (await sleep(pause, false, { signal }).catch(() => true)) return;
    }
    if (receiver.kind === 'mail') await this.#retryDeferred(receiver);
    if (receiver.kind === 'webhook' && receiver.format === 'alertmanager') await this.#refreshAlerts(receiver, firing);
  }

  /** Repeats the open alerts in one request. It is never queued, so it cannot revive an alert after its recovery. */
  async #refreshAlerts(receiver: Receiver, firing: () => NotificationMessage[]): Promise<void> {
    const outbox = this.#outboxOf(receiver);
    const { signal } = this.#closed;
    const { at, failures } = this.#refreshes.get(receiver.name) ?? { at: 0, failures: 0 };
    if (signal.aborted || elapsedWallMs(at, Date.now()) < ALERT_REFRESH_MS) return;
    const alerts = firing().filter((it) => isSubscribedTo(receiver, it));
    if (alerts.length === 0) return;
    const refresh = { at: Date.now(), failures: 0 };
    this.#refreshes.set(receiver.name, refresh);
    const failure = await deliverMessage(receiver, createDigestMessage(alerts, 0), signal);
    if (signal.aborted) return;
    await this.#noteMissingRoute(outbox, failure);
    if (failure?.isDenied) return this.#suspend(receiver, failure);
    if (failure === null) outbox.trouble = null;
    else if ((refresh.failures = failures + 1) >= ALARM_AFTER) outbox.trouble = failure.text;
    await this.#store();
  }

  async #noteMissingRoute(outbox: Outbox, failure: DeliveryFailure | null): Promise<void> {
    outbox.awaitedPackage = failure
      ? await findPackageWithRoute(this.#context.standbyOf?.() ?? [], failure)
      : undefined;
  }

  #attempt(
    receiver: Receiver,
    message: NotificationMessage,
    withinMs: Ms,
    slowInMs: Ms,
  ): Promise<DeliveryFailure | null> {
    const timer = setTimeout(() => {
      const outbox = this.#outboxOf(receiver);
      if (message.event === 'notify' || outbox.sending === null) return;
      outbox.trouble ??= `the receiver has not confirmed a message within ${SLOW_DELIVERY_MS / 1000} s`;
      void this.#store();
    }, slowInMs);
    return deliverMessage(receiver, message, this.#closed.signal, withinMs).finally(() => clearTimeout(timer));
  }

  #suspend(receiver: Receiver, { text }: DeliveryFailure): Promise<void> {
    const outbox = this.#outboxOf(receiver);
    const minutes = suspendDelivery(outbox, receiver, Date.now()) / 60_000;
    outbox.trouble = `access was denied, so delivery is suspended for ${minutes} minutes or until the receiver's settings change: ${text}`;
    return this.#store();
  }

  /** Retries at most one deferred mail, so that new messages take precedence. */
  async #retryDeferred(receiver: Receiver): Promise<void> {
    const outbox = this.#outboxOf(receiver);
    const { signal } = this.#closed;
    const due = dueDeferredMail(outbox, Date.now());
    if (due === undefined || signal.aborted) return;
    const failure = await deliverMessage(receiver, due.message, signal, undefined, due.recipients);
    if (signal.aborted) return;
    if (failure?.isDenied) return this.#suspend(receiver, failure);
    const isDone = failure === null || failure.isFinal || failure.isUnconfirmed;
    deferMail(outbox, due.message, isDone ? [] : (failure.deferred ?? due.recipients), Date.now());
    if (failure === null && !outbox.deferred?.length) outbox.trouble = null;
    await this.#store();
  }

  #finish(receiver: Receiver, message: NotificationMessage, failure: DeliveryFailure | null): void {
    const { id, event, text } = message;
    const outbox = this.#outboxOf(receiver);
    outbox.sending = null;
    delete outbox.suspended;
    if (failure?.deferred) deferMail(outbox, message, failure.deferred, Date.now());
    // The `notify` alarm reports failed deliveries. If the rejected message was itself about that alarm, do not raise
    // it again, because that could loop forever.
    if (failure === null) {
      outbox.trouble = null;
    } else if (event !== 'notify') {
      outbox.trouble = `${failure.isFinal ? 'the receiver rejected a message, which was then discarded: ' : ''}${failure.text}`;
    }
    const rejection = failure?.deferred ? null : failure;
    const evidence = { receiver: receiver.name, id, message: event, ...(rejection && { text: text.slice(0, 500) }) };
    this.#context.note({ event: 'notify', cause: rejection === null ? 'sent' : 'rejected', evidence });
    void this.#store();
  }

  /** Saves the state and updates the alarm. */
  async #store(): Promise<void> {
    const { store, alarm } = this.#context;
    await Promise.race([store.save(), sleep(STORES_WITHIN_MS, undefined, { ref: false })]);
    const failing = this.#receivers.filter((receiver) => this.#outboxOf(receiver).trouble !== null);
    const problems = failing.flatMap((receiver) => {
      const { trouble: error, sending, waiting, awaitedPackage } = this.#outboxOf(receiver);
      const held =
        sending === null ? '' : ` (${pluralize(waiting.length + 1, 'message is queued', 'messages are queued')})`;
      return awaitedPackage === undefined ? `notifications to ${receiver.name} are failing: ${error}${held}` : [];
    });
    const text = [...problems, ...(store.writeError === null ? [] : [store.writeError])].join('; ') || null;
    const report: Parameters<typeof alarm> = text === null && failing.length > 0 ? [null, { isPaused: true }] : [text];
    if (!isDeepEqual(report, this.#alarm)) alarm(...report);
    this.#alarm = report;
  }
}
