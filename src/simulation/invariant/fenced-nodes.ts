/**
 * Nodes that a fence agent has shut with success. Such a node does not know it: nobody hears it, and as long as a lease from before
 * that agent was run may last, it may start again what it had (rules N6, N8).
 */
import type { Action } from '../../action.js';
import type { Input, Ms } from '../../input.js';
import type { Facts } from './invariant.js';

/** Agents whose success says that others answer, and shuts nobody. */
const LOOKING = /\/fence_heuristics_\w+$/;

type RunAgent = Extract<Action, { kind: 'run-agent' }>;

/** The node that a program is to shut or open; null: it does neither. */
export function targetOf({ environment }: RunAgent): string | null {
  const action = environment['BATON_ACTION'];
  return action === 'monitor' || action === 'status' ? null : (environment['BATON_NODE'] ?? null);
}

export class ShutNodes {
  readonly #facts: Facts;
  /** `gamma fence 3` → whom that program shuts, and when it was begun. */
  readonly #running = new Map<string, { target: string; begunAt: Ms }>();
  /** Shut with success, and nothing was done to it since → when every lease from before is over. */
  readonly #leasesEnd = new Map<string, Ms>();

  constructor(facts: Facts) {
    this.#facts = facts;
  }

  stepped(node: string, input: Input, actions: readonly Action[]): void {
    if (input.kind === 'started') {
      for (const key of this.#running.keys()) if (key.startsWith(`${node} `)) this.#running.delete(key);
      this.#leasesEnd.delete(node);
    }
    if (input.kind === 'agent-exited') this.#exited(`${node} ${input.id}`, input.outcome);
    for (const action of actions) if (action.kind === 'run-agent') this.#run(node, action);
  }

  #run(node: string, action: RunAgent): void {
    const target = targetOf(action);
    if (target === null) return;
    this.#leasesEnd.delete(target);
    if (action.environment['BATON_ACTION'] !== 'on' && !LOOKING.test(action.command[0]!))
      this.#running.set(`${node} ${action.id}`, { target, begunAt: this.#facts.now() });
  }

  #exited(key: string, outcome: Extract<Input, { kind: 'agent-exited' }>['outcome']): void {
    const agent = this.#running.get(key);
    this.#running.delete(key);
    if (agent === undefined || outcome.how !== 'exited' || outcome.code !== 0) return;
    this.#leasesEnd.set(agent.target, agent.begunAt + this.#facts.cluster.timing.nodeTimeoutMs);
  }

  has(node: string): boolean {
    return this.#leasesEnd.has(node);
  }

  /** Is it shut, and may it have a lease from before that? */
  mayGoOn(node: string): boolean {
    return this.#facts.now() < (this.#leasesEnd.get(node) ?? -Infinity);
  }

  /** It starts something under a lease of later. */
  forget(node: string): void {
    this.#leasesEnd.delete(node);
  }
}
