/**
 * The clients of the control socket that want to be warned before a package moves. The engine knows them as one listener a package
 * (`package/listeners.ts`); here each gets its own warning, and its own time to get ready.
 */
import type { MoveNews } from '../client/protocol.js';
import type { ListenersInput, Ms } from '../input.js';
import type { WarningNews } from '../request.js';

interface Listener {
  package: string;
  readyWithinMs: Ms;
  tell: (news: MoveNews) => void;
}

/** One warning to one listener. `release` ends the wait for it; a second call does nothing. */
interface Told {
  /** The engine's number of the warning. */
  of: number;
  listener: Listener;
  release: () => void;
}

export class MoveWarnings {
  readonly #take: (input: ListenersInput) => void;
  readonly #listeners = new Set<Listener>();
  /** By the number that the listener was told, until the move is over. */
  readonly #told = new Map<number, Told>();
  #nextNumber = 1;

  /** `take` hands an input to the engine. */
  constructor(take: (input: ListenersInput) => void) {
    this.#take = take;
  }

  /** Returns what ends it. A listener that has gone is not waited for. */
  listen(name: string, readyWithinMs: Ms, tell: Listener['tell']): () => void {
    const listener = { package: name, readyWithinMs, tell };
    this.#listeners.add(listener);
    this.#tellEngine();
    tell({ is: 'listening' });
    return () => {
      this.#listeners.delete(listener);
      this.#tellEngine();
      for (const told of this.#told.values()) if (told.listener === listener) told.release();
    };
  }

  ready(warning: number): void {
    this.#told.get(warning)?.release();
  }

  /** What the engine has for the listeners of that package. */
  hear(name: string, news: WarningNews): void {
    if (news.is === 'warning') return void this.#warn(name, news);
    for (const [warning, { of, listener, release }] of this.#told) {
      if (of !== news.warning) continue;
      this.#told.delete(warning);
      release();
      listener.tell({ ...news, warning });
    }
  }

  #tellEngine(): void {
    // The longest time of each package comes last, and so stays.
    const all = [...this.#listeners].sort((a, b) => a.readyWithinMs - b.readyWithinMs);
    const packages = Object.fromEntries(all.map((listener) => [listener.package, listener.readyWithinMs]));
    this.#take({ kind: 'listeners-changed', packages });
  }

  async #warn(name: string, news: WarningNews): Promise<void> {
    const concerned = [...this.#listeners].filter((listener) => listener.package === name);
    const late = (await Promise.all(concerned.map((listener) => this.#warnOne(listener, news)))).flat();
    this.#take({ kind: 'listeners-ready', warning: news.warning, lateMs: late.length > 0 ? Math.max(...late) : null });
  }

  /** Resolves with its time if it has let that pass, else with nothing. */
  #warnOne(listener: Listener, news: WarningNews): Promise<Ms[]> {
    const warning = this.#nextNumber++;
    return new Promise((resolve) => {
      const timer = setTimeout(() => resolve([listener.readyWithinMs]), listener.readyWithinMs);
      const release = (): void => {
        clearTimeout(timer);
        resolve([]);
      };
      this.#told.set(warning, { of: news.warning, listener, release });
      listener.tell({ ...news, warning });
    });
  }
}
