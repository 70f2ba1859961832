/** Maps the placeholders that a strategy's schedule uses, such as `first`, to the actual nodes of the simulation. */

import type { SimulatorLab } from '../../../drivers/simulator/lab.js';
import type { OperatorRequest } from '../../core/request.js';

/**
 * The placeholders for nodes. `first` is the coordinator, `second` is the owner of the first address if that is another
 * node, and the rest follow in configuration order. They are assigned on first use and then stay fixed.
 */
export const NODE_PLACEHOLDERS = ['first', 'second', 'third', 'fourth', 'fifth', 'sixth', 'seventh', 'eighth'] as const;

const PLACEHOLDER_PATTERN = new RegExp(`\\b(?:${NODE_PLACEHOLDERS.join('|')})\\b`, 'g');

export class NodePlaceholderAssignment {
  readonly #lab: SimulatorLab;
  readonly #nodes: readonly string[];
  readonly #address: string | undefined;
  #assigned: readonly string[] | null = null;

  constructor(lab: SimulatorLab, { nodes, addresses }: { nodes: readonly string[]; addresses: readonly string[] }) {
    this.#lab = lab;
    this.#nodes = nodes;
    this.#address = addresses[0];
  }

  /** Replaces the placeholders in the text with node names. */
  resolveText(text: string): string {
    return text.replace(PLACEHOLDER_PATTERN, (placeholder) => this.#resolvePlaceholder(placeholder));
  }

  resolveRequest(request: OperatorRequest): OperatorRequest {
    return JSON.parse(this.resolveText(JSON.stringify(request))) as OperatorRequest;
  }

  #resolvePlaceholder(placeholder: string): string {
    this.#assigned ??= this.#assign();
    return this.#assigned[NODE_PLACEHOLDERS.findIndex((it) => it === placeholder)] ?? this.#nodes.at(-1)!;
  }

  #assign(): string[] {
    const { daemons } = this.#lab.network;
    const leads = (name: string): boolean => daemons.get(name)?.node?.state.membership.election.role === 'coordinator';
    const holds = (name: string): boolean =>
      this.#address !== undefined && this.#lab.watcher.answering(this.#address).includes(name);
    const rank = (name: string): number => (leads(name) ? 0 : holds(name) ? 1 : 2);
    return [...this.#nodes].sort((a, b) => rank(a) - rank(b));
  }
}
