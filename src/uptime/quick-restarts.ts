/** Finds the restarts of a checked service that are too short to fail its check. They cause no failover, but refuse clients. */

import { findPackage } from '../base/lookup.js';
import type { Ms } from '../base/time.js';
import type { Action } from '../core/action.js';
import type { Input } from '../core/input.js';
import type { Node } from '../core/node.js';
import { describeCheck } from '../render/wording/checks.js';
import type { RecoveryWithoutFailover } from './repairs.js';

export class QuickRestartTracker {
  /** For each running attempt that follows one which found the service gone, the restart that its success would end. */
  readonly #pending = new Map<number, RecoveryWithoutFailover>();

  /** Returns the restart that has ended in this step, or null. It must be called after each step of the state machine. */
  read({ cluster, state }: Node, now: Ms, input: Input, actions: readonly Action[]): RecoveryWithoutFailover | null {
    for (const action of actions) {
      if (action.kind !== 'run-check') continue;
      const own = state.health.checks.own[action.package] ?? [];
      const index = own.findIndex(({ asked }) => asked === action.id);
      const since = own[index]?.passes === true ? own[index].goneSince : undefined;
      if (since === undefined || findPackage(cluster, action.package)?.checks?.[index]?.weight !== undefined) continue;
      const text = `the service behind the health check ${describeCheck(action.check)} was restarted`;
      this.#pending.set(action.id, { cause: 'restart', since, until: now, text, package: action.package });
    }
    if (input.kind !== 'check-answered') return null;
    const restart = this.#pending.get(input.id) ?? null;
    this.#pending.delete(input.id);
    return input.result === 'passes' ? restart : null;
  }
}
