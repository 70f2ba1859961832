/** Recognizes the steps of a relayed move in the daemons' actions, so that a fault can be injected at any of them. */

import type { Action } from '../../core/action.js';
import type { GateRelay } from '../../core/io/relay.js';

/**
 * A step of the gate's rules, a request about a drain's connections, or the end of a step on either node: `armed-over`
 * means that the destination node holds the addresses, and `drain-over` that the source node keeps no connections.
 */
export type RelayStep = GateRelay['step'] | `${GateRelay['step']}-over` | 'keep' | 'reset' | 'drain-over';

export class RelayStepTracker {
  /** The steps that a daemon has requested since this set was last cleared. The kernel may not have taken them yet. */
  readonly seen = new Set<RelayStep>();
  /** Maps each node to the relays of its newest gate write. */
  readonly #written = new Map<string, readonly GateRelay[]>();

  stepped(node: string, actions: readonly Action[]): void {
    for (const action of actions) {
      if (action.kind === 'drain-connections') this.seen.add(action.does);
      if (action.kind === 'write-gate') this.#write(node, action.relays ?? []);
    }
  }

  #write(node: string, relays: readonly GateRelay[]): void {
    const before = this.#written.get(node) ?? [];
    this.#written.set(node, relays);
    for (const { id, step } of relays) if (!before.some((it) => it.id === id && it.step === step)) this.seen.add(step);
    for (const { id, step, drains } of before) {
      const same = relays.find((it) => it.id === id && it.step === step);
      if (same === undefined) this.seen.add(`${step}-over`);
      else if (drains && !same.drains) this.seen.add('drain-over');
    }
  }
}
