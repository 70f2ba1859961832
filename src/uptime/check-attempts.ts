/**
 * Finds out since when a health check of this node has failed or passed. A check needs several attempts to change its
 * result, and clients are affected from the first of them.
 */
import type { Action } from '../core/action.js';
import type { Package } from '../config/cluster.js';
import type { Input, Ms } from '../core/input.js';
import type { Node } from '../core/node.js';

interface Attempts {
  /** The ID and start time of the newest attempt. */
  id: number;
  startedAt: Ms;
  /** The result that the most recent consecutive attempts share, and the start time of the first of those attempts. */
  passes: boolean | null;
  since: Ms;
}

/** Remembers the attempts of this node's health checks, of which the state machine keeps only a count. */
export class HealthCheckAttemptHistory {
  readonly #node: Node;
  /** The key is the package's name and the check's index. */
  readonly #attempts = new Map<string, Attempts>();
  /** The same records, by the ID of their newest attempt. */
  readonly #byId = new Map<number, Attempts>();

  constructor(node: Node) {
    this.#node = node;
  }

  /** Records the health check attempts in one step. It must be called after each step of the state machine. */
  read(now: Ms, input: Input, actions: readonly Action[]): void {
    if (input.kind === 'check-answered' && input.result !== 'unknown') {
      const passes = input.result === 'passes';
      const one = this.#byId.get(input.id);
      if (one !== undefined && one.passes !== passes) Object.assign(one, { passes, since: one.startedAt });
    }
    for (const action of actions) {
      if (action.kind !== 'run-check') continue;
      const index = this.#node.state.health.checks.own[action.package]?.findIndex(({ asked }) => asked === action.id);
      const key = `${action.package} ${index}`;
      const before = this.#attempts.get(key);
      const attempts = { passes: null, since: now, ...before, id: action.id, startedAt: now };
      if (before !== undefined) this.#byId.delete(before.id);
      this.#attempts.set(key, attempts);
      this.#byId.set(action.id, attempts);
    }
  }

  /** Returns the indexes of the package's failing checks. Weighted checks count only if no other check fails. */
  failingChecks({ name, checks = [] }: Package): number[] {
    const own = this.#node.state.health.checks.own[name];
    const failing = [...checks.keys()].filter((i) => own?.[i]?.passes === false && !checks[i]!.preference);
    const unweighted = failing.filter((i) => checks[i]!.weight === undefined);
    return unweighted.length > 0 ? unweighted : failing;
  }

  /** Returns when the last of those checks began to give the result `passes`, or null if none of them gives it. */
  firstAttempt({ name }: Package, indexes: readonly number[], passes: boolean): Ms | null {
    const times = indexes.flatMap((index) => {
      const attempts = this.#attempts.get(`${name} ${index}`);
      return attempts?.passes === passes ? attempts.since : [];
    });
    return times.length > 0 ? Math.max(...times) : null;
  }
}
