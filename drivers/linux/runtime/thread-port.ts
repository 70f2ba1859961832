/**
 * The interface between the engine thread and a thread that may block: the netlink worker or the serial line. The gate
 * uses the same interface. Messages keep their order in both directions. Each thread's `-port.ts` file lists its
 * actions and inputs.
 *
 *   engine ──action───▶ thread    performed in order
 *          ──settle───▶
 *          ◀──input────
 *          ◀──noted────          a line for the log
 *          ◀──settled──          everything posted before that settle is done
 */
export type MessageToThread<A> = A | { kind: 'settle'; id: number };
export type MessageFromThread<I> = I | { kind: 'settled'; id: number } | { kind: 'noted'; text: string };

/** The engine's end of the connection to a thread that performs actions `A` and replies with inputs `I`. */
export interface ThreadPort<A, I> {
  /** Sends an action to the thread without blocking. */
  post(action: A): void;
  /** Registers the input handler. Call this once, before the next iteration of the event loop. */
  onInput(handler: (input: I) => void): void;
  /** Calls `done` once all actions posted so far have been performed. */
  settle(done: () => void): void;
  /** Registers a handler for log messages about problems that no input reports, such as a record that cannot be written. */
  onNote?(handler: (text: string) => void): void;
}

/** The engine's view of a Worker or a MessagePort. */
export interface ThreadMessageChannel<A, I> {
  postMessage(message: MessageToThread<A>): void;
  on(event: 'message', handler: (message: MessageFromThread<I>) => void): unknown;
}

export class WorkerPort<A extends { kind: string }, I extends { kind: string }> implements ThreadPort<A, I> {
  readonly #port: ThreadMessageChannel<A, I>;
  readonly #settling = new Map<number, () => void>();
  #settles = 0;
  #note: (text: string) => void = () => undefined;

  constructor(port: ThreadMessageChannel<A, I>) {
    this.#port = port;
  }

  post(action: A): void {
    this.#port.postMessage(action);
  }

  onInput(handler: (input: I) => void): void {
    this.#port.on('message', (message) => {
      if (isNoted(message)) return this.#note(message.text);
      if (!isSettled(message)) return handler(message);
      this.#settling.get(message.id)?.();
      this.#settling.delete(message.id);
    });
  }

  onNote(handler: (text: string) => void): void {
    this.#note = handler;
  }

  settle(done: () => void): void {
    const id = ++this.#settles;
    this.#settling.set(id, done);
    this.#port.postMessage({ kind: 'settle', id });
  }
}

function isNoted(message: { kind: string }): message is { kind: 'noted'; text: string } {
  return message.kind === 'noted';
}

function isSettled(message: { kind: string }): message is { kind: 'settled'; id: number } {
  return message.kind === 'settled';
}
