/**
 * How the engine's thread talks to a thread that may block: hands or serial line. The gate has the same port. Messages keep their order, both
 * ways. What each of these threads is told and answers stands in its own `-port.ts`.
 *
 *   engine ──action───▶ thread    done one after the other
 *          ──settle───▶
 *          ◀──input────
 *          ◀──noted────          a line for the log
 *          ◀──settled──          all that was posted before that settle is done
 */
export type ToThread<A> = A | { kind: 'settle'; id: number };
export type FromThread<I> = I | { kind: 'settled'; id: number } | { kind: 'noted'; text: string };

/** The engine's end: the thread performs actions `A` and answers with inputs `I`. */
export interface ThreadPort<A, I> {
  /** Never blocks. */
  post(action: A): void;
  /** Once, before the next turn of the event loop. */
  onInput(take: (input: I) => void): void;
  /** Calls back when all that was posted so far is done. */
  settle(done: () => void): void;
  /** What the operator should read in the log, and no input tells: a record that cannot be written. */
  onNote?(take: (text: string) => void): void;
}

/** A Worker, or a MessagePort, as seen from the engine. */
export interface Line<A, I> {
  postMessage(message: ToThread<A>): void;
  on(event: 'message', take: (message: FromThread<I>) => void): unknown;
}

export class WorkerPort<A extends { kind: string }, I extends { kind: string }> implements ThreadPort<A, I> {
  readonly #port: Line<A, I>;
  readonly #settling = new Map<number, () => void>();
  #settles = 0;
  #note: (text: string) => void = () => undefined;

  constructor(port: Line<A, I>) {
    this.#port = port;
  }

  post(action: A): void {
    this.#port.postMessage(action);
  }

  onInput(take: (input: I) => void): void {
    this.#port.on('message', (message) => {
      if (isNoted(message)) return this.#note(message.text);
      if (!isSettled(message)) return take(message);
      this.#settling.get(message.id)?.();
      this.#settling.delete(message.id);
    });
  }

  onNote(take: (text: string) => void): void {
    this.#note = take;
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
