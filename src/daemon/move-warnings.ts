/**
 * Warns clients of the control socket before this node sets a move going, and waits for them a bounded time. A move takes
 * milliseconds, so a program that learnt of it from the journal would always be late. With no listener an order goes straight on.
 */
import type { DaemonStatus } from '../client/document.js';
import { MOVING_ORDERS, type MoveNews, type MoveOrder } from '../client/protocol.js';
import type { Task } from '../package/state.js';
import type { OperatorAnswer, OperatorRequest } from '../request.js';
import type { NodeStatus } from '../status.js';

interface Engine {
  status(): Promise<DaemonStatus>;
  ask(request: OperatorRequest): Promise<OperatorAnswer>;
}

interface Listener {
  package: string;
  readyWithinMs: number;
  tell: (news: MoveNews) => void;
}

type MovingRequest = OperatorRequest & { ask: MoveOrder };
/** Package → from where to where it goes. */
type Ways = Map<string, { from: string; to: string | null }>;

/** The unit gives batond 15 s to stop, and the stop itself may take 10. */
const BEFORE_STOP_MAX_MS = 3000;

export class MoveWarnings {
  readonly #engine: Engine;
  readonly #listeners = new Set<Listener>();
  /** By the number of the warning. */
  readonly #awaited = new Map<number, { listener: Listener; release: () => void }>();
  #nextNumber = 1;
  #stopWarned: Promise<unknown> | null = null;

  constructor(engine: Engine) {
    this.#engine = engine;
  }

  /** Returns what ends it. A listener that has gone is not waited for. */
  listen(name: string, readyWithinMs: number, tell: Listener['tell']): () => void {
    const listener = { package: name, readyWithinMs, tell };
    this.#listeners.add(listener);
    tell({ is: 'listening' });
    return () => {
      this.#listeners.delete(listener);
      for (const awaited of this.#awaited.values()) if (awaited.listener === listener) awaited.release();
    };
  }

  ready(warning: number): void {
    this.#awaited.get(warning)?.release();
  }

  /** Hands the order to the engine, once those whom it concerns are ready. */
  async order(request: OperatorRequest): Promise<OperatorAnswer> {
    if (this.#listeners.size === 0 || !isMoving(request)) return this.#engine.ask(request);
    const dry = await this.#engine.ask({ ...request, dryRun: true });
    // The want of a quorum takes seconds to find out. Any other refusal is asked for again, so that the journal has it.
    if (!dry.ok) return dry.why === 'no-quorum' ? dry : this.#engine.ask(request);
    const warned = await this.#warn(request.ask, waysOf(request, (await this.#engine.status()).status, dry));
    const answer = await this.#engine.ask(request);
    for (const { listener, warning } of warned)
      listener.tell({ is: 'over', warning, done: answer.ok, to: targetOf(answer, listener.package)?.to ?? null });
    const late = warned
      .filter(({ isLate }) => isLate)
      .map(({ listener: it }) => `a program that uses ${it.package} was not ready within ${it.readyWithinMs} ms`);
    return { ...answer, text: [answer.text, ...new Set(late)].join('\n') };
  }

  /**
   * A daemon that stops gives up all that it runs; one that restarts does not. A restart that is asked for during the warning
   * waits, too, so that it does not overtake the stop.
   */
  async beforeEnd(how: 'stop' | 'restart'): Promise<void> {
    if (how === 'stop' && this.#listeners.size > 0)
      this.#stopWarned ??= Promise.race([
        this.#engine.status().then(({ status }) => this.#warn('stop', waysOf({ ask: 'surrender' }, status))),
        new Promise((resolve) => setTimeout(resolve, BEFORE_STOP_MAX_MS).unref()),
      ]).catch(() => undefined);
    await this.#stopWarned;
  }

  #warn(order: MoveOrder, ways: Ways): Promise<{ listener: Listener; warning: number; isLate: boolean }[]> {
    const concerned = [...this.#listeners].filter((listener) => ways.has(listener.package));
    return Promise.all(
      concerned.map(async (listener) => {
        const warning = this.#nextNumber++;
        let timer: NodeJS.Timeout | undefined;
        const isLate = await new Promise<boolean>((resolve) => {
          timer = setTimeout(resolve, listener.readyWithinMs, true);
          this.#awaited.set(warning, { listener, release: () => resolve(false) });
          listener.tell({ is: 'warning', warning, order, ...ways.get(listener.package)! });
        });
        clearTimeout(timer);
        this.#awaited.delete(warning);
        return { listener, warning, isLate };
      }),
    );
  }
}

function isMoving(request: OperatorRequest): request is MovingRequest {
  return MOVING_ORDERS.some((ask) => ask === request.ask) && !('dryRun' in request && request.dryRun);
}

/**
 * `dryRun`: the answer to the order's dry run. It names no targets for `node-halt`, nor when they are too many for a
 * heartbeat, so what the order itself names counts too.
 */
function waysOf(request: MovingRequest, status: NodeStatus, dryRun?: OperatorAnswer): Ways {
  const emptied = 'node' in request ? request.node : status.node;
  const ways: Ways = new Map();
  for (const { name, node, state } of status.packages) {
    const isNamed = 'package' in request ? request.package === name && request.to !== node : node === emptied;
    const target = dryRun && targetOf(dryRun, name);
    if (target?.from) ways.set(name, { from: target.from, to: target.to });
    else if (isNamed && node !== null && state !== 'halted') ways.set(name, { from: node, to: null });
  }
  return ways;
}

function targetOf({ ok, data }: OperatorAnswer, name: string): Task['targets'][string] | undefined {
  const { targets = {} } = (data ?? {}) as Partial<Pick<Task, 'targets'>>;
  return ok && Object.hasOwn(targets, name) ? targets[name] : undefined;
}
