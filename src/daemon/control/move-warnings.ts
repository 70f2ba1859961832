/**
 * Manages the control socket clients that want a warning before a package moves. The engine sees one listener per
 * package (`placement/planned-moves/listeners.ts`), whereas here each client gets its own warning and its own time to get ready.
 */

import type { Ms } from '../../base/time.js';
import type { MoveNotification } from '../../client/protocol.js';
import type { MoveListenerInput } from '../../core/input.js';
import type { PlannedMoveNotice } from '../../core/request.js';

interface Listener {
  package: string;
  readyWithinMs: Ms;
  tell: (event: MoveNotification) => void;
}

/**
 * A warning of a planned move that was sent to one subscribed client. `release` ends the wait for that client, and
 * further calls do nothing.
 */
interface PendingWarning {
  /** The ID that the engine thread gave this warning of a planned move. */
  of: number;
  listener: Listener;
  release: () => void;
}

export class PackageMoveWarningDispatcher {
  readonly #sendToEngine: (input: MoveListenerInput) => void;
  readonly #listeners = new Set<Listener>();
  /** The warnings of moves in progress, keyed by the number that was sent to the subscribed client. */
  readonly #pending = new Map<number, PendingWarning>();
  #nextNumber = 1;

  /** `sendToEngine` delivers an input to the engine. */
  constructor(sendToEngine: (input: MoveListenerInput) => void) {
    this.#sendToEngine = sendToEngine;
  }

  /**
   * Subscribes a client to warnings before the package moves, and returns a function that unsubscribes it. A move does
   * not wait for a client that has unsubscribed.
   */
  listen(name: string, readyWithinMs: Ms, tell: Listener['tell']): () => void {
    const listener = { package: name, readyWithinMs, tell };
    this.#listeners.add(listener);
    this.#updateEngine();
    tell({ is: 'listening' });
    return () => {
      this.#listeners.delete(listener);
      this.#updateEngine();
      for (const pending of this.#pending.values()) if (pending.listener === listener) pending.release();
    };
  }

  ready(warning: number): void {
    this.#pending.get(warning)?.release();
  }

  /**
   * Passes the warning of a planned move, or the move's outcome, from the engine thread to the clients that subscribed
   * to the package.
   */
  handleEngineEvent(name: string, event: PlannedMoveNotice): void {
    if (event.is === 'warning') return void this.#warn(name, event);
    for (const [warning, { of, listener, release }] of this.#pending) {
      if (of !== event.warning) continue;
      this.#pending.delete(warning);
      release();
      listener.tell({ ...event, warning });
    }
  }

  #updateEngine(): void {
    // Sort the subscribed clients by timeout, so that each package's longest timeout comes last and overwrites the
    // others.
    const all = [...this.#listeners].sort((a, b) => a.readyWithinMs - b.readyWithinMs);
    const packages = Object.fromEntries(all.map((listener) => [listener.package, listener.readyWithinMs]));
    this.#sendToEngine({ kind: 'listeners-changed', packages });
  }

  async #warn(name: string, event: PlannedMoveNotice): Promise<void> {
    const concerned = [...this.#listeners].filter((listener) => listener.package === name);
    const late = (await Promise.all(concerned.map((listener) => this.#warnOne(listener, event)))).flat();
    this.#sendToEngine({
      kind: 'listeners-ready',
      warning: event.warning,
      lateMs: late.length > 0 ? Math.max(...late) : null,
    });
  }

  /**
   * Warns one subscribed client of a planned move. Resolves to a list with its timeout if it did not get ready in time,
   * and otherwise to an empty list.
   */
  #warnOne(listener: Listener, event: PlannedMoveNotice): Promise<Ms[]> {
    const warning = this.#nextNumber++;
    return new Promise((resolve) => {
      const timer = setTimeout(() => resolve([listener.readyWithinMs]), listener.readyWithinMs);
      const release = (): void => {
        clearTimeout(timer);
        resolve([]);
      };
      this.#pending.set(warning, { of: event.warning, listener, release });
      listener.tell({ ...event, warning });
    });
  }
}
