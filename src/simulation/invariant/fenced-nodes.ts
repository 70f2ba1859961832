/**
 * Tracks the nodes that a fence agent has fenced successfully. Such a node does not know that it is fenced, and no
 * other node receives its messages. It may restart its packages for as long as a lease from before the fencing can
 * last, because a lease stays valid until it expires and lets a node restore its addresses (rules N6, N8).
 */

import type { Ms } from '../../base/time.js';
import type { Action } from '../../core/action.js';
import type { Input } from '../../core/input.js';
import { PROVIDER_RUN_PREFIX } from '../../core/io/provider-command.js';
import { DRAIN_HOOK_PREFIX } from '../../core/io/relay.js';
import type { ClusterFacts } from './invariant.js';

/** Matches the heuristics agents, whose success only means that other hosts respond and which fence no node. */
const HEURISTICS_AGENT = /\/fence_heuristics_\w+$/;

type RunAgent = Extract<Action, { kind: 'run-agent' }>;

/** Returns the node that the agent is to fence or unfence, or null if it does neither. */
export function fenceTarget({ id, environment }: RunAgent): string | null {
  if (id.startsWith(PROVIDER_RUN_PREFIX) || id.startsWith(DRAIN_HOOK_PREFIX)) return null;
  const action = environment['BATON_ACTION'];
  return action === 'monitor' || action === 'status' ? null : (environment['BATON_NODE'] ?? null);
}

export class FencedNodeTracker {
  readonly #facts: ClusterFacts;
  /** Maps each running agent, such as `gamma fence 3`, to the node that it fences and its start time. */
  readonly #running = new Map<string, { target: string; begunAt: Ms }>();
  /**
   * Maps each node that was fenced, with no agent run on it since, to the time at which all its earlier leases have
   * expired.
   */
  readonly #leasesEnd = new Map<string, Ms>();

  constructor(facts: ClusterFacts) {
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
    const target = fenceTarget(action);
    if (target === null) return;
    this.#leasesEnd.delete(target);
    if (action.environment['BATON_ACTION'] !== 'on' && !HEURISTICS_AGENT.test(action.command[0]!)) {
      this.#running.set(`${node} ${action.id}`, { target, begunAt: this.#facts.now() });
    }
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

  /** Returns whether the node is fenced and may still hold a lease from before the fencing. */
  mayHoldOldLease(node: string): boolean {
    return this.#facts.now() < (this.#leasesEnd.get(node) ?? -Infinity);
  }

  /** Stops treating the node as fenced, because it is starting a package under a newer lease. */
  forget(node: string): void {
    this.#leasesEnd.delete(node);
  }
}
