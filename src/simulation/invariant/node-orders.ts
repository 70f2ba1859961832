import type { Action } from '../../core/action.js';
import type { Input } from '../../core/input.js';

/** Records which nodes the simulated operators have taken out of service, from their commands and the answers. */
export class NodeOrders {
  /** The nodes that are certainly halted, because the operator was told so. */
  readonly halted = new Set<string>();
  /** The nodes that may have lost their vote, because even a command without an answer can take effect. */
  readonly removed = new Set<string>();
  /** Maps each unanswered `node halt`, such as `alpha 3`, to the node that it halts. */
  readonly #halting = new Map<string, string>();

  stepping(node: string, input: Input): void {
    if (input.kind !== 'operator-asked') return;
    const { request } = input;
    if (request.ask === 'node-halt' && !request.dryRun) this.#halting.set(`${node} ${input.id}`, request.node);
    if (request.ask === 'node-remove') this.removed.add(request.node);
    if (request.ask !== 'node-run' && request.ask !== 'cluster-run') return;
    this.#halting.clear();
    if (request.ask === 'node-run') this.halted.delete(request.node);
    else this.halted.clear();
  }

  stepped(node: string, actions: readonly Action[]): void {
    if (this.#halting.size === 0) return;
    for (const action of actions) {
      if (action.kind !== 'answer-operator') continue;
      const target = this.#halting.get(`${node} ${action.id}`);
      this.#halting.delete(`${node} ${action.id}`);
      if (target !== undefined && action.answer.ok) this.halted.add(target);
    }
  }
}
